package dev.coracle.lab.torture;

import dev.coracle.examples.demo.MemstoreHttpClient.Answer;
import dev.coracle.lab.torture.host.TortureHostMain;
import dev.coracle.testkit.history.History;
import dev.coracle.testkit.history.KeyValueMap;
import dev.coracle.testkit.history.Outcome;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Records the clients' requests and responses as a history for the linearizability check. Also tracks the keys that are
 * written only once, where a lost write is directly visible. Thread-safe.
 */
final class RequestHistoryRecorder {
    private static final Pattern NUMBERS = Pattern.compile("[0-9]+([.:][0-9]+)*");

    private final LongSupplier nanoClock;
    private final History<KeyValueMap.Input<Long, String>, @Nullable Object> history = new History<>();
    private final List<OnceWrite> onceWrites = Collections.synchronizedList(new ArrayList<>());
    private final Map<String, Integer> reasons = new TreeMap<>();
    private final int[] outcomes = new int[Outcome.values().length];
    private int acknowledged;
    private long lastAcknowledgedNanos;
    private long longestGapNanos;

    /** The only write to a key, with the outcome that its client saw. */
    record OnceWrite(long key, String value, Outcome outcome) {}

    /**
     * Creates a recorder with an empty history.
     *
     * @param nanoClock the clock that all clients share
     */
    RequestHistoryRecorder(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.lastAcknowledgedNanos = nanoClock.getAsLong();
    }

    /** Classifies a response as success, certain failure or unknown outcome. If in doubt, the outcome is unknown. */
    static Outcome outcome(Answer answer) {
        if (answer.isOk() || answer.status() == 404) {
            return Outcome.OK;
        }
        if (answer.status() == Answer.NOT_SENT) {
            return Outcome.FAILED;
        }
        boolean isRefused = switch (answer.status()) {
            case 400, 409, 413 -> !answer.text().contains("not known whether");
            // HTTP status 503 counts as a definite failure only if the response body says that the request was not
            // applied or was never forwarded.
            case 503 ->
                answer.text().contains("certainly not done") || answer.text().contains("ask again in a moment");
            default -> false;
        };
        return isRefused ? Outcome.FAILED : Outcome.UNKNOWN;
    }

    /** Records the start of a write, and returns the operation's number. */
    synchronized int write(String client, long key, String value) {
        return history.invoke(client, KeyValueMap.put(key, value), nanoClock.getAsLong());
    }

    /** Records the start of a linearizable read, and returns the operation's number. */
    synchronized int read(String client, long key) {
        return history.invoke(client, KeyValueMap.get(key), nanoClock.getAsLong());
    }

    /** Returns the current time on the clock that all clients share. */
    long nowNanos() {
        return nanoClock.getAsLong();
    }

    /**
     * Records both the start and the end of a stale read. The start cannot be recorded earlier, because on a
     * multi-group host the replica that serves the read is unknown until the response arrives.
     *
     * @param life identifies the member and the current run of its process. Within one run, a stale read must never see
     *     older data than an earlier read saw
     */
    synchronized Outcome wasReadStale(String client, String life, long key, long calledNanos, Answer answer) {
        int mark = answer.text().lastIndexOf(TortureHostMain.BY_REPLICA);
        int end = mark < 0 ? answer.text().length() : mark;
        int operation =
                history.invokeStale(client, life + answer.text().substring(end), KeyValueMap.get(key), calledNanos);
        return wasRead(operation, new Answer(answer.status(), answer.text().substring(0, end)));
    }

    /** Records the response to a write, or the lack of one, and returns the write's outcome. */
    synchronized Outcome written(int operation, Answer answer) {
        Outcome outcome = outcome(answer);
        end(operation, outcome, null);
        count(outcome, answer);
        if (outcome == Outcome.OK) {
            acknowledged++;
            long now = nanoClock.getAsLong();
            longestGapNanos = Math.max(longestGapNanos, now - lastAcknowledgedNanos);
            lastAcknowledgedNanos = now;
        }
        return outcome;
    }

    /** Records the response to a read, or the lack of one, and returns the read's outcome. */
    synchronized Outcome wasRead(int operation, Answer answer) {
        Outcome outcome = outcome(answer);
        end(operation, outcome, answer.isOk() ? answer.text() : null);
        count(outcome, answer);
        return outcome;
    }

    /** Records that an operation's outcome is unknown. */
    synchronized void unknown(int operation) {
        end(operation, Outcome.UNKNOWN, null);
    }

    // Suppresses a false warning: the null checker does not track nullness through type arguments.
    @SuppressWarnings("NullAway")
    private void end(int operation, Outcome outcome, @Nullable Object output) {
        long now = nanoClock.getAsLong();
        outcomes[outcome.ordinal()]++;
        switch (outcome) {
            case OK -> history.ok(operation, output, now);
            case FAILED -> history.failed(operation, now);
            case UNKNOWN -> history.unknown(operation, now);
        }
    }

    private void count(Outcome outcome, Answer answer) {
        if (outcome != Outcome.OK) {
            // Mask numbers, so that messages that differ only in a leader ID or an address count as one reason.
            String text = NUMBERS.matcher(answer.text().lines().findFirst().orElse(""))
                    .replaceAll("#");
            String reason = answer.status() > 0 ? answer.status() + " " + text : text;
            reasons.merge(outcome == Outcome.FAILED ? "not: " + reason : "unknown: " + reason, 1, Integer::sum);
        }
    }

    /** Returns how often each reason for a failed or unknown outcome occurred. Numbers in the reasons are masked. */
    synchronized Map<String, Integer> reasons() {
        return new TreeMap<>(reasons);
    }

    /** Records a write to a key that is never written again. */
    void addOnceWrite(OnceWrite write) {
        onceWrites.add(write);
    }

    /** Returns the writes to all keys that are written only once. */
    List<OnceWrite> onceWrites() {
        synchronized (onceWrites) {
            return List.copyOf(onceWrites);
        }
    }

    /**
     * Returns a recent write to a write-once key, or null if there is none.
     *
     * @param fromTheEnd how many writes to go back; 0 selects the latest write
     */
    @Nullable
    OnceWrite onceWrite(int fromTheEnd) {
        synchronized (onceWrites) {
            int size = onceWrites.size();
            return size == 0 ? null : onceWrites.get(Math.max(0, size - 1 - fromTheEnd));
        }
    }

    /** Returns the number of operations that ended with the given outcome. */
    synchronized int count(Outcome outcome) {
        return outcomes[outcome.ordinal()];
    }

    synchronized int acknowledged() {
        return acknowledged;
    }

    /** The longest time in which no write was acknowledged, in nanoseconds. */
    synchronized long longestGapNanos() {
        return longestGapNanos;
    }

    /** Returns all keys that any operation has used, in ascending order. */
    synchronized SortedSet<Long> keys() {
        SortedSet<Long> keys = new TreeSet<>();
        history.operations().forEach(operation -> keys.add(operation.input().key()));
        return keys;
    }

    /** Returns the recorded history. Call this method only after all clients have stopped. */
    synchronized History<KeyValueMap.Input<Long, String>, @Nullable Object> history() {
        return history;
    }
}
