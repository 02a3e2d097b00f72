package dev.coracle.entities.internal.client;

import dev.coracle.RaftClient;
import dev.coracle.RaftException;
import dev.coracle.Shards;
import dev.coracle.effects.DecidingStateMachine;
import dev.coracle.entities.internal.format.Answer;
import dev.coracle.entities.internal.format.Input;
import dev.coracle.entities.internal.format.Problem;
import dev.coracle.entities.internal.rule.RuleScope;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** The way to the shards of one type. */
public interface Router {
    int shards();

    int shardOf(String key);

    /** As {@code RaftClient.call}. */
    <T extends @Nullable Object> CompletableFuture<T> send(
            int shard,
            Input request,
            DecidingStateMachine.Mode mode,
            @Nullable Duration timeout,
            Function<Answer, T> reader);

    /** The same with the checks and errors that all requests share. */
    default <T extends @Nullable Object> CompletableFuture<T> request(
            int shard,
            Input request,
            DecidingStateMachine.Mode mode,
            @Nullable Duration timeout,
            Function<Answer, T> reader) {
        RuleScope.refuseRequestInside();
        return this.<T>send(shard, request, mode, timeout, answer -> {
            try {
                return reader.apply(answer);
            } catch (IllegalArgumentException e) {
                throw mode == DecidingStateMachine.Mode.QUERY
                        ? Problem.of(
                                        Problem.Kind.UNDECODABLE,
                                        "this process cannot decode the answer; try again with a version that can: "
                                                + e.getMessage())
                                .exception()
                        : new RaftException(
                                RaftException.Kind.RESULT_GONE,
                                RaftException.Certainty.UNKNOWN,
                                null,
                                "the request succeeded, but this process cannot decode its result: " + e.getMessage(),
                                e);
            }
        });
    }

    static Router to(Shards<Input, Answer> shards) {
        return to(shards.all(), shards::indexOf);
    }

    static Router to(List<RaftClient<Input, Answer>> shards, ToIntFunction<String> shardOfKey) {
        return new Router() {
            @Override
            public int shards() {
                return shards.size();
            }

            @Override
            public int shardOf(String key) {
                return shardOfKey.applyAsInt(key);
            }

            @Override
            public <T extends @Nullable Object> CompletableFuture<T> send(
                    int shard,
                    Input request,
                    DecidingStateMachine.Mode mode,
                    @Nullable Duration timeout,
                    Function<Answer, T> reader) {
                return shards.get(shard).call(request, mode, timeout, reader);
            }
        };
    }
}
