package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.ChangePoll;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@link ChangePoll}s from an in-memory list of the keys that have changed recently. The feed records nothing
 * while nobody polls. Thread-safe.
 */
public final class StateChangeFeed {
    /** The longest time for which a poll is held. */
    private static final Duration HOLD = Duration.ofSeconds(2);

    private static final int MAX_HELD_POLLS = 1024;

    private record HeldPoll(ChangePoll poll, CompletableFuture<ShardResponse> response) {}

    private final DecidingStateMachine.Environment environment;
    private final Deque<byte[]> newestFirst = new ArrayDeque<>();
    private final List<HeldPoll> held = new ArrayList<>();

    /** Identifies the current unbroken sequence of changes. Null while nothing is recorded. */
    private volatile @Nullable UUID id;

    private long position;
    private long lastServedPosition;
    private boolean hasTimer;

    public StateChangeFeed(DecidingStateMachine.Environment environment) {
        this.environment = environment;
    }

    public synchronized CompletableFuture<ShardResponse> poll(ChangePoll poll, Duration timeLeft) {
        if (id == null) {
            id = environment.uniqueId();
        }
        if (!poll.equals(new ChangePoll(id, position))
                || timeLeft.compareTo(HOLD.multipliedBy(2)) < 0
                || held.size() == MAX_HELD_POLLS) {
            return CompletableFuture.completedFuture(changesSince(poll));
        }
        CompletableFuture<ShardResponse> response = new CompletableFuture<>();
        held.add(new HeldPoll(poll, response));
        if (!hasTimer) {
            hasTimer = true;
            environment.schedule(this::onTimer, HOLD.toNanos());
        }
        return response;
    }

    private void onTimer() {
        synchronized (this) {
            hasTimer = false;
        }
        releasePolls();
    }

    public void onApplied(Batch batch) {
        if (id != null && record(batch)) {
            releasePolls();
        }
    }

    private synchronized boolean record(Batch batch) {
        long before = position;
        for (Batch.Write write : batch.writes()) {
            if (write.key()[0] == RowKeys.STATE) {
                position++;
                newestFirst.addFirst(write.key());
                if (newestFirst.size() > ChangePoll.MAX_KEYS) {
                    newestFirst.removeLast();
                }
            }
        }
        if (position - lastServedPosition > ChangePoll.MAX_KEYS) {
            stopRecording();
        }
        return position > before;
    }

    /** Reports a gap to all callers. Called when the rows are replaced, and when the leadership changes. */
    public void reset() {
        stopRecording();
        releasePolls();
    }

    private synchronized void stopRecording() {
        id = null;
        newestFirst.clear();
    }

    private void releasePolls() {
        List<HeldPoll> released;
        synchronized (this) {
            released = List.copyOf(held);
            held.clear();
        }
        released.forEach(each -> each.response.complete(changesSince(each.poll)));
    }

    private synchronized ShardResponse changesSince(ChangePoll poll) {
        long count = position - poll.position();
        boolean hasGap = id == null || !id.equals(poll.feed()) || count < 0 || count > newestFirst.size();
        List<String> keys = newestFirst.stream()
                .limit(hasGap ? 0 : count)
                .map(row -> RowKeys.textAt(row, 1))
                .distinct()
                .toList();
        lastServedPosition = position;
        // Without an ID, the next poll reports the gap, so that the caller reads its entities only once.
        return ShardResponse.ofValue(ChangePoll.Changes.CODEC.encode(
                new ChangePoll.Changes(new ChangePoll(id, position), hasGap && id != null, keys)));
    }
}
