package dev.coracle.internal.requests.retry;

import dev.coracle.node.Clock;
import dev.coracle.node.Failure;

/**
 * Delivers a response from another process to the waiting request, which decodes it. The implementation chooses a
 * thread that is allowed to run the application's codec.
 */
@FunctionalInterface
public interface ResultDecoder {
    /**
     * Decodes responses on the calling thread. Suitable only if that thread serves a single Raft group, because the
     * application's codec may block it.
     */
    ResultDecoder AT_ONCE = RetryingRequest::onReply;

    void decode(RetryingRequest<?> attempt, byte[] reply, long leader);

    /**
     * Returns a decoder that decodes results on a group's own queue, so that a blocking codec delays no other group.
     */
    static ResultDecoder in(SerializationWorkQueue queue, Clock clock) {
        return (attempt, reply, leader) -> {
            if (!LeaderTaskCodec.isSuccess(reply)) {
                attempt.onReply(reply, leader);
                return;
            }
            queue.add(new SerializationWorkQueue.Task() {
                @Override
                public void run() {
                    if (isOverdue()) {
                        abandon();
                    } else {
                        attempt.onReply(reply, leader);
                    }
                }

                @Override
                public boolean isOverdue() {
                    return clock.nanoTime() - attempt.deadlineNanos() >= 0;
                }

                @Override
                public void abandon() {
                    String text = RetryingRequest.NOT_DECODED;
                    attempt.giveUp(new Failure(
                            Failure.Kind.TIMED_OUT,
                            leader,
                            isOverdue() ? text : text + ": " + SerializationWorkQueue.BLOCKED));
                }
            });
        };
    }
}
