package dev.coracle.internal.hosts.root;

import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.catalogue.ReplicaRow;
import dev.coracle.internal.hosts.planner.FailedMove;
import dev.coracle.internal.hosts.planner.HostFigures;
import dev.coracle.internal.hosts.planner.Rooms;
import dev.coracle.internal.hosts.planner.Survey;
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

/** Times the moves, decides which have failed, and remembers those. Thread-safe. */
final class MoveWatch {
    /** How many election timeouts a move may be in trouble or without progress. That is longer than a restart takes. */
    private static final int PATIENCE_TIMEOUTS = 20;

    /** Nothing arrives while the leader takes a snapshot or the target checks it. That gets the time that it takes at 10 MB/s. */
    private static final int QUIET_NANOS_PER_BYTE = 100;

    /** For how many election timeouts a failed move is not repeated. Each further failure of the group adds as many, up to the next limit. */
    private static final int BARRED_TIMEOUTS = 40;

    private static final int MAX_BARRED_TIMEOUTS = 120;
    private static final int MAX_DOUBLINGS = 8;
    private static final int MAX_REMEMBERED = 256;
    private static final int MAX_REASON_CHARS = 500;

    private static final class Move {
        final ReplicaRow target;
        final long beganNanos;
        long untroubledNanos;
        long advancedNanos;
        long progress;

        /** Null until the move has failed. */
        @Nullable
        String failure;

        Move(ReplicaRow target, long nowNanos) {
            this.target = target;
            beganNanos = nowNanos;
            untroubledNanos = nowNanos;
            advancedNanos = nowNanos;
        }
    }

    /** @param count how many moves of the group have failed in a row */
    private record Remembered(long group, long host, String reason, long untilNanos, int count) {}

    private final LongSupplier nanoTime;
    private final long electionNanos;

    /** By the id of the group. */
    private final Map<Long, Move> moves = new HashMap<>();

    /** Oldest first. */
    private final List<Remembered> remembered = new ArrayList<>();

    MoveWatch(LongSupplier nanoTime, long electionNanos) {
        this.nanoTime = nanoTime;
        this.electionNanos = electionNanos;
    }

    /** Called on every host for each row that has changed. */
    synchronized void onChange(@Nullable GroupRow old, @Nullable GroupRow row) {
        long nowNanos = nanoTime.getAsLong();
        if (old != null && (row == null || row.id() != old.id())) {
            moves.remove(old.id());
            remembered.removeIf(each -> each.group() == old.id());
        }
        if (row != null) {
            ReplicaRow target = row.replicaOn(row.target());
            Move last = moves.remove(row.id());
            if (target != null) {
                moves.put(row.id(), last != null && last.target.equals(target) ? last : new Move(target, nowNanos));
            } else if (last != null && row.replicas().contains(last.target)) {
                remembered.removeIf(each -> each.group() == row.id()
                        && (each.host() == last.target.host() || nowNanos - each.untilNanos() >= 0));
            }
        }
    }

    synchronized Duration ageOf(GroupRow row) {
        Move move = moves.get(row.id());
        return move == null ? Duration.ZERO : Duration.ofNanos(nanoTime.getAsLong() - move.beganNanos);
    }

    /** Called while this host does not lead, and so does not see how the moves get on. */
    synchronized void renewPatience() {
        for (Move move : moves.values()) {
            move.untroubledNanos = nanoTime.getAsLong();
            move.advancedNanos = move.untroubledNanos;
            move.failure = null;
        }
    }

    /** Returns why moves are to be undone, by the ids of their groups. Called in each round of the leader. */
    synchronized Map<Long, String> judge(CatalogueState state, Survey answers) {
        Map<GroupRow, Move> moving = new LinkedHashMap<>();
        Set<Long> busyHosts = new HashSet<>();
        for (GroupRow row : state.groups().values()) {
            Move move = moves.get(row.id());
            if (move != null && move.target.equals(row.replicaOn(row.target()))) {
                moving.put(row, move);
                HostFigures.Arrival arrival = answers.arrivalOf(row);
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
            HostFigures.Arrival arrival = answers.arrivalOf(row);
            boolean mayUndo =
                    !state.paused() || answers.missesCopy(row, state.hosts()) || (arrival != null && arrival.givenUp());
            if (move.failure == null && failure != null && mayUndo) {
                move.failure = failure;
                // A silent host gets no replica anyway, and may have one as soon as it is back.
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

    private @Nullable String failureOf(GroupRow row, Move move, Survey answers, Set<Long> busyHosts) {
        long nowNanos = nanoTime.getAsLong();
        long patienceNanos = PATIENCE_TIMEOUTS * electionNanos;
        HostFigures.Arrival arrival = answers.arrivalOf(row);
        String trouble = answers.troubleOfMove(row);
        if (trouble == null) {
            move.untroubledNanos = nowNanos;
        } else if (nowNanos - move.untroubledNanos >= patienceNanos || (arrival != null && arrival.givenUp())) {
            return trouble;
        }
        long leader = answers.leaderOf(row);
        // A transfer that has not begun may be waiting for another of the same hosts.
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
        // Each failure doubles the patience, so that a move that is merely slow ends at last.
        long quietNanos = nowNanos - move.advancedNanos;
        return quietNanos >> Math.min(failuresOf(row), MAX_DOUBLINGS) < patienceNanos
                ? null
                : "it has made no progress for " + TimeUnit.NANOSECONDS.toSeconds(quietNanos) + " s, at "
                        + Rooms.text(arrival.bytes()) + (arrival.failure().isEmpty() ? "" : "; " + arrival.failure());
    }

    /** Keeps the planner from repeating a move that an operator cancels. */
    synchronized void onCancel(GroupRow row, String reason) {
        remember(row, reason, MAX_BARRED_TIMEOUTS);
    }

    synchronized List<FailedMove> failures() {
        long nowNanos = nanoTime.getAsLong();
        return remembered.stream()
                .map(each -> new FailedMove(each.group(), each.host(), each.reason(), nowNanos - each.untilNanos() < 0))
                .toList();
    }

    private int failuresOf(GroupRow row) {
        return remembered.stream()
                .filter(each -> each.group() == row.id())
                .mapToInt(Remembered::count)
                .max()
                .orElse(0);
    }

    private void remember(GroupRow row, String reason, long timeouts) {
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
