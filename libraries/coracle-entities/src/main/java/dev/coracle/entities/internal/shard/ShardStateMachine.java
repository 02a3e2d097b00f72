package dev.coracle.entities.internal.shard;

import dev.coracle.QueryableStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Recipient;
import dev.coracle.effects.Returned;
import dev.coracle.effects.Topic;
import dev.coracle.entities.Refusal;
import dev.coracle.entities.internal.format.ChangePoll;
import dev.coracle.entities.internal.format.EntityConstants;
import dev.coracle.entities.internal.format.FieldSearch;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.RequestFailureReason;
import dev.coracle.entities.internal.format.ShardCountersAndCursors;
import dev.coracle.entities.internal.format.ShardFence;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.internal.foundation.extension.EntityShardHooks;
import dev.coracle.internal.foundation.extension.SchemaRecordingStateMachine;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/** The state machine of an entity shard, independent of where its rows are stored. */
public interface ShardStateMachine
        extends DecidingStateMachine<ShardRequest, ShardResponse>,
                QueryableStateMachine<ShardRequest, ShardResponse>,
                SchemaRecordingStateMachine,
                EntityShardHooks {
    ShardState state();

    @Override
    default ShardResponse apply(ShardRequest input, Effects<ShardRequest> effects) {
        state().apply(input, effects);
        return ShardResponse.EMPTY;
    }

    /**
     * Converts an undeliverable message into its refund (the compensating command), which goes to the sender's inbox.
     */
    @Override
    default Optional<ShardRequest> onReturned(Returned message) {
        String shards = message.recipient();
        RequestFailureReason reason = RequestFailureReason.refused(
                message.kind() == Returned.Kind.RECIPIENT_DELETED ? Refusal.SHARDS_DELETED : Refusal.UNDELIVERED,
                message.reason());
        return message.commandFor(new Recipient<>(shards, shards, ShardRequest.CODEC, input -> 0, -1))
                .flatMap(sent -> ((Letter) sent).returned(shards, reason));
    }

    @Override
    default Optional<ShardRequest> decide(DecidingStateMachine.Turn<ShardRequest, ShardResponse> turn) {
        return state().batcher.next(state().head(), turn);
    }

    @Override
    default ShardResponse query(ShardRequest request) {
        ShardFence fence = state().head().fence();
        return fence.isImporting() ? fence.rejection() : state().queries.answer(request);
    }

    @Override
    default CompletionStage<ShardResponse> queryAsync(ShardRequest request, Duration timeLeft) {
        if (request instanceof FieldSearch search && !state().head().fence().isImporting()) {
            return state().search(search, timeLeft);
        }
        return request instanceof ChangePoll poll
                ? state().changes.poll(poll, timeLeft)
                : CompletableFuture.completedFuture(query(request));
    }

    @Override
    default void setApplier(Executor applier) {
        state().setApplier(applier, search -> {
            if (!servesQueries()) {
                throw new DecidingStateMachine.DeferredQueryException("the shard's schemas changed during the search");
            }
            return query(search);
        });
    }

    @Override
    default boolean servesStaleQueries() {
        return !state().head().fence().isImporting()
                && state().schemas.recorded().history.versions().contains(state().schemas.own.id);
    }

    @Override
    default void setEnvironment(DecidingStateMachine.Environment environment) {
        state().setEnvironment(environment);
    }

    @Override
    default void onLeadership(long term) {
        state().tasks.onLeadership(term);
        state().changes.reset();
    }

    @Override
    default boolean finishTasks(long holdNanos) {
        return state().tasks.finishTasks(holdNanos);
    }

    @Override
    default void resumeTasks() {
        state().tasks.resumeTasks();
    }

    @Override
    default int schemaChecksum() {
        return Long.hashCode(state().schemas.own.id);
    }

    @Override
    default void setSchemaStore(SchemaRecordingStateMachine.SchemaStore store) {
        state().schemas.guard.setStore(store);
    }

    @Override
    default byte[] convertEvent(Topic<?> topic, byte[] event) {
        return state().schemas.events.convert(topic, event);
    }

    @Override
    default String startProblem(int requiredLevel) {
        return state().schemas.guard.startProblem(requiredLevel);
    }

    @Override
    default String schemaProblem() {
        return state().schemas.guard.leadershipProblem(state().schemas.recorded());
    }

    @Override
    default boolean servesQueries() {
        return !state().head().hasStoredValues()
                || state().schemas.recorded().history.versions().contains(state().schemas.own.id);
    }

    @Override
    default long receivedBytes() {
        return state().head().inboxBytes();
    }

    @Override
    default DecidingStateMachine.StoredWork storedWork() {
        return state().head().storedWork();
    }

    @Override
    default long droppedMessages() {
        return state().batcher.dropped.count();
    }

    @Override
    default List<String> warnings() {
        var version = state().schemas.own;
        Stream<String> pauses = state().head().progress().suspicions().stream()
                .filter(ShardCountersAndCursors.Suspicion::isPause)
                .map(pause -> (version.taskNamed(pause.commandClass()) == null
                                ? "the timers and messages of "
                                : "the tasks of ")
                        + (pause.commandClass().equals(EntityConstants.ALL_CLASSES)
                                ? "all classes"
                                : version.allNamesOf(pause.commandClass()).get(0))
                        + (pause.isAutomaticPause()
                                ? " are paused, because one of them crashed or hung two leaders. Deploy a fix, and"
                                : " were paused by an operator. To continue,")
                        + " run `coracle entities resume`");
        return Stream.of(
                        Stream.of(state().head().fence())
                                .filter(ShardFence::isClosed)
                                .map(ShardFence::reason)
                                .toList(),
                        pauses.distinct().toList(),
                        state().indexes.warnings(),
                        state().schemas.warnings(),
                        state().tasks.warnings(state().head().progress().tasks()))
                .flatMap(List::stream)
                .toList();
    }
}
