package dev.coracle.transport.grpc.internal.calls;

import static dev.coracle.transport.grpc.internal.calls.UnaryCallLimiter.MAX_UNCONFIRMED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.fail;

import dev.coracle.node.transport.HostPort;
import dev.coracle.transport.grpc.CallException;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UnaryCallLimiterTest {
    private static final String NODE = "node:1";
    private static final byte[] REPLY = {7};

    private final List<CompletableFuture<byte[]>> unary = new ArrayList<>();
    private final List<CompletableFuture<byte[]>> framed = new ArrayList<>();
    private final List<CompletableFuture<byte[]>> probes = new ArrayList<>();
    private final List<FutureTask<?>> deadlines = new ArrayList<>();
    private final List<WeakReference<?>> requests = new ArrayList<>();
    private final Queue<Runnable> replies = new ArrayDeque<>();
    private Supplier<CompletableFuture<byte[]>> frames = () -> null;
    private int unsent;

    private final UnaryCallLimiter windows = new UnaryCallLimiter(
            (delay, task) -> add(deadlines, new FutureTask<>(task, null)),
            Runnable::run,
            replies::add,
            address -> add(probes, new CompletableFuture<>()),
            () -> unsent++);

    private static <T> T add(List<T> list, T item) {
        list.add(item);
        return item;
    }

    private CompletableFuture<byte[]> call(String address) {
        UnaryCallLimiter.Request request = new UnaryCallLimiter.Request() {
            @Override
            public CompletableFuture<byte[]> maybeSendInFrame() {
                return frames.get();
            }

            @Override
            public CompletableFuture<byte[]> sendUnary() {
                HostPort.parse(address, "address");
                return add(unary, new CompletableFuture<>());
            }
        };
        requests.add(new WeakReference<>(request));
        return windows.call(address, Duration.ofSeconds(1), request);
    }

    /** Fills the window, and returns so many further calls. */
    private List<CompletableFuture<byte[]>> waiting(int count) {
        List<CompletableFuture<byte[]>> calls =
                Stream.generate(() -> call(NODE)).limit(MAX_UNCONFIRMED + count).toList();
        assertThat(unary).hasSize(MAX_UNCONFIRMED);
        return calls.subList(MAX_UNCONFIRMED, calls.size());
    }

    private static void fail(CompletableFuture<?> call, CallException.Kind kind, boolean mayHaveArrived) {
        call.completeExceptionally(new CallException(kind, mayHaveArrived, "failed by the test"));
    }

    private static void assertFailed(CompletableFuture<?> call, CallException.Kind kind, boolean mayHaveArrived) {
        CallException failure =
                (CallException) call.handle((reply, thrown) -> thrown).getNow(null);
        assertThat(failure).returns(kind, CallException::kind).returns(mayHaveArrived, CallException::mayHaveArrived);
    }

    private void answerProbe() {
        fail(probes.get(probes.size() - 1), CallException.Kind.REFUSED, false);
    }

    @Test
    void aReplyConfirmsTheCallsBeforeIt() {
        var waiting = waiting(10);
        unary.get(2).complete(REPLY);
        assertThat(unary).hasSize(MAX_UNCONFIRMED + 3);

        unary.get(MAX_UNCONFIRMED).complete(REPLY);
        assertThat(waiting.get(0)).isCompletedWithValue(REPLY);
        assertThat(unary).hasSize(MAX_UNCONFIRMED + 10);
        assertThat(deadlines.get(0)).isCancelled();
    }

    @Test
    void probesLetAnyNumberOfCallsStayOpen() {
        waiting(2 * MAX_UNCONFIRMED);
        answerProbe();
        assertThat(unary).hasSize(2 * MAX_UNCONFIRMED);
        answerProbe();
        assertThat(unary).hasSize(3 * MAX_UNCONFIRMED);
        assertThat(probes).hasSize(2);
    }

    @Test
    void callsThatAreGivenUpMakeNoRoom() {
        waiting(1);
        unary.get(9).cancel(false);
        unary.forEach(call -> fail(call, CallException.Kind.DEADLINE, true));
        assertThat(unary).hasSize(MAX_UNCONFIRMED);

        fail(probes.get(0), CallException.Kind.DEADLINE, true);
        assertThat(unary).hasSize(MAX_UNCONFIRMED + 1);
    }

    @Test
    void allThatWaitLeaveInFramesOnceThoseAreOpen() {
        waiting(3 * MAX_UNCONFIRMED);
        frames = () -> add(framed, new CompletableFuture<>());
        answerProbe();
        assertThat(framed).hasSize(3 * MAX_UNCONFIRMED);
        assertThat(unary).hasSize(MAX_UNCONFIRMED);
    }

    @Test
    void aRequestThatEndsWhileItWaitsIsNeverSent() {
        var waiting = waiting(2);
        deadlines.get(0).run();
        waiting.get(1).cancel(false);
        answerProbe();
        assertFailed(waiting.get(0), CallException.Kind.DEADLINE, false);
        assertThat(unary).hasSize(MAX_UNCONFIRMED);
        assertThat(unsent).isEqualTo(2);
    }

    @Test
    void aRequestThatHasLeftKeepsItsDeadlineAndCanBeCancelled() {
        var waiting = waiting(2);
        answerProbe();
        deadlines.get(0).run();
        waiting.get(1).cancel(false);
        assertFailed(waiting.get(0), CallException.Kind.DEADLINE, true);
        assertThat(unary.subList(MAX_UNCONFIRMED, MAX_UNCONFIRMED + 2)).allMatch(CompletableFuture::isCancelled);
        assertThat(unsent).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void allLearnAtOnceThatNoConnectionCanBeMade(boolean fromTheProbe) {
        var waiting = waiting(2 * MAX_UNCONFIRMED);
        fail((fromTheProbe ? probes : unary).get(0), CallException.Kind.UNREACHABLE, false);
        waiting.forEach(call -> assertFailed(call, CallException.Kind.UNREACHABLE, false));
        assertThat(unary).hasSize(MAX_UNCONFIRMED);
        assertThat(unsent).isEqualTo(waiting.size());
    }

    @Test
    void anotherAddressOrConnectionHasItsOwnWindow() {
        waiting(1);
        var elsewhere = call("other:1");
        windows.forget(NODE);
        var later = call(NODE);
        assertThat(unary).endsWith(elsewhere, later);
    }

    @Test
    void theSendingThreadRunsNoCallbackOfAReply() {
        var waiting = waiting(2);
        frames = () -> CompletableFuture.completedFuture(REPLY);
        answerProbe();
        assertThat(waiting).noneMatch(CompletableFuture::isDone);

        replies.remove().run();
        deadlines.forEach(Runnable::run);
        assertThat(waiting.get(0)).isCompletedWithValue(REPLY);
        assertFailed(waiting.get(1), CallException.Kind.DEADLINE, true);
    }

    @Test
    void aFailedConnectionFailsNoLaterRequest() {
        waiting(1);
        fail(unary.get(0), CallException.Kind.UNREACHABLE, false);
        var later = Stream.generate(() -> call(NODE)).limit(2 * MAX_UNCONFIRMED).toList();
        fail(unary.get(1), CallException.Kind.UNREACHABLE, false);
        assertThat(later).noneMatch(CompletableFuture::isDone);
    }

    @Test
    void aRequestThatExpiresDuringAnotherOnesCallbackIsKnownToBeUnsent() {
        var waiting = waiting(2);
        var unused =
                waiting.get(0).whenComplete((reply, failure) -> deadlines.get(1).run());
        fail(unary.get(0), CallException.Kind.UNREACHABLE, false);
        assertFailed(waiting.get(1), CallException.Kind.DEADLINE, false);
        assertThat(unsent).isEqualTo(2);
    }

    @Test
    void callsThatAreGivenUpOneByOneFillTheWindowToo() {
        for (int i = 0; i < 2 * MAX_UNCONFIRMED; i++) {
            call(NODE).cancel(false);
        }
        assertThat(unary).hasSize(MAX_UNCONFIRMED);
        assertThat(probes).hasSize(1);
    }

    @Test
    void eachCallToAMalformedAddressThrows() {
        for (int i = 0; i <= MAX_UNCONFIRMED; i++) {
            assertThatIllegalArgumentException().isThrownBy(() -> call("no port"));
        }
    }

    @Test
    @Timeout(60)
    void aFutureDoesNotKeepItsRequest() {
        var waiting = waiting(2);
        waiting.get(0).cancel(false);
        answerProbe();
        while (!requests.stream().allMatch(request -> request.refersTo(null))) {
            assertThat(Thread.interrupted()).as("a request is kept").isFalse();
            System.gc();
        }
        assertThat(waiting.get(1)).isNotDone();
    }
}
