package dev.coracle.lab.torture;

import com.fasterxml.jackson.databind.JsonNode;
import dev.coracle.examples.demo.MemstoreHttpClient;
import dev.coracle.lab.torture.ExternalCommandRunner.ShellException;
import dev.coracle.lab.torture.FaultSchedule.Move;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Performs a rolling upgrade under load, from an older version to the current one. Each step starts only after the
 * previous step's member serves requests again, which means that it has caught up with the committed entries.
 */
final class RollingUpgradeRunner {
    /**
     * The number of log entries that a member retains after it has compacted its log, so that slightly lagging members
     * can catch up without a snapshot.
     */
    static final int CATCH_UP_ENTRIES = 50;

    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final Duration TRANSFER_PATIENCE = Duration.ofSeconds(15);
    private static final Pattern SNAPSHOT = Pattern.compile("index: ([0-9]+)");

    private final List<ClusterMemberProcess> members;
    private final ProcessFaultInjector nemesis;
    private final Programs programs;
    private final Runnable progress;
    private final Consumer<String> out;
    private final MemstoreHttpClient web = new MemstoreHttpClient(MemstoreHttpClient.PATIENT);
    private final long beginNanos = System.nanoTime();
    private final List<String> failures = new ArrayList<>();
    private int snapshotsToNewer;
    private int snapshotsToOlder;

    /** Creates the member processes of either version. */
    interface Programs {
        /** Sets the version that a stopped member runs from its next start on. */
        void give(ClusterMemberProcess member, boolean isNewer);

        /** Creates a new member that joins the cluster via the member {@code through} when it is started. */
        ClusterMemberProcess joiner(int index, boolean isNewer, ClusterMemberProcess through) throws IOException;
    }

    /**
     * Prepares an upgrade without starting it.
     *
     * @param members the running members, all of the older version; the joining member is added to this list
     * @param nemesis checks that no member exits unexpectedly
     * @param progress called periodically
     * @param out receives a description of each action
     */
    RollingUpgradeRunner(
            List<ClusterMemberProcess> members,
            ProcessFaultInjector nemesis,
            Programs programs,
            Runnable progress,
            Consumer<String> out) {
        this.members = members;
        this.nemesis = nemesis;
        this.programs = programs;
        this.progress = progress;
        this.out = out;
    }

    /**
     * Returns a description of each upgrade step that failed. The description says what the step was waiting for when
     * it timed out.
     */
    List<String> failures() {
        return failures;
    }

    /** Returns how often a member of the current version has caught up by a snapshot from the older version. */
    int snapshotsToNewer() {
        return snapshotsToNewer;
    }

    /** Returns how often a member of the older version has caught up by a snapshot from the current version. */
    int snapshotsToOlder() {
        return snapshotsToOlder;
    }

    /**
     * Executes the steps of the upgrade. They are spread evenly over {@code time}, unless earlier steps take longer.
     *
     * @param moves the steps; a failed step does not prevent the later ones
     */
    void run(List<Move> moves, Duration time) throws IOException, ShellException, InterruptedException {
        if (!await(PATIENCE, () -> ProcessPoller.all(members, member -> snapshotIndex(member) > 0))) {
            failures.add("not all members have taken a snapshot in the beginning");
        }
        for (int i = 0; i < moves.size(); i++) {
            Duration begin = time.multipliedBy(i).dividedBy(moves.size());
            await(begin.minus(elapsed()), () -> false);
            make(moves.get(i));
        }
        await(time.minus(elapsed()), () -> false);
    }

    private void make(Move move) throws IOException, ShellException, InterruptedException {
        if (move.isJoiner()) {
            // Any member will do as the contact, because it forwards the join request to the leader.
            ClusterMemberProcess joiner = programs.joiner(move.member(), move.isNewer(), members.get(0));
            say(joiner.name() + " joins in " + version(move));
            joiner.start();
            members.add(joiner);
            awaitService(joiner, move);
            return;
        }
        ClusterMemberProcess member = members.get(move.member());
        if (move.isLeader() && !makeLeader(member)) {
            failures.add(member.name() + " did not become the leader before its upgrade");
        }
        long last = move.fallsBehind() ? lastIndex(member) : 0;
        say(String.format(
                Locale.ROOT,
                "%s %s%s and comes back in %s%s",
                member.name(),
                move.isKilled() ? "is killed" : "is stopped",
                move.isLeader() ? " as the leader" : "",
                version(move),
                move.fallsBehind() ? ", once it needs a snapshot" : ""));
        if (move.isKilled()) {
            member.kill();
        } else {
            member.stop();
        }
        boolean needsSnapshot = false;
        if (move.fallsBehind()) {
            // Choose a log index that the stopped member cannot have reached. It may have received more entries between
            // reporting its last index and stopping, so add a margin that exceeds what the clients can write in that
            // time.
            long needed = last + 2L * CATCH_UP_ENTRIES;
            needsSnapshot = last > 0
                    && await(
                            PATIENCE,
                            () -> ProcessPoller.all(
                                    members,
                                    other -> other == member || snapshotIndex(other) > needed + CATCH_UP_ENTRIES));
            if (!needsSnapshot) {
                failures.add(member.name() + " did not fall behind");
            }
        }
        programs.give(member, move.isNewer());
        member.start();
        if (awaitService(member, move) && needsSnapshot) {
            if (move.isNewer()) {
                snapshotsToNewer++;
            } else {
                snapshotsToOlder++;
            }
        }
    }

    private static String version(Move move) {
        return move.isNewer() ? "this version" : "the older version";
    }

    private boolean awaitService(ClusterMemberProcess member, Move move)
            throws IOException, ShellException, InterruptedException {
        long begin = System.nanoTime();
        boolean serves =
                await(PATIENCE, () -> web.get(member.process(), "/digest").isOk());
        if (!serves) {
            failures.add(member.name() + " does not serve in " + version(move));
        }
        say(String.format(
                Locale.ROOT,
                "%s %s after %.1f s",
                member.name(),
                serves ? "serves" : "does not serve",
                (System.nanoTime() - begin) / 1e9));
        return serves;
    }

    private boolean makeLeader(ClusterMemberProcess member) throws IOException, ShellException, InterruptedException {
        return await(TRANSFER_PATIENCE, () -> {
            OptionalLong leader = web.leader(member.process());
            if (leader.isPresent() && leader.getAsLong() == member.index() + 1) {
                return true;
            }
            web.post(member.process(), "/transfer_leader/" + (member.index() + 1));
            return false;
        });
    }

    /** Returns the last index of a member's log, or 0 if the member does not report it. */
    private long lastIndex(ClusterMemberProcess member) throws IOException, ShellException, InterruptedException {
        long[] last = new long[1];
        await(PATIENCE, () -> {
            last[0] = web.json(member.process(), "/debug")
                    .at("/storage/last_index")
                    .asLong();
            return last[0] > 0;
        });
        return last[0];
    }

    /** Returns the index of a member's newest snapshot, or -1 if the member does not respond. */
    private long snapshotIndex(ClusterMemberProcess member) throws InterruptedException {
        JsonNode debug = web.json(member.process(), "/debug");
        Matcher index = SNAPSHOT.matcher(debug.at("/storage/snapshot").asText());
        return index.matches() ? Long.parseLong(index.group(1)) : -1;
    }

    private boolean await(Duration timeout, ProcessPoller.Condition condition)
            throws IOException, ShellException, InterruptedException {
        return ProcessPoller.until(timeout, () -> {
            nemesis.watch();
            progress.run();
            return condition.holds();
        });
    }

    private Duration elapsed() {
        return Duration.ofNanos(System.nanoTime() - beginNanos);
    }

    private void say(String text) {
        out.accept(String.format(Locale.ROOT, "%6.1f s  %s", elapsed().toMillis() / 1e3, text));
    }
}
