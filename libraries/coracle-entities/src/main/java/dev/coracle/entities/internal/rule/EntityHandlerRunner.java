package dev.coracle.entities.internal.rule;

import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Query;
import dev.coracle.entities.Refusal;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.EntityConstants;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.RequestFailureReason;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.format.WorkCause;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.schema.ShardSchemas;
import dev.coracle.entities.internal.schema.VersionedCodec;
import dev.coracle.entities.internal.services.ServiceAndTaskHandlerRegistry;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.node.text.LogText;
import java.util.Optional;
import java.util.UUID;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the application's commands and queries for one shard. Anything that they throw becomes a {@link RequestFailureReason}, except
 * storage failures, which propagate. Used only on the applier thread.
 */
public final class EntityHandlerRunner<S> {
    /** The maximum size of a result, and of the rows returned by one range read. */
    static final int MAX_READ_BYTES = 4 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(EntityConstants.LOGGER_NAME);

    /**
     * An encoded command that is to be run on the entity with the given key.
     *
     * @param hasCaller false if the command comes from a timer or a message, because its result is then discarded
     * @param cause supplies the command's cause, or null if it has none, as in a call
     */
    public record Order(
            String key,
            byte[] command,
            boolean hasCaller,
            boolean keepsResult,
            @Nullable RequestFailureReason refundReason,
            IntSupplier requiredVersion,
            Supplier<@Nullable WorkCause> cause) {}

    /** The name of the shard set. */
    public final String ownShards;

    private final EntitySchema<S> schema;
    private final ShardSchemas schemas;
    private final ServiceAndTaskHandlerRegistry services;
    private final Supplier<UUID> uniqueIds;
    private final String group;
    private long failures;

    public EntityHandlerRunner(
            EntitySchema<S> schema,
            ShardSchemas schemas,
            String group,
            ServiceAndTaskHandlerRegistry services,
            Supplier<UUID> uniqueIds) {
        this.services = services;
        this.uniqueIds = uniqueIds;
        this.schemas = schemas;
        this.schema = schema;
        this.group = group;
        ownShards = group.replaceFirst("/.*", "");
    }

    /**
     * Runs a command, and records its changes in the given buffer. The caller may commit the buffer only if the
     * response reports no problem. The result in the response is tagged with the ID of its schema.
     */
    @SuppressWarnings("unchecked") // The entity type's commands all have the state type S.
    public ShardResponse run(Order order, CommandChangeBuffer changes) {
        return guarded(changes.scope, order.key, () -> {
            Object request = decode(order.command, order.key, changes.scope);
            Object result = ((Command<S, ?>) request)
                    .run(new ChangeRecordingEntity<>(schema, schemas, services, uniqueIds, ownShards, order, changes));
            ShardResponse answer = order.hasCaller ? answerOf(request, result, changes.scope) : ShardResponse.EMPTY;
            changes.charge(order.keepsResult ? answer.value().length - SchemaTaggedValue.ID_TAG_BYTES : 0);
            return answer;
        });
    }

    @SuppressWarnings("unchecked") // The entity type's queries all have the state type S.
    public ShardResponse run(ShardRequest.Ask ask, RowSource applied) {
        HandlerExecutionScope scope = new HandlerExecutionScope(applied);
        ShardResponse answer = guarded(scope, ask.key(), () -> {
            Object request = decode(ask.query(), ask.key(), scope);
            return answerOf(
                    request,
                    ((Query<S, ?>) request)
                            .run(new DefaultEntityView<>(schema, schemas, services, ask.key(), scope, scope)),
                    scope);
        });
        if (scope.awaitedService() != null) {
            throw new DecidingStateMachine.DeferredQueryException(String.valueOf(answer.problem()));
        }
        return answer;
    }

    /**
     * Returns the message that carries a refused message's compensating command back to its sender, or empty if the
     * message has no compensating command.
     */
    public Optional<Batch.Send> refundOf(Letter letter, RequestFailureReason reason) {
        return letter.returned(schema.name(), reason)
                .map(refund -> Batch.Send.of(
                        letter.fromShards().isEmpty() ? ownShards : letter.fromShards(), letter.fromType(), refund));
    }

    private Object decode(byte[] request, String key, HandlerExecutionScope scope) {
        // A decoding error needs no warning in the shard's status. A caller receives the error, and a failed timer or
        // message is set aside (parked).
        return scope.decode(() -> schemas.decodeRequest(request), "request", key, description -> {});
    }

    private ShardResponse answerOf(Object request, @Nullable Object result, HandlerExecutionScope scope) {
        VersionedCodec results = schemas.own.classOf(request).result();
        byte[] bytes = results.plain.encode(result);
        if (bytes.length > MAX_READ_BYTES) {
            throw scope.fail(
                    RequestFailureReason.Kind.TOO_LARGE,
                    "the " + results.plain.role() + ": " + bytes.length + " bytes, must not exceed " + MAX_READ_BYTES
                            + ". Nothing is changed; return it in pages");
        }
        return new ShardResponse(SchemaTaggedValue.byId(results.schema.id, bytes), null, null);
    }

    private ShardResponse guarded(HandlerExecutionScope scope, String key, Supplier<ShardResponse> rule) {
        ShardResponse answer = ShardResponse.EMPTY;
        Throwable thrown = null;
        scope.enter();
        try {
            answer = rule.get();
        } catch (Throwable e) {
            thrown = e;
        }
        RequestFailureReason problem = scope.leave();
        if (problem != null) {
            return ShardResponse.of(problem);
        }
        if (thrown instanceof Refusal refusal) {
            return ShardResponse.of(RequestFailureReason.refused(refusal.code(), refusal.getMessage()));
        }
        if (thrown instanceof Entities.InvalidKeyException) {
            // Report an invalid key as its own kind of problem. If it were reported as a refusal, a timer or message
            // that caused it would be dropped silently.
            return ShardResponse.of(RequestFailureReason.of(
                    RequestFailureReason.Kind.INVALID_KEY, String.valueOf(thrown.getMessage())));
        }
        if (thrown != null) {
            log(key, thrown);
            return ShardResponse.of(RequestFailureReason.of(
                    RequestFailureReason.Kind.THREW, "the rule threw " + EntityStringValidator.describe(thrown)));
        }
        return answer;
    }

    /**
     * Logs an exception thrown by a command or query. Unless debug logging is enabled, only the 1st, 2nd, 4th, 8th and
     * so on exception is logged, so that callers cannot flood the log.
     */
    private void log(String key, Throwable thrown) {
        if (Long.bitCount(++failures) == 1 || LOG.isDebugEnabled()) {
            String text = "a handler of \"" + group + "\" threw for " + EntityStringValidator.quoted(key)
                    + ", and has changed nothing (" + failures + " since the start)";
            try {
                LOG.warn(text, LogText.loggable(thrown));
            } catch (Throwable unprintable) {
                LOG.warn("{}: {}", text, thrown.getClass().getName());
            }
        }
    }
}
