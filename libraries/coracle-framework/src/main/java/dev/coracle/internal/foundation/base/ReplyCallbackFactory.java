package dev.coracle.internal.foundation.base;

import dev.coracle.CommandRefusedException;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.text.Reason;
import dev.coracle.raft.RawNode;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Factory methods for {@code Reply} callbacks and failures. */
public final class ReplyCallbackFactory {

    private ReplyCallbackFactory() {}

    /** Returns a failure that carries no hint about who the leader is. */
    public static Failure failure(Failure.Kind kind, String text) {
        return new Failure(kind, RawNode.NONE, text);
    }

    /** Returns a failure for a request that had no effect and should not be retried. */
    public static Failure refused(String text) {
        return failure(Failure.Kind.REFUSED_CONFIG, text);
    }

    /** Returns a failure that its receiver recognizes by the reason. The text must contain the reason's phrase. */
    public static Failure failure(Failure.Kind kind, Reason reason, String text) {
        return new Failure(kind, RawNode.NONE, text, reason);
    }

    public static Failure refused(Reason reason, String text) {
        return failure(Failure.Kind.REFUSED_CONFIG, reason, text);
    }

    /** Returns the refusal of a request that concerns a node outside the cluster. */
    public static Failure noMember(long id) {
        return refused(Reason.NO_MEMBER, MemberIds.wireNameOf(id) + Reason.NO_MEMBER.words());
    }

    public static Failure refused(CommandRefusedException refusal) {
        return failure(Failure.Kind.COMMAND_REFUSED, refusal.reason(), refusal.getMessage());
    }

    /** Returns a callback that passes a result to {@code next} and a failure to {@code outer}. */
    public static <T extends @Nullable Object> Reply<T> onDone(Reply<?> outer, Consumer<? super T> next) {
        return ReplyCallbackFactory.<T>of(next, outer::failed);
    }

    /** Returns a callback that discards the result and reports only success or failure to {@code outer}. */
    public static <T extends @Nullable Object> Reply<T> withoutResult(Reply<VoidResult> outer) {
        return ReplyCallbackFactory.<T>onDone(outer, result -> outer.done(VoidResult.DONE));
    }

    /** Returns a callback that passes a result to {@code next} and a failure to {@code onFailure}. */
    public static <T extends @Nullable Object> Reply<T> of(Consumer<? super T> next, Consumer<Failure> onFailure) {
        return new Reply<>() {
            @Override
            public void done(T result) {
                next.accept(result);
            }

            @Override
            public void failed(Failure failure) {
                onFailure.accept(failure);
            }
        };
    }

    /** Returns a thread-safe callback that passes only its first outcome to {@code outer}. */
    public static <T> Reply<T> once(Reply<T> outer) {
        CompletableFuture<Runnable> first = new CompletableFuture<>();
        var unused = first.thenAccept(Runnable::run);
        return of(
                result -> first.complete(() -> outer.done(result)),
                failure -> first.complete(() -> outer.failed(failure)));
    }

    /** Returns a callback that ignores the outcome. */
    public static <T extends @Nullable Object> Reply<T> ignored() {
        return ReplyCallbackFactory.<T>of(result -> {}, failure -> {});
    }
}
