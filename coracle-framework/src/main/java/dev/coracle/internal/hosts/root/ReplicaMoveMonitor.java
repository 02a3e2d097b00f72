package dev.coracle.internal.hosts.root;

import dev.coracle.internal.catalogue.CatalogueGroupRecord;
import dev.coracle.internal.catalogue.CatalogueReplicaRecord;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.hosts.planner.FailedReplicaMove;
import dev.coracle.internal.hosts.planner.HostFreeCapacityCalculator;
import dev.coracle.internal.hosts.planner.HostPlacementInfoSet;
import dev.coracle.internal.hosts.planner.HostResourceReport;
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
     * How long a move may be blocked or make no progress, in election timeouts. This is longer than a restart takes.
     */
    private static final int PATIENCE_TIMEOUTS = 20;

    /**
     * The additional time for which a move may show no progress, per byte of the replica's size. It corresponds to 10
     * MB/s. The allowance is needed because no data arrives while the leader takes a snapshot or the target verifies
     * it.
     */
    private static final int QUIET_NANOS_PER_BYTE = 100;

    /**
     * The backoff before a failed move is retried, in election timeouts. It grows by this amount with each further
     * failed move of the group, up to {@link #MAX_BARRED_TIMEOUTS}.
     */
    private static final int BARRED_TIMEOUTS = 40;

    private static final int MAX_BARRED_TIMEOUTS = 120;
    private static final int MAX_DOUBLINGS = 8;
    private static final int MAX_REMEMBERED = 256;
    private static final int MAX_REASON_CHARS = 500;

    private static final class Move {
        final CatalogueReplicaRecord target;
        final long beganNanos;
        long untroubledNanos;
        long advancedNanos;
        long progress;

        /** The reason why the move failed, or null if it has not. */
        @Nullable
        String failure;

        Move(CatalogueReplicaRecord target, long nowNanos) {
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

    ReplicaMoveMonitor(LongSupplier nanoTime, long electionNanos) {
        this.nanoTime = nanoTime;
        this.electionNanos = electionNanos;
    }

    /** Starts or ends the tracking of a group's move. Called on every host for each changed catalogue row. */
    synchronized void onChange(@Nullable CatalogueGroupRecord old, @Nullable CatalogueGroupRecord row) {
        long nowNanos = nanoTime.getAsLong();
        if (old != null && (row == null || row.id() != old.id())) {
            moves.remove(old.id());
            remembered.removeIf(each -> each.group() == old.id());
        }
        if (row != null) {
            CatalogueReplicaRecord target = row.replicaOn(row.target());
            Move last = moves.remove(row.id());
            if (target != null) {
                moves.put(row.id(), last != null && last.target.equals(target) ? last : new Move(target, nowNanos));
            } else if (last != null && row.replicas().contains(last.target)) {
                remembered.removeIf(each -> each.group() == row.id()
                        && (each.host() == last.target.host() || nowNanos - each.untilNanos() >= 0));
            }
        }
    }

    synchronized Duration ageOf(CatalogueGroupRecord row) {
        Move move = moves.get(row.id());
        return move == null ? Duration.ZERO : Duration.ofNanos(nanoTime.getAsLong() - move.beganNanos);
    }

    /**
     * Resets the timeouts of all moves. Called while this host is not the leader, and so does not observe their
     * progress.
     */
    synchronized void renewPatience() {
        for (Move move : moves.values()) {
            move.untroubledNanos = nanoTime.getAsLong();
            move.advancedNanos = move.untroubledNanos;
            move.failure = null;
        }
    }

    /** Returns the moves to undo, as failure reasons by group ID. Called in each planning round of the leader. */
    synchronized Map<Long, String> judge(CatalogueState state, HostPlacementInfoSet answers) {
        Map<CatalogueGroupRecord, Move> moving = new LinkedHashMap<>();
        Set<Long> busyHosts = new HashSet<>();
        for (CatalogueGroupRecord row : state.groups().values()) {
            Move move = moves.get(row.id());
            if (move != null && move.target.equals(row.replicaOn(row.target()))) {
                moving.put(row, move);
                HostResourceReport.Arrival arrival = answers.arrivalOf(row);
                if (arrival != null && arrival.progress() != move.progress) {
                    move.progress = arrival.progress();
                    move.advancedNanos = nanoTime.getAsLong();
                    busyHosts.addAll(List.of(row.target(), answers.leaderOf(row)));
                }
            }
        }
        Map<Long, String> failed = new HashMap<>();
        moving.forEach((row, move) -> {
            String failure = failureOf(row, move, answers, busyHosts);
            HostResourceReport.Arrival arrival = answers.arrivalOf(row);
            boolean mayUndo =
                    !state.paused() || answers.missesCopy(row, state.hosts()) || (arrival != null && arrival.givenUp());
            if (move.failure == null && failure != null && mayUndo) {
                move.failure = failure;
                // Block further moves to the target only if it is reachable. The planner skips an unreachable host
                // anyway, and may use it as soon as it is back.
                if (answers.answers(row.target())) {
                    remember(row, failure, BARRED_TIMEOUTS * (1L + failuresOf(row)));
                }
            }
            if (move.failure != null) {
                failed.put(row.id(), move.failure);
            }
        });
        return failed;
    }

    private @Nullable String failureOf(
            CatalogueGroupRecord row, Move move, HostPlacementInfoSet answers, Set<Long> busyHosts) {
        long nowNanos = nanoTime.getAsLong();
        long patienceNanos = PATIENCE_TIMEOUTS * electionNanos;
        HostResourceReport.Arrival arrival = answers.arrivalOf(row);
        String trouble = answers.troubleOfMove(row);
        if (trouble == null) {
            move.untroubledNanos = nowNanos;
        } else if (nowNanos - move.untroubledNanos >= patienceNanos || (arrival != null && arrival.givenUp())) {
            return trouble;
        }
        long leader = answers.leaderOf(row);
        // Do not count this as a stall: a transfer that has not begun may be queued behind another on the same hosts.
        if (arrival == null
                || leader == 0
                || (arrival.bytes() == 0
                        && arrival.failure().isEmpty()
                        && (busyHosts.contains(leader) || busyHosts.contains(row.target())))) {
            move.advancedNanos = nowNanos;
            return null;
        }
        if (arrival.failure().isEmpty()) {
            patienceNanos += answers.sizeOf(row).bytes() * QUIET_NANOS_PER_BYTE;
        }
        // Double the timeout for each earlier failure, so that a move that is merely slow eventually succeeds.
        long quietNanos = nowNanos - move.advancedNanos;
        return quietNanos >> Math.min(failuresOf(row), MAX_DOUBLINGS) < patienceNanos
                ? null
                : "it has made no progress for " + TimeUnit.NANOSECONDS.toSeconds(quietNanos) + " s, at "
                        + HostFreeCapacityCalculator.text(arrival.bytes())
                        + (arrival.failure().isEmpty() ? "" : "; " + arrival.failure());
    }

    /** Records a move that an operator has canceled, so that the planner does not start it again soon. */
    synchronized void onCancel(CatalogueGroupRecord row, String reason) {
        remember(row, reason, MAX_BARRED_TIMEOUTS);
    }

    synchronized List<FailedReplicaMove> failures() {
        long nowNanos = nanoTime.getAsLong();
        return remembered.stream()
                .map(each -> new FailedReplicaMove(
                        each.group(), each.host(), each.reason(), nowNanos - each.untilNanos() < 0))
                .toList();
    }

    private int failuresOf(CatalogueGroupRecord row) {
        return remembered.stream()
                .filter(each -> each.group() == row.id())
                .mapToInt(Remembered::count)
                .max()
                .orElse(0);
    }

    private void remember(CatalogueGroupRecord row, String reason, long timeouts) {
        int count = failuresOf(row) + 1;
        remembered.removeIf(each -> each.group() == row.id() && each.host() == row.target());
        if (remembered.size() == MAX_REMEMBERED) {
            remembered.remove(0);
        }
        remembered.add(new Remembered(
                row.id(),
                row.target(),
                reason.substring(0, Math.min(reason.length(), MAX_REASON_CHARS)),
                nanoTime.getAsLong() + Math.min(timeouts, MAX_BARRED_TIMEOUTS) * electionNanos,
                count));
    }
}
