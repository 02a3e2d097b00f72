package dev.coracle.internal.effects.leader;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.EffectsControl;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.catalogue.GroupNames;
import dev.coracle.internal.future.Promise;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.PendingRequests;
import dev.coracle.node.Reply;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends operators' requests to a group's leader.
 *
 * @param sender sends a task
 * @param control that of the local member; null in a client
 */
public record ControlClient(Sender sender, @Nullable Control control) implements EffectsControl {
    /** The way to the leader. */
    public interface Sender {
        /** Completes with what {@code result} makes of the status. */
        <T extends @Nullable Object> CompletableFuture<T> send(ControlTask task, Function<EffectsStatus, T> result);
    }

    /** For a member or a client that has a route to the group. */
    public static ControlClient of(PendingRequests requests, @Nullable Control control) {
        return new ControlClient(
                new Sender() {
                    @Override
                    public <T extends @Nullable Object> CompletableFuture<T> send(
                            ControlTask task, Function<EffectsStatus, T> result) {
                        Promise<T> promise = requests.newPromise();
                        PendingRequests.Request<T> pending =
                                requests.newRequest(promise, PendingRequests.REQUEST_OVERHEAD_BYTES);
                        if (pending.tryAdmit()) {
                            Reply<EffectsStatus> reply =
                                    Replies.onDone(pending, status -> pending.done(result.apply(status)));
                            new Attempt<>(requests.route(), task, requests.deadline(requests.timeout()), reply).begin();
                        }
                        return promise;
                    }
                },
                control);
    }

    @Override
    public CompletableFuture<EffectsStatus> status() {
        return sender.send(new ControlTask(ControlTask.Action.STATUS, "", EffectId.NONE, control), status -> status);
    }

    @Override
    public CompletableFuture<@Nullable Void> releasePublishers() {
        return send(ControlTask.Action.RELEASE, "", EffectId.NONE);
    }

    @Override
    public CompletableFuture<@Nullable Void> dropEvents(String topic, EffectId upTo) {
        return send(ControlTask.Action.DROP, GroupNames.require("topic", topic), Objects.requireNonNull(upTo, "upTo"));
    }

    @Override
    public CompletableFuture<@Nullable Void> acceptGap(String group) {
        return send(ControlTask.Action.ACCEPT_GAP, Objects.requireNonNull(group, "group"), EffectId.NONE);
    }

    private CompletableFuture<@Nullable Void> send(ControlTask.Action action, String name, EffectId id) {
        return sender.<@Nullable Void>send(new ControlTask(action, name, id, control), status -> null);
    }
}
