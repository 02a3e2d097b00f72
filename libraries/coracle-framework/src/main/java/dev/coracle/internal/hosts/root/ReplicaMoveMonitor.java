package dev.coracle.internal.hosts.root;

import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.hosts.planner.FailedReplicaMove;
import dev.coracle.internal.hosts.planner.HostFreeCapacityCalculator;
import dev.coracle.internal.hosts.planner.HostResourceReport;
import dev.coracle.internal.hosts.planner.HostZonesAndCapacities;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Tracks the progress of replica moves, decides which have failed, and remembers the failures. Thread-safe. */
final class ReplicaMoveMonitor {
    /**
     * How long a replica move may be blocked or make no progress before it fails, in election timeouts. The limit is
     * long enough for a host to restart.
     */
    private static final int PATIENCE_TIMEOUTS = 20;

    /**
     * The extra time for which a replica move may make no progress, per byte of the replica's size. The value allows
     * one second per 10 MB. Large replicas need the extra time because no data is transferred while the leader writes
     * its snapshot, or while the target host verifies that snapshot.
     */
    private static final int QUIET_NANOS_PER_BYTE = 100;

    /**
     * The backoff before a failed replica move is retried, in election timeouts. The backoff is multiplied by the
     * number of the group's consecutive failed moves, and is at most {@link #MAX_BARRED_TIMEOUTS}.
     */
    private static final int BARRED_TIMEOUTS = 40;

    private static final int MAX_BARRED_TIMEOUTS = 120;
    private static final int MAX_DOUBLINGS = 8;
    private static final int MAX_REMEMBERED = 256;
    private static final int MAX_REASON_CHARS = 500;

    private static final class Move {
        final ReplicaMetadata target;
        final long beganNanos;
        long untroubledNanos;
        long advancedNanos;
        long progress;

        /** The reason why the move failed, or null if it has not. */
        @Nullable
        String failure;

        Move(ReplicaMetadata target, long nowNanos) {
            this.target = target;
            beganNanos = nowNanos;
            untroubledNanos = nowNanos;
            advancedNanos = nowNanos;
        }
    }

    /**
     * A failed move, with the time until which it must not be retried.
     *
     * @param count the number of consecutive failed moves of the group
     */
    private record Remembered(long group, long host, String reason, long untilNanos, int count) {}

    private final LongSupplier nanoTime;
    private final long electionNanos;

    /** The moves in progress, by group ID. */
    private final Map<Long, Move> moves = new HashMap<>();

    /** The failed moves, oldest first. */
    private final List<Remembered> remembered = new ArrayList<>();

    /** The number of times that a move was found waiting for running tasks. */
    private long taskWaits;

    ReplicaMoveMonitor(LongSupplier nanoTime, long electionNanos) {
        this.nanoTime = nanoTime;
        this.electionNanos = electionNanos;
    }

    /**
     * Starts or stops monitoring a group's replica move when the group's metadata changes from {@code old} to
     * {@code group}. Called on every host.
     */
    synchronized void onChange(@Nullable GroupMetadata old, @Nullable GroupMetadata group) {
        long nowNanos = nanoTime.getAsLong();
        if (old != null && (group == null || group.id() != old.id())) {
            moves.remove(old.id());
            remembered.removeIf(each -> each.group() == old.id());
        }
        if (group != null) {
            ReplicaMetadata target = group.replicaOn(group.target());
            Move last = moves.remove(group.id());
            if (target != null) {
                moves.put(group.id(), last != null && last.target.equals(target) ? last : new Move(target, nowNanos));
            } else if (last != null && group.replicas().contains(last.target)) {
                remembered.removeIf(each -> each.group() == group.id()
                        && (each.host() == last.target.host() || nowNanos - each.untilNanos() >= 0));
            }
        }
    }

    synchronized long taskWaits() {
        return taskWaits;
    }

    synchronized Duration ageOf(GroupMetadata group) {
        Move move = moves.get(group.id());
        return move == null ? Duration.ZERO : Duration.ofNanos(nanoTime.getAsLong() - move.beganNanos);
    }

    /**
     * Restarts the timeouts of all replica moves. Called while this host does not lead the root group. Only the leader
     * observes the progress of moves, so without the restart they would all seem stalled when this host becomes the
     * leader.
     */
    synchronized void renewPatience() {
        for (Move move : moves.values()) {
            move.untroubledNanos = nanoTime.getAsLong();
            move.advancedNanos = move.untroubledNanos;
            move.failure = null;
        }
    }

    /**
     * Returns the replica moves that have failed and must be reverted, as a map from group ID to the reason for the
     * failure. The root group's leader calls this method each time it plans moves.
     */
    synchronized Map<Long, String> judge(GroupCatalogueState state, HostZonesAndCapacities answers) {
        Map<GroupMetadata, Move> moving = new LinkedHashMap<>();
        Set<Long> busyHosts = new HashSet<>();
        for (GroupMetadata group : state.groups().values()) {
            Move move = moves.get(group.id());
            if (move != null && move.target.equals(group.replicaOn(group.target()))) {
                moving.put(group, move);
                if (answers.awaitsTasks(group)) {
                    taskWaits++;
                    move.advancedNanos = nanoTime.getAsLong();
                }
                HostResourceReport.Arrival arrival = answers.arrivalOf(group);
                if (arrival != null && arrival.progress() != move.progress) {
                    move.progress = arrival.progress();
                    move.advancedNanos = nanoTime.getAsLong();
                    busyHosts.addAll(List.of(group.target(), answers.leaderOf(group)));
                }
            }
        }
        Map<Long, String> failed = new HashMap<>();
        moving.forEach((group, move) -> {
            String failure = failureOf(group, move, answers, busyHosts);
            HostResourceReport.Arrival arrival = answers.arrivalOf(group);
            boolean mayUndo = !state.paused()
                    || answers.missesCopy(group, state.hosts())
                    || (arrival != null && arrival.givenUp());
            if (move.failure == null && failure != null && mayUndo) {
                move.failure = failure;
                // If the target host is reachable, forbid moving this group to it for a while. That is unnecessary for
                // an unreachable host: the planner skips it anyway, and may use it as soon as it is back.
                if (answers.answers(group.target())) {
                    remember(group, failure, BARRED_TIMEOUTS * (1L + failuresOf(group)));
                }
            }
            if (move.failure != null) {
                failed.put(group.id(), move.failure);
            }
        });
        return failed;
    }

    private @Nullable String failureOf(
            GroupMetadata group, Move move, HostZonesAndCapacities answers, Set<Long> busyHosts) {
        long nowNanos = nanoTime.getAsLong();
        long patienceNanos = PATIENCE_TIMEOUTS * electionNanos;
        HostResourceReport.Arrival arrival = answers.arrivalOf(group);
        String trouble = answers.troubleOfMove(group);
        if (trouble == null) {
            move.untroubledNanos = nowNanos;
        } else if (nowNanos - move.untroubledNanos >= patienceNanos || (arrival != null && arrival.givenUp())) {
            return trouble;
        }
        long leader = answers.leaderOf(group);
        // Restart the stall timer if the move has no progress report, the group has no leader, or the snapshot transfer
        // may be queued behind another one from the same leader or to the same target.
        if (arrival == null
                || leader == 0
                || (arrival.bytes() == 0
                        && arrival.failure().isEmpty()
                        && (busyHosts.contains(leader) || busyHosts.contains(group.target())))) {
            move.advancedNanos = nowNanos;
            return null;
        }
        if (arrival.failure().isEmpty()) {
            patienceNanos += answers.sizeOf(group).bytes() * QUIET_NANOS_PER_BYTE;
        }
        // The timeout doubles with each earlier failed move of this group, so that a slow but working move eventually
        // gets enough time.
        long quietNanos = nowNanos - move.advancedNanos;
        return quietNanos >> Math.min(failuresOf(group), MAX_DOUBLINGS) < patienceNanos
                ? null
                : "it has made no progress for " + TimeUnit.NANOSECONDS.toSeconds(quietNanos) + " s, at "
                        + HostFreeCapacityCalculator.text(arrival.bytes())
                        + (arrival.failure().isEmpty() ? "" : "; " + arrival.failure());
    }

    /** Records a move that an operator has canceled, so that the planner does not start it again soon. */
    synchronized void onCancel(GroupMetadata group, String reason) {
        remember(group, reason, MAX_BARRED_TIMEOUTS);
    }

    synchronized List<FailedReplicaMove> failures() {
        long nowNanos = nanoTime.getAsLong();
        return remembered.stream()
                .map(each -> new FailedReplicaMove(
                        each.group(), each.host(), each.reason(), nowNanos - each.untilNanos() < 0))
                .toList();
    }

    private int failuresOf(GroupMetadata group) {
        return remembered.stream()
                .filter(each -> each.group() == group.id())
                .mapToInt(Remembered::count)
                .max()
                .orElse(0);
    }

    private void remember(GroupMetadata group, String reason, long timeouts) {
        int count = failuresOf(group) + 1;
        remembered.removeIf(each -> each.group() == group.id() && each.host() == group.target());
        if (remembered.size() == MAX_REMEMBERED) {
            remembered.remove(0);
        }
        remembered.add(new Remembered(
                group.id(),
                group.target(),
                reason.substring(0, Math.min(reason.length(), MAX_REASON_CHARS)),
                nanoTime.getAsLong() + Math.min(timeouts, MAX_BARRED_TIMEOUTS) * electionNanos,
                count));
    }
}
