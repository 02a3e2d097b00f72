package dev.coracle.internal.requests.effects;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.EffectsControl;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.PendingTimer;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.future.RequestPromise;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.node.Reply;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends operators' requests about effects to a group's leader.
 *
 * @param sender sends a task to the leader
 * @param control performs the tasks on the local member; null in a client
 */
public record OutboxAdminClient(Sender sender, @Nullable OutboxAdminRequestHandler control) implements EffectsControl {
    /** Sends tasks to the leader. */
    public interface Sender {
        /** Sends a task, and returns a future that completes with the response as converted by {@code result}. */
        <A, T extends @Nullable Object> CompletableFuture<T> send(LeaderTask<A> task, Function<A, T> result);
    }

    /** Creates a client that sends tasks over an existing route to the group. */
    public static OutboxAdminClient of(PendingRequestTracker requests, @Nullable OutboxAdminRequestHandler admin) {
        return new OutboxAdminClient(
                new Sender() {
                    @Override
                    public <A, T extends @Nullable Object> CompletableFuture<T> send(
                            LeaderTask<A> task, Function<A, T> result) {
                        RequestPromise<T> promise = requests.newPromise();
                        PendingRequestTracker.Request<T> pending =
                                requests.newRequest(promise, PendingRequestTracker.REQUEST_OVERHEAD_BYTES);
                        if (pending.tryAdmit()) {
                            Reply<A> reply =
                                    ReplyCallbackFactory.onDone(pending, answer -> pending.done(result.apply(answer)));
                            new RetryingRequest<>(requests.route(), task, requests.deadline(requests.timeout()), reply)
                                    .begin();
                        }
                        return promise;
                    }
                },
                admin);
    }

    @Override
    public CompletableFuture<EffectsStatus> status() {
        return sender.send(
                new OutboxAdminTask(OutboxAdminTask.Action.STATUS, "", EffectId.NONE, control), status -> status);
    }

    @Override
    public CompletableFuture<List<PendingTimer>> timers(int limit) {
        if (limit < 1 || limit > EffectQueryTask.MAX_TIMERS) {
            throw new IllegalArgumentException("limit: " + limit + " must be from 1 to " + EffectQueryTask.MAX_TIMERS);
        }
        return ask(EffectQueryTask.TIMERS, "", new EffectId(0, limit, 0));
    }

    @Override
    public CompletableFuture<Long> countEvents(String topic, EffectId upTo) {
        return ask(
                EffectQueryTask.EVENT_COUNT, GroupNames.require("topic", topic), Objects.requireNonNull(upTo, "upTo"));
    }

    private <T> CompletableFuture<T> ask(EffectQueryTask.Question<T> question, String name, EffectId id) {
        return sender.send(
                new EffectQueryTask<>(question, name, id, control == null ? null : control.state()), answer -> answer);
    }

    @Override
    public CompletableFuture<@Nullable Void> releasePublishers() {
        return send(OutboxAdminTask.Action.RELEASE, "", EffectId.NONE);
    }

    @Override
    public CompletableFuture<@Nullable Void> dropEvents(String topic, EffectId upTo) {
        return send(
                OutboxAdminTask.Action.DROP, GroupNames.require("topic", topic), Objects.requireNonNull(upTo, "upTo"));
    }

    @Override
    public CompletableFuture<@Nullable Void> acceptGap(String group) {
        return send(OutboxAdminTask.Action.ACCEPT_GAP, Objects.requireNonNull(group, "group"), EffectId.NONE);
    }

    private CompletableFuture<@Nullable Void> send(OutboxAdminTask.Action action, String name, EffectId id) {
        return sender.<EffectsStatus, @Nullable Void>send(
                new OutboxAdminTask(action, name, id, control), status -> null);
    }
}
