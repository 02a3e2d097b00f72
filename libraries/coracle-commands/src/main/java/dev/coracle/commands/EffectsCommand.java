package dev.coracle.commands;

import dev.coracle.ClusterClient;
import dev.coracle.HostClient;
import dev.coracle.effects.EffectId;
import dev.coracle.effects.EffectsControl;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.GapReport;
import dev.coracle.effects.PendingTimer;
import dev.coracle.node.text.TerminalText;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code cluster effects} command, which shows pending events, messages and timers, and lets an operator release or
 * discard those that are stuck.
 */
@Command(
        name = "effects",
        footer = "%nExample:%n  ${COMMAND-FULL-NAME} --timers 10 --at 10.0.0.1:7000",
        description = "Shows pending events, messages and timers.",
        exitCodeListHeading = "%nExit status:%n",
        exitCodeList = {
            "0:success",
            "1:a request failed; or, when only listing, a publisher or a recipient is failing, or work is parked",
            "2:invalid arguments"
        })
final class EffectsCommand extends MembershipCommands.Operation {
    private static final int MAX_SEARCHES = 5;
    private static final int MESSAGE_PATIENCE_SECONDS = 10;

    @Option(
            names = "--release",
            description =
                    "Lets a restored or recovered cluster publish its events and run its tasks, and ends a rehearsal. Activates a copy only if --group names it.")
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
                    "Resumes messages to a group that was restored to another point in time, or returns those to a deleted group.")
    private @Nullable String recipient;

    @Option(names = "--accept-gaps", description = "On hosts: accepts the gaps between all groups, and lists them.")
    private boolean acceptGaps;

    @Option(
            names = "--timers",
            paramLabel = "N",
            arity = "0..1",
            fallbackValue = "20",
            description = "Lists the N timers that are due next; 20 without a number.")
    private @Nullable Integer timers;

    @Mixin
    private GroupFilterOption groups;

    private final GroupReleaser releaser = new GroupReleaser();

    @Override
    int run(ClusterClient client, PrintWriter out) throws IOException {
        if ((topic == null) != (upTo == null)) {
            throw new IllegalArgumentException(
                    "--drop and --up-to: give both or neither; without them, this command shows the ids");
        }
        if (timers != null && (timers < 1 || timers > 1000)) {
            throw new IllegalArgumentException("--timers: " + timers + " must be from 1 to 1000");
        }
        if (acceptGaps) {
            return acceptAllGaps(client, out);
        }
        EffectId last = upTo == null ? EffectId.NONE : EffectId.parse(upTo);
        if (!groups.appliesTo(client)) {
            return perform(client.effects(), true, last, line -> out.println(TerminalText.escape(line))) ? 0 : 1;
        }
        if ((topic != null || recipient != null) && !groups.isOneGroup(cluster)) {
            throw new IllegalArgumentException(
                    "--group: name one group or shard, such as accounts/3, since each has its own ids and gaps");
        }
        try (HostClient hosts = cluster.openHosts()) {
            // Search for messages lost between groups (gaps) before fetching the status, which includes the search's
            // findings. Ignore a failed search, because the rest of the status is still useful.
            hosts.gaps().handle((report, failure) -> report).join();
        }
        reportOrEndRehearsal(client.effects(), out);
        int status = groups.forEach(
                cluster,
                out,
                (hosts, group) -> perform(
                        hosts.effects(group),
                        groups.isGiven(),
                        last,
                        line -> out.println(TerminalText.escape(group + ": " + line))));
        releaser.printTotal(out);
        return status;
    }

    /** Ends a rehearsal before the groups are released, so that a group that is created meanwhile is not held. */
    private void reportOrEndRehearsal(EffectsControl hosts, PrintWriter out) {
        // Tolerate a failure, because groups can work while the hosts have no majority.
        EffectsStatus status = hosts.status().exceptionally(failure -> null).join();
        boolean ends = release && !groups.isGiven();
        if (status == null) {
            if (ends) {
                out.println(
                        "warning: the leader of the hosts did not respond; if this cluster is a rehearsal, retry this command");
            }
        } else if (status.publishersHeld() && ends) {
            ClusterConnectionOptions.await(hosts.releasePublishers());
            out.println("the rehearsal has ended");
        } else if (status.publishersHeld()) {
            out.println("this cluster is a rehearsal: tasks and scheduled backups wait for --release");
        }
    }

    private int acceptAllGaps(ClusterClient client, PrintWriter out) throws IOException {
        if (groups.isGiven() || topic != null || recipient != null || release || timers != null) {
            throw new IllegalArgumentException(
                    "--accept-gaps: applies to all groups, and cannot be combined with other actions; for one"
                            + " gap, use --group and --accept-gap");
        }
        ClusterConnectionOptions.requireHosts(client, "--accept-gaps");
        try (HostClient hosts = cluster.openHosts()) {
            GapReport report = ClusterConnectionOptions.await(hosts.acceptGaps());
            print(report, out);
            out.println("accepted gaps: " + report.gaps().size());
            return report.problems().isEmpty() ? 0 : 1;
        }
    }

    /**
     * Prints the pairs of groups that disagree, after a restore or recovery, about which messages were delivered
     * between them. If the search for such gaps fails, only a warning is printed, because the restore or recovery
     * itself has succeeded.
     */
    static void warnOfGaps(HostClient hosts, PrintWriter out) {
        try {
            GapReport report = ClusterConnectionOptions.await(hosts.gaps());
            // Repeat the search if some groups could not be checked, because the restored groups may still be electing
            // their leaders.
            for (int tries = 1; tries < MAX_SEARCHES && !report.problems().isEmpty(); tries++) {
                report = ClusterConnectionOptions.await(hosts.gaps());
            }
            print(report, out);
            if (report.hasGoneGroups()) {
                out.println(
                        "warning: groups have been deleted, or replaced by copies. Messages that were exchanged with them after the"
                                + " restored state may be lost, and no gap shows that; check your data");
            }
            if (!report.gaps().isEmpty()) {
                out.println(
                        "warning: these messages are blocked; correct your data, and continue with `cluster effects --accept-gaps`");
            }
        } catch (CommandFailedException e) {
            out.println(TerminalText.escape(
                    "warning: look for gaps with `cluster effects`; this search has failed: " + e.getMessage()));
        }
    }

    private static void print(GapReport report, PrintWriter out) {
        report.gaps()
                .forEach(gap -> out.println(TerminalText.escape("gap from " + gap.sender() + " to " + gap.recipient()
                        + ": delivered up to " + gap.delivered() + ", received up to " + gap.received())));
        report.problems()
                .forEach((group, problem) ->
                        out.println(TerminalText.escape("warning: " + group + " may have gaps: " + problem)));
    }

    /**
     * Performs the requested actions on one group, such as discarding events, and then prints the group's pending
     * events, messages and timers. Returns whether the command succeeded.
     *
     * @param isNamed whether the operator has chosen this group, and not just all groups
     */
    private boolean perform(EffectsControl effects, boolean isNamed, EffectId last, Consumer<String> lines) {
        if (topic != null) {
            if (ClusterConnectionOptions.await(effects.status()).backlogs().stream()
                    .noneMatch(backlog -> backlog.kind() == EffectsStatus.Kind.EVENTS
                            && backlog.name().equals(topic))) {
                throw new IllegalArgumentException(
                        "--drop: \"" + TerminalText.escape(topic)
                                + "\" has no pending events; without options, this command lists the topics with pending events");
            }
            long count = ClusterConnectionOptions.await(effects.countEvents(topic, last));
            ClusterConnectionOptions.await(effects.dropEvents(topic, last));
            lines.accept("discarded events of " + topic + ": " + count);
        }
        if (recipient != null) {
            ClusterConnectionOptions.await(effects.acceptGap(recipient));
        }
        if (release) {
            releaser.release(effects, isNamed, lines);
        }
        EffectsStatus status = ClusterConnectionOptions.await(effects.status());
        if (status.usage().isEmpty()) {
            lines.accept("no effects");
            return true;
        }

        lines.accept("timers " + status.timers()
                + (status.overdue().toSeconds() > 0
                        ? " (one due for " + status.overdue().toSeconds() + " s)"
                        : "")
                + ", keys " + status.keys() + ", returned messages " + status.returned()
                + (status.droppedMessages() > 0 ? ", dropped messages " + status.droppedMessages() : "")
                + (status.refusedTimers() > 0 ? ", refused timers " + status.refusedTimers() : "")
                + (status.copyHeld()
                        ? "; this copy's events, timers, messages and tasks wait for --release"
                                + (isNamed ? "" : " with --group")
                        : status.publishersHeld() ? "; events and tasks wait for --release" : ""));
        for (EffectsStatus.Backlog backlog : status.backlogs()) {
            lines.accept((backlog.kind() == EffectsStatus.Kind.EVENTS ? "events of " : "messages to ") + backlog.name()
                    + ": " + backlog.count()
                    + " for " + backlog.age().toSeconds() + " s, from " + backlog.oldest() + " to " + backlog.newest()
                    + (backlog.problem().isEmpty() ? "" : "; " + backlog.problem()));
        }
        if (status.keys() > 0 && !status.keyRetention().isZero()) {
            lines.accept("keys are remembered for " + ClusterStatusFormatter.duration(status.keyRetention())
                    + (status.keyRetentionShortened() ? " instead of a day, because memory is short" : ""));
        }
        if (status.waitingMessages() > 0) {
            lines.accept("received messages waiting to run: " + status.waitingMessages());
        }
        if (status.tasks() > 0) {
            lines.accept("tasks: " + status.tasks() + ", of which " + status.retryingTasks()
                    + " have failed and are retried");
        }
        if (status.parked() > 0) {
            lines.accept("parked timers and messages: " + status.parked() + "; `coracle entities parked` lists them");
        }
        status.gaps().forEach(gap -> lines.accept("gap to " + gap.recipient() + ": " + gap.text()));
        if (timers != null) {
            List<PendingTimer> next = ClusterConnectionOptions.await(effects.timers(timers));
            next.forEach(timer -> lines.accept("timer " + timer));
            if (next.isEmpty() && status.timers() > 0) {
                lines.accept("timers of entities are not listed here; `coracle entities show` lists those of one");
            }
        }
        return topic != null
                || recipient != null
                || release
                || (status.parked() == 0 && status.backlogs().stream().noneMatch(backlog -> fails(backlog, status)));
    }

    /**
     * Returns whether a backlog of events or messages should be reported as a failure. A backlog is not a failure if it
     * is only waiting for the operator's {@code --release}. A short delay of messages is not a failure either, because
     * it occurs in every election.
     */
    private static boolean fails(EffectsStatus.Backlog backlog, EffectsStatus status) {
        return !backlog.problem().isEmpty()
                && !status.copyHeld()
                && (backlog.kind() == EffectsStatus.Kind.EVENTS
                        ? !status.publishersHeld()
                        : backlog.age().toSeconds() >= MESSAGE_PATIENCE_SECONDS);
    }
}
