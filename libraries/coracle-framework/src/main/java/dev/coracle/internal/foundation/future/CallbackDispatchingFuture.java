package dev.coracle.internal.foundation.future;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The base class of the futures that members and clients return. It avoids the common fork-join pool. It also tracks
 * whether it needs the member's applier thread in order to complete. The state machine's {@code apply} runs on that
 * thread, so it would deadlock if it waited for such a future.
 *
 * <p>A stage inherits this dependency from the incomplete future that it is derived from. The methods that combine two
 * futures are overridden to inherit the second future's dependency too.
 */
abstract class CallbackDispatchingFuture<T extends @Nullable Object> extends CompletableFuture<T> {
    /**
     * The value of {@link #need} if it is clear from the start that only the state machine's thread can complete this
     * future.
     */
    static final CompletableFuture<Boolean> NEEDS_APPLIER = completedFuture(true);

    final CallbackDispatcher dispatcher;

    /**
     * Signals that only the state machine's thread can complete this future. The signal is itself a future, because
     * that dependency may be discovered late. Null if there can never be such a dependency. The field is not reassigned
     * after this future has been returned to the application.
     */
    @Nullable
    CompletableFuture<Boolean> need;

    CallbackDispatchingFuture(CallbackDispatcher dispatcher, @Nullable CompletableFuture<Boolean> need) {
        this.dispatcher = dispatcher;
        this.need = need;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new RequestCompletionStage<>(dispatcher, super.isDone() ? null : need);
    }

    @Override
    public Executor defaultExecutor() {
        return dispatcher;
    }

    @Override
    public <U> CompletableFuture<U> thenCompose(Function<? super T, ? extends CompletionStage<U>> next) {
        return this.<T, U>composed(next, tracked -> super.thenCompose(tracked));
    }

    @Override
    public <U> CompletableFuture<U> thenComposeAsync(Function<? super T, ? extends CompletionStage<U>> next) {
        return this.<T, U>composed(next, tracked -> super.thenComposeAsync(tracked));
    }

    @Override
    public <U> CompletableFuture<U> thenComposeAsync(
            Function<? super T, ? extends CompletionStage<U>> next, Executor executor) {
        return this.<T, U>composed(next, tracked -> super.thenComposeAsync(tracked, executor));
    }

    @Override
    public CompletableFuture<T> exceptionallyCompose(Function<Throwable, ? extends CompletionStage<T>> next) {
        return this.<Throwable, T>composed(next, tracked -> super.exceptionallyCompose(tracked));
    }

    @Override
    public CompletableFuture<T> exceptionallyComposeAsync(Function<Throwable, ? extends CompletionStage<T>> next) {
        return this.<Throwable, T>composed(next, tracked -> super.exceptionallyComposeAsync(tracked));
    }

    @Override
    public CompletableFuture<T> exceptionallyComposeAsync(
            Function<Throwable, ? extends CompletionStage<T>> next, Executor executor) {
        return this.<Throwable, T>composed(next, tracked -> super.exceptionallyComposeAsync(tracked, executor));
    }

    @Override
    public <U, V> CompletableFuture<V> thenCombine(
            CompletionStage<? extends U> other, BiFunction<? super T, ? super U, ? extends V> action) {
        return both(other, super.thenCombine(other, action));
    }

    @Override
    public <U, V> CompletableFuture<V> thenCombineAsync(
            CompletionStage<? extends U> other, BiFunction<? super T, ? super U, ? extends V> action) {
        return both(other, super.thenCombineAsync(other, action));
    }

    @Override
    public <U, V> CompletableFuture<V> thenCombineAsync(
            CompletionStage<? extends U> other,
            BiFunction<? super T, ? super U, ? extends V> action,
            Executor executor) {
        return both(other, super.thenCombineAsync(other, action, executor));
    }

    @Override
    public <U> CompletableFuture<Void> thenAcceptBoth(
            CompletionStage<? extends U> other, BiConsumer<? super T, ? super U> action) {
        return both(other, super.thenAcceptBoth(other, action));
    }

    @Override
    public <U> CompletableFuture<Void> thenAcceptBothAsync(
            CompletionStage<? extends U> other, BiConsumer<? super T, ? super U> action) {
        return both(other, super.thenAcceptBothAsync(other, action));
    }

    @Override
    public <U> CompletableFuture<Void> thenAcceptBothAsync(
            CompletionStage<? extends U> other, BiConsumer<? super T, ? super U> action, Executor executor) {
        return both(other, super.thenAcceptBothAsync(other, action, executor));
    }

    @Override
    public CompletableFuture<Void> runAfterBoth(CompletionStage<?> other, Runnable action) {
        return both(other, super.runAfterBoth(other, action));
    }

    @Override
    public CompletableFuture<Void> runAfterBothAsync(CompletionStage<?> other, Runnable action) {
        return both(other, super.runAfterBothAsync(other, action));
    }

    @Override
    public CompletableFuture<Void> runAfterBothAsync(CompletionStage<?> other, Runnable action, Executor executor) {
        return both(other, super.runAfterBothAsync(other, action, executor));
    }

    private <U> CompletableFuture<U> both(CompletionStage<?> other, CompletableFuture<U> stage) {
        CompletableFuture<Boolean> combined = extensibleNeed();
        addNeedOf(other, combined);
        return withNeed(stage, combined);
    }

    /**
     * Creates a stage as {@code thenCompose} does. The stage depends on the state machine's thread if either this
     * future or the future that {@code next} returns depends on it. The latter is known only once {@code next} has run,
     * and a thread may already be waiting for the stage by then.
     */
    private <V, U> CompletableFuture<U> composed(
            Function<? super V, ? extends CompletionStage<U>> next,
            Function<Function<V, CompletionStage<U>>, CompletableFuture<U>> compose) {
        Objects.requireNonNull(next);
        CompletableFuture<Boolean> combined = extensibleNeed();
        CompletableFuture<U> stage = compose.apply(value -> {
            CompletionStage<U> other = next.apply(value);
            addNeedOf(other, combined);
            return other;
        });
        return withNeed(stage, combined);
    }

    /**
     * Returns a derived stage's own copy of {@link #need}, the signal that this future depends on the state machine's
     * thread. Completing the original also completes the copy, but completing the copy affects only the derived stage.
     */
    private CompletableFuture<Boolean> extensibleNeed() {
        if (need == null || isDone()) {
            return new CompletableFuture<>();
        }
        return need.isDone() ? need : need.copy();
    }

    private void addNeedOf(CompletionStage<?> other, CompletableFuture<Boolean> combined) {
        if (other instanceof CallbackDispatchingFuture<?> future
                && future.dispatcher.equals(dispatcher)
                && future.need != null
                && !future.isDone()) {
            var unused = future.need.thenAccept(combined::complete);
        }
    }

    private static <U> CompletableFuture<U> withNeed(CompletableFuture<U> stage, CompletableFuture<Boolean> need) {
        ((CallbackDispatchingFuture<U>) stage).need = need;
        return stage;
    }
}
