package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.Listing;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.Stored;
import dev.coracle.entities.internal.format.WorkId;
import dev.coracle.entities.internal.work.BatchDraft;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Finds, removes and parks jobs wherever they wait. It reads each through the batch's changes, so a timer that was just cancelled is gone. */
final class JobQueue {
    private static final long MAX_PAUSE_MILLIS = 300_000;
    private static final long MAX_POSTPONEMENT_MILLIS = 60_000;

    /** By the number of ended leaders. The first may have been an ordinary failover, and so may any other. */
    private static final List<Duration> PAUSES_AFTER_LEADERS =
            List.of(Duration.ofSeconds(1), Duration.ofMinutes(1), Duration.ofHours(1), Duration.ofDays(1));

    private final BatchDraft batch;

    JobQueue(BatchDraft batch) {
        this.batch = batch;
    }

    /** A line that can move comes before the inbox, which could otherwise refill it for ever. */
    @Nullable
    Job first(Job.Lane lane) {
        byte[] row = switch (lane) {
            case MESSAGES -> batch.lines.firstReady();
            case TIMERS -> batch.timers.firstDue();
            case RETRIES -> batch.parking.firstDue();
        };
        if (row != null) {
            return Objects.requireNonNull(at(row), "an index names a row that does not exist");
        }
        return lane == Job.Lane.MESSAGES ? firstReceived() : null;
    }

    private @Nullable Job firstReceived() {
        Listing.Item first = batch.inbox.first();
        return first == null
                ? null
                : Job.of(first.row(), RowKeys.numberAt(first.row(), 1), Stored.LETTER.decode(first.value()));
    }

    @Nullable
    Job at(byte[] row) {
        byte[] value = batch.rows.get(row);
        if (value == null) {
            return null;
        }
        return switch (row[0]) {
            case RowKeys.INBOX -> firstReceived();
            case RowKeys.WAITING -> Job.of(row, RowKeys.numberOf(row), Stored.LETTER.decode(value));
            case RowKeys.PARKED -> parked(row, value);
            default -> {
                Stored.Timer timer = Stored.TIMER.decode(value);
                yield new Job(
                        row, timer.id(), timer.timeMillis(), RowKeys.entityOf(row), timer.command(), null, row, null);
            }
        };
    }

    Job parked(byte[] row, byte[] value) {
        Stored.Parked work = Stored.PARKED.decode(value);
        Letter letter = work.letter();
        byte[] command = letter != null
                ? letter.command()
                : Objects.requireNonNull(at(Objects.requireNonNull(work.timerRow())))
                        .command();
        return new Job(
                row,
                RowKeys.numberOf(row),
                work.retryMillis(),
                RowKeys.entityOf(row),
                command,
                letter,
                work.timerRow(),
                work);
    }

    void remove(Job job) {
        byte[] timerRow = job.timerRow();
        if (timerRow != null) {
            batch.timers.remove(timerRow);
        } else if (job.parked() != null) {
            batch.parking.remove(job.workId());
        } else if (job.row()[0] == RowKeys.WAITING) {
            batch.lines.removeFirst(job.key());
        } else {
            batch.inbox.remove(job.row());
        }
    }

    void park(Job job, String reason, boolean endedLeader) {
        Stored.Parked parked = job.parked();
        Stored.Failures before = parked == null ? new Stored.Failures(batch.nowMillis, 0, 0, "") : parked.failures();
        long pauseMillis = endedLeader
                ? PAUSES_AFTER_LEADERS
                        .get(Math.min(before.endedLeaders(), PAUSES_AFTER_LEADERS.size() - 1))
                        .toMillis()
                : Math.min(1000L << Math.min(before.attempts(), 20), MAX_PAUSE_MILLIS);
        // A job that has merely thrown has shown that it leaves its leader running.
        Stored.Failures failures = new Stored.Failures(
                before.sinceMillis(), before.attempts() + 1, endedLeader ? before.endedLeaders() + 1 : 0, reason);
        put(job, batch.nowMillis + pauseMillis, failures);
    }

    /** Parks a job without an attempt, until a time. If that has passed, the pause grows with its wait, since each look writes its row. */
    void postpone(Job job, long earliestMillis) {
        Stored.Parked parked = job.parked();
        Stored.Failures failures = parked != null
                ? parked.failures()
                : new Stored.Failures(
                        batch.nowMillis,
                        0,
                        0,
                        "it has not run, since another " + job.commandClass() + " may have hung or ended a leader");
        long pauseMillis = Math.min((batch.nowMillis - failures.sinceMillis()) / 4, MAX_POSTPONEMENT_MILLIS);
        put(
                job,
                earliestMillis > batch.nowMillis ? earliestMillis : batch.nowMillis + Math.max(1000, pauseMillis),
                failures);
    }

    private void put(Job job, long retryMillis, Stored.Failures failures) {
        WorkId id = job.workId();
        if (job.lane() == Job.Lane.TIMERS) {
            batch.timers.suspend(job.dueMillis(), job.id());
        } else if (job.lane() == Job.Lane.MESSAGES) {
            remove(job);
            id = new WorkId(job.key(), batch.nextId());
        }
        batch.parking.put(id, new Stored.Parked(retryMillis, false, failures, job.letter(), job.timerRow()));
    }
}
