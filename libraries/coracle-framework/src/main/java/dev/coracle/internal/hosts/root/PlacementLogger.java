package dev.coracle.internal.hosts.root;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Rearrange;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.planner.HostFreeCapacityCalculator;
import dev.coracle.internal.hosts.planner.HostZonesAndCapacities;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs a message for each replica move, and for each creation and deletion of a group. */
final class PlacementLogger {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private PlacementLogger() {}

    /**
     * Writes a log message for a planned change of a group's hosts, such as the start or the reversal of a move. Called
     * on the host that proposed the change, because only that host knows the reason.
     */
    static void onStep(Rearrange.Step step, HostZonesAndCapacities answers, String reason) {
        GroupMetadata group = step.expected();
        List<Long> hosts = step.layout().hosts();
        long target = step.layout().assignment().target();
        if (target == 0 && group.target() != 0) {
            LOG.warn(
                    "group \"{}\": its move to {} was rolled back: {}",
                    group.name(),
                    MemberIds.hostNameOf(group.target()),
                    reason);
        } else if (target != group.target()) {
            long bytes = answers.sizeOf(group).bytes();
            LOG.info(
                    "group \"{}\": a move{} to {} has started, from the hosts {} to {}: {}",
                    group.name(),
                    bytes == 0 ? "" : " of " + HostFreeCapacityCalculator.text(bytes),
                    MemberIds.hostNameOf(target),
                    group.hosts(),
                    hosts,
                    reason);
        } else if (!hosts.equals(group.hosts(false))) {
            LOG.info(
                    "group \"{}\": its hosts change from {} to {}: {}",
                    group.name(),
                    group.hosts(false),
                    hosts,
                    reason);
        }
    }

    /**
     * Writes a log message if a group was created or deleted, or if a move of one of its replicas has ended. The root
     * group's leader calls this for each changed catalogue record. The creation or deletion of a set of shards is
     * logged only once, for the first shard.
     */
    static void onChange(@Nullable GroupMetadata old, @Nullable GroupMetadata group, Duration ageOfMove) {
        if (old != null && (group == null || group.id() != old.id()) && isFirst(old)) {
            LOG.info("{}: deleted on request", nameOfSet(old));
        }
        if (group == null) {
            return;
        }
        if (old == null || old.clusterId() != group.clusterId()) {
            if (group.isRestored()) {
                LOG.info(
                        "group \"{}\": created on the hosts {} by a restore or a recovery",
                        group.name(),
                        group.hosts());
            } else if (isFirst(group)) {
                LOG.info(
                        "{}: created with the type \"{}\" {}",
                        nameOfSet(group),
                        group.traits().type(),
                        group.created() ? "on request" : "as declared");
            }
        } else if (old.target() != group.target() && group.hosts(false).contains(old.target())) {
            LOG.info(
                    "group \"{}\": its move to {} completed after {} ms; its hosts are {}",
                    group.name(),
                    MemberIds.hostNameOf(old.target()),
                    ageOfMove.toMillis(),
                    group.hosts(false));
        }
    }

    private static boolean isFirst(GroupMetadata group) {
        return GroupNames.numberOf(group.name()) == 0;
    }

    private static String nameOfSet(GroupMetadata group) {
        String set = GroupNames.setOf(group.name());
        return (set.equals(group.name()) ? "group" : "shards") + " \"" + set + '"';
    }
}
