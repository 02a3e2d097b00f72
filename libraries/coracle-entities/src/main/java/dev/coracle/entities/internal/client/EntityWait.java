package dev.coracle.entities.internal.client;

import dev.coracle.RaftException;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@code EntityRef.await}.
 *
 * @param read the request for the entity's state
 * @param decoder decodes the response to {@code read}
 */
public record EntityWait<S>(
        ShardRequest.Find read,
        Function<ShardResponse, Optional<S>> decoder,
        Predicate<? super S> condition,
        Duration timeout) {
    /** Returns the state in a response, if there is one and it satisfies the condition. Runs the application's code. */
    public Optional<S> test(ShardResponse response) {
        return EntityShardRouter.decode(response, DecidingStateMachine.Mode.QUERY, decoder)
                .filter(condition);
    }

    /** Returns the failure after the timeout. {@code isMissing} is true if the last read found no entity. */
    public RaftException timedOut(boolean isMissing, @Nullable RaftException lastFailure) {
        return new RaftException(
                RaftException.Kind.TIMED_OUT,
                RaftException.Certainty.RETRY,
                null,
                "the entity " + EntityStringValidator.quoted(read.key())
                        + (isMissing ? " does not exist after a wait of " : " did not satisfy the condition within ")
                        + timeout
                        + (lastFailure == null
                                ? ""
                                : "; the last request to its shard failed: " + lastFailure.getMessage()),
                lastFailure);
    }
}
