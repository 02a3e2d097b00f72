package dev.coracle.commands;

import dev.coracle.ClusterClient;
import dev.coracle.effects.EffectId;
import dev.coracle.effects.EffectsControl;
import dev.coracle.effects.EffectsStatus;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code cluster effects}. */
@Command(
        name = "effects",
        description = "Shows the pending events, messages and timers, and why they wait.",
        exitCodeListHeading = "%nExit status:%n",
        exitCodeList = {"0:it is done", "1:a group does not answer, or refuses", "2:wrong arguments"})
final class EffectsCommand extends ClusterOperations.Operation {
    @Option(names = "--release", description = "Lets a cluster that was restored or recovered publish its events.")
    private boolean release;

    @Option(
            names = "--drop",
            paramLabel = "TOPIC",
            description = "Discards the pending events of a topic; needs --up-to.")
    private @Nullable String topic;

    @Option(names = "--up-to", paramLabel = "ID", description = "The last event that --drop discards.")
    private @Nullable String upTo;

    @Option(
            names = "--accept-gap",
            paramLabel = "RECIPIENT",
            description =
                    "Continues the messages to a group that was restored from another moment, or returns those to one that is gone.")
    private @Nullable String recipient;

    @Mixin
    private GroupChoice groups;

    @Override
    int run(ClusterClient client, PrintWriter out) throws IOException {
        if ((topic == null) != (upTo == null)) {
            throw new IllegalArgumentException(
                    "--drop and --up-to: give both or neither; without them, this command shows the ids");
        }
        EffectId last = upTo == null ? EffectId.NONE : EffectId.parse(upTo);
        if (!groups.appliesTo(client)) {
            perform(client.effects(), last).forEach(line -> out.println(GroupTable.visible(line)));
            return 0;
        }
        if ((topic != null || recipient != null) && !groups.isOneGroup(cluster)) {
            throw new IllegalArgumentException(
                    "--group: name one group or shard, such as accounts/3, since each has its own ids and gaps");
        }
        return groups.forEach(cluster, out, (hosts, group) -> {
            perform(hosts.effects(group), last).forEach(line -> out.println(GroupTable.visible(group + ": " + line)));
            return true;
        });
    }

    /** Returns the lines of the status afterwards. */
    private List<String> perform(EffectsControl effects, EffectId last) {
        if (topic != null) {
            if (RunningCluster.await(effects.status()).backlogs().stream()
                    .noneMatch(backlog -> backlog.kind() == EffectsStatus.Kind.EVENTS
                            && backlog.name().equals(topic))) {
                throw new IllegalArgumentException("--drop: \"" + GroupTable.visible(topic)
                        + "\" has no pending events; without options, this command lists the topics that have");
            }
            RunningCluster.await(effects.dropEvents(topic, last));
        }
        if (recipient != null) {
            RunningCluster.await(effects.acceptGap(recipient));
        }
        if (release) {
            RunningCluster.await(effects.releasePublishers());
        }
        EffectsStatus status = RunningCluster.await(effects.status());
        if (status.usage().isEmpty()) {
            return List.of("no effects");
        }
        List<String> lines = new ArrayList<>();
        lines.add("timers " + status.timers()
                + (status.overdue().toSeconds() > 0
                        ? " (one due for " + status.overdue().toSeconds() + " s)"
                        : "")
                + ", keys " + status.keys() + ", returned messages " + status.returned()
                + (status.publishersHeld() ? "; publishers wait for --release" : ""));
        for (EffectsStatus.Backlog backlog : status.backlogs()) {
            lines.add((backlog.kind() == EffectsStatus.Kind.EVENTS ? "events of " : "messages to ") + backlog.name()
                    + ": " + backlog.count()
                    + " for " + backlog.age().toSeconds() + " s, from " + backlog.oldest() + " to " + backlog.newest()
                    + (backlog.problem().isEmpty() ? "" : "; " + backlog.problem()));
        }
        return lines;
    }
}
