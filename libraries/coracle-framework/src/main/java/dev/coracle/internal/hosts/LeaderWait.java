package dev.coracle.internal.hosts;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.replicas.ReplicaLifecycleManager;
import dev.coracle.internal.hosts.replicas.ReplicaStatusCollector;
import dev.coracle.internal.hosts.root.ReplicaReportCollector.Answers;
import dev.coracle.internal.hosts.root.SupportedGroupTypesQuery;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Completes a reply once every replica on this host knows its leader or has stopped. It ignores the groups whose type
 * too few hosts have, because a rollout upgrades the next host only after this one has started.
 */
final class LeaderWait {
    /** The time between two requests for the other hosts' reports, in election timeouts. */
    private static final int REPORT_INTERVAL = 2;

    private final MultiGroupHostComponents.Parts host;
    private final Predicate<ReplicaLifecycleManager> cannotBeCreated;
    private final long deadlineNanos;
    private final Reply<VoidResult> reply;
    private final MemberTiming timing;
    private long askedNanos;
    private volatile Answers reports = new Answers(Map.of());

    LeaderWait(
            MultiGroupHostComponents.Parts host,
            Predicate<ReplicaLifecycleManager> cannotBeCreated,
            long deadlineNanos,
            Reply<VoidResult> reply) {
        this.host = host;
        this.cannotBeCreated = cannotBeCreated;
        this.deadlineNanos = deadlineNanos;
        this.reply = reply;
        timing = host.resources().timing;
        askedNanos = timing.nanoTime();
    }

    /** Checks the replicas, and repeats that ten times per Raft tick until the reply is complete. */
    void poll() {
        Optional<String> missing = host.replicas().own().stream()
                .filter(replica -> !cannotBeCreated.test(replica) && !lacksMajorityWithType(replica.metadata()))
                .map(ReplicaStatusCollector::whyLeaderless)
                .filter(Objects::nonNull)
                .findFirst();
        long leftNanos = deadlineNanos - timing.nanoTime();
        if (host.root().node().hasStopped()) {
            reply.failed(host.root().node().notRunning());
        } else if (missing.isEmpty()) {
            reply.done(VoidResult.DONE);
        } else if (leftNanos <= 0) {
            String text = Stream.concat(missing.stream(), host.placement().warnings().stream())
                    .collect(Collectors.joining("; "));
            reply.failed(ReplyCallbackFactory.failure(Failure.Kind.NO_LEADER, text));
        } else {
            refreshReports();
            host.resources().timer.schedule(this::poll, Math.min(leftNanos, Math.max(1, timing.tickNanos() / 10)));
        }
    }

    private void refreshReports() {
        if (timing.nanoTime() - askedNanos >= REPORT_INTERVAL * timing.electionNanos()) {
            askedNanos = timing.nanoTime();
            List<Long> hosts = host.placement().catalogue().hosts();
            var unused = host.reportCollector()
                    .ask(hosts, GroupAddressBook.TIMEOUT)
                    .thenAccept(answers -> reports = answers);
        }
    }

    /** Returns true if a group exists, but cannot elect a leader, because its hosts were rolled back. */
    private boolean lacksMajorityWithType(@Nullable GroupMetadata group) {
        if (group == null) {
            return false;
        }
        long lacking = reports.of(group).values().stream()
                .filter(report -> report.status().problem().orElse("").contains(SupportedGroupTypesQuery.MISSING_TYPE))
                .count();
        return lacking > 0 && 2 * lacking >= group.hosts().size();
    }
}
