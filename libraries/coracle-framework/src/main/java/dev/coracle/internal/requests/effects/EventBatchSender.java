package dev.coracle.internal.requests.effects;

import dev.coracle.effects.Event;
import dev.coracle.effects.Topic;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.extension.EntityShardHooks;
import dev.coracle.internal.foundation.settings.EventPublisherRegistration;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.state.effects.DeliveryReceipt;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.internal.state.effects.PendingEffect;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Hands events to the application's publishers. */
public final class EventBatchSender implements OutboxBatchSender {
    static final String HELD =
            "this cluster was restored or recovered, and publishes nothing until an operator allows it with `cluster effects --release`";

    private final Map<String, EventPublisherRegistration<?>> publishers;
    private final Function<String, Executor> threads;
    private final BiFunction<Topic<?>, byte[], byte[]> conversion;
    private final long clusterId;
    private final String setting;

    /**
     * The executor of each topic, created when the topic first has events to publish. Used only on the leader's worker
     * thread.
     */
    private final Map<String, Executor> executors = new HashMap<>();

    /**
     * Creates the sender for a group's events.
     *
     * @param threads returns the executor for a topic
     */
    public EventBatchSender(MemberConfiguration<?, ?, ?> settings, Function<String, Executor> threads, long clusterId) {
        this.publishers = settings.publishers;
        conversion = settings.machine instanceof EntityShardHooks shard ? shard::convertEvent : (topic, event) -> event;
        this.threads = threads;
        this.clusterId = clusterId;
        setting = settings.name("publisher");
    }

    @Override
    public void send(EffectState.Batch batch, Reply<DeliveryReceipt> reply) {
        String topic = batch.address().name();
        EventPublisherRegistration<?> publisher = publishers.get(topic);
        if (batch.origin().publishingCluster() != clusterId) {
            reply.failed(ReplyCallbackFactory.refused(HELD));
        } else if (publisher == null) {
            reply.failed(ReplyCallbackFactory.refused("the leader has no " + setting + " for this topic"));
        } else {
            try {
                executors.computeIfAbsent(topic, threads).execute(() -> publish(publisher, batch, reply));
            } catch (RejectedExecutionException | OutOfMemoryError noThread) {
                reply.failed(ReplyCallbackFactory.refused("there is no thread for its publisher: " + noThread));
            }
        }
    }

    private <T> void publish(
            EventPublisherRegistration<T> target, EffectState.Batch batch, Reply<DeliveryReceipt> reply) {
        try {
            String source = HexFormat.of().toHexDigits(batch.origin().identity());
            List<Event<T>> events = new ArrayList<>(batch.items().size());
            for (PendingEffect item : batch.items()) {
                T value = decode(target.topic(), item);
                events.add(new Event<>(
                        source, batch.origin().group(), item.id(), Instant.ofEpochMilli(item.timeMillis()), value));
            }
            CompletionStage<?> stored = Objects.requireNonNull(
                    target.publisher().publish(Collections.unmodifiableList(events)), "publish returned null");
            var unused = stored.whenComplete((result, failure) -> {
                if (failure == null) {
                    reply.done(new DeliveryReceipt(batch.last(), 0));
                } else {
                    reply.failed(failed(RpcClientUtils.cause(failure)));
                }
            });
        } catch (Throwable thrown) {
            reply.failed(failed(thrown));
        }
    }

    /** Decodes an event from a copy of its bytes, so that the codec cannot modify the replicated state. */
    private <T> T decode(Topic<T> topic, PendingEffect item) {
        try {
            return topic.codec().decode(conversion.apply(topic, item.payload().clone()));
        } catch (RuntimeException e) {
            throw new IllegalArgumentException(
                    "the event " + item.id() + " cannot be decoded: " + ApplicationCodeInvoker.describe(e), e);
        }
    }

    private static Failure failed(Throwable thrown) {
        return ReplyCallbackFactory.refused("its publisher has failed with " + ApplicationCodeInvoker.describe(thrown));
    }
}
