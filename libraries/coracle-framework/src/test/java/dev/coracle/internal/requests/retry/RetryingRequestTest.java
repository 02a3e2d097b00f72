package dev.coracle.internal.requests.retry;

import static dev.coracle.RaftException.Certainty.NOT_DONE;
import static dev.coracle.RaftException.Certainty.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.coracle.ClientSession;
import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.Consistency;
import dev.coracle.Internals;
import dev.coracle.Member;
import dev.coracle.RaftException;
import dev.coracle.SessionId;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.future.CallbackDispatcher;
import dev.coracle.internal.foundation.future.RequestPromise;
import dev.coracle.internal.foundation.settings.CommandAppendPreconditions;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.command.CommandSender;
import dev.coracle.internal.requests.command.ProposeTask;
import dev.coracle.internal.requests.command.SessionSequenceWindow;
import dev.coracle.internal.requests.version.CommandVersionGate;
import dev.coracle.internal.state.machine.ClientSessionTable;
import dev.coracle.internal.state.machine.CoracleLogFormat;
import dev.coracle.node.Failure;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The certainty with which a session's command ends, for scripted answers in simulated time. */
class RetryingRequestTest {
    private static final SessionId SESSION = new SessionId(1, 1);
    private static final byte[] RESULT = LeaderTaskCodec.result(new ProposeTask<>(new byte[1], Codec.int64()), 7L, "");

    private final Script script = new Script();
    private final CommandSender<String, Long> requests = new CommandSender<>(
            new CommandSender.Options<>(
                    Codec.utf8(),
                    Codec.int64(),
                    RetryingRequestTest::check,
                    command -> CommandAppendPreconditions.USUAL,
                    CoracleLogFormat.INSTANCE,
                    () -> 1L,
                    100,
                    name -> name),
            new PendingRequestTracker(script, 1_000, Duration.ofSeconds(1)),
            CommandVersionGate.ofClient(script, () -> 1));

    private static void check(String command) {
        if (command.equals("expired")) {
            throw new CommandRefusedException("too late");
        }
    }

    /** Answers each try from a list, whose last answer is repeated. Throws if the list is empty. */
    private static final class Script extends LeaderRequestRouter implements RequestEntryPoint {
        private final Queue<byte[]> answers = new ArrayDeque<>();
        private final List<Long> tryNanos = new ArrayList<>();
        private long firstTryNanos = Long.MAX_VALUE;
        private long nowNanos;
        private RetryingRequest<?> interrupted;

        Script() {
            super(new RequestRetryQueue());
        }

        void answer(byte[]... next) {
            answers.clear();
            answers.addAll(Arrays.asList(next));
        }

        @Override
        public <T> void send(RetryingRequest<T> attempt, long leftNanos) {
            tryNanos.add(leftNanos);
            if (answers.isEmpty()) {
                interrupted = attempt;
                throw new OutOfMemoryError("while sending");
            }
            attempt.onReply(answers.size() > 1 ? answers.remove() : answers.element(), 1);
        }

        @Override
        public void schedule(Runnable task, long delayNanos) {
            if (!parked().list().isEmpty()) {
                nowNanos += delayNanos;
                task.run();
            }
        }

        @Override
        public long nanoTime() {
            return nowNanos;
        }

        @Override
        public long firstTryNanos() {
            return firstTryNanos;
        }

        @Override
        public boolean hasStopped() {
            return false;
        }

        @Override
        public Failure notRunning() {
            return RetryingRequestTest.failure(Failure.Kind.STOPPED);
        }

        @Override
        public boolean knowsLeader(long expected) {
            return false;
        }

        @Override
        public LeaderRequestRouter route() {
            return this;
        }

        @Override
        public <T> RequestPromise<T> newPromise() {
            return new CallbackDispatcher(World.real().threads(), null).newPromise();
        }

        @Override
        public Member leader(long told) {
            return null;
        }

        @Override
        public Throwable failure() {
            return null;
        }
    }

    private static Failure failure(Failure.Kind kind) {
        return new Failure(kind, 1, kind.name());
    }

    private static RaftException.Certainty certainty(CompletableFuture<?> future) {
        assertThat(future).isCompletedExceptionally();
        return RaftException.of(catchThrowable(future::join)).certainty();
    }

    private ClientSession<String, Long> opened() {
        return Internals.session(requests, SessionSequenceWindow.opened(SESSION));
    }

    @Test
    void noFailureOfALaterTryRemovesTheDoubt() {
        for (Failure.Kind kind : Failure.Kind.values()) {
            // Only a response that proves the command's execution ends the doubt.
            boolean isDone = kind == Failure.Kind.RESULT_GONE;
            RaftException.Certainty expected = isDone ? RaftException.Certainty.DONE : UNKNOWN;
            script.answer(LeaderTaskCodec.failure(failure(kind)));
            assertThat(certainty(opened().propose("x")).name())
                    .isEqualTo(isDone ? "DONE" : kind.certainty().name());
            assertThat(certainty(Internals.session(requests, SessionSequenceWindow.resumed(SESSION, 1))
                            .propose("x")))
                    .as("resumed, %s", kind)
                    .isEqualTo(expected);
            script.answer(
                    LeaderTaskCodec.failure(failure(Failure.Kind.TIMED_OUT)), LeaderTaskCodec.failure(failure(kind)));
            assertThat(certainty(opened().propose("x"))).as("%s", kind).isEqualTo(expected);
        }
    }

    @Test
    void aPassingRefusalDoesNotEndACommandThatMayHaveBeenApplied() {
        byte[] refusal = LeaderTaskCodec.failure(failure(Failure.Kind.COMMAND_REFUSED));
        script.answer(LeaderTaskCodec.failure(failure(Failure.Kind.TIMED_OUT)), refusal, refusal, RESULT);
        assertThat(opened().propose("x")).isCompletedWithValue(7L);

        script.answer(refusal, RESULT);
        assertThat(certainty(opened().propose("x"))).isEqualTo(NOT_DONE);
    }

    @Test
    void triesGrowLongerOnlyAtOneLeader() {
        byte[] first = LeaderTaskCodec.failure(new Failure(Failure.Kind.TIMED_OUT, 1, "silent"));
        byte[] second = LeaderTaskCodec.failure(new Failure(Failure.Kind.TIMED_OUT, 2, "silent"));
        script.firstTryNanos = 1000;
        script.answer(first, first, first, second, RESULT);
        assertThat(opened().propose("x")).isDone();
        assertThat(script.tryNanos).containsExactly(1000L, 2000L, 4000L, 8000L, 2000L);
    }

    @Test
    void aRefusalByTheLogRemovesTheDoubt() {
        script.answer(
                LeaderTaskCodec.failure(failure(Failure.Kind.TIMED_OUT)),
                LeaderTaskCodec.refusalByLog(failure(Failure.Kind.COMMAND_REFUSED)));
        assertThat(certainty(Internals.session(requests, SessionSequenceWindow.resumed(SESSION, 1))
                        .propose("x")))
                .isEqualTo(NOT_DONE);
    }

    @Test
    void aQueryLeavesNoDoubt() {
        script.answer(
                LeaderTaskCodec.failure(failure(Failure.Kind.TIMED_OUT)),
                LeaderTaskCodec.failure(failure(Failure.Kind.COMMAND_REFUSED)));
        assertThat(certainty(requests.query("x", Consistency.LINEARIZABLE, requests.timeout(), false)))
                .isEqualTo(NOT_DONE);
    }

    @Test
    void aCommandWithoutASessionIsNotRepeatedAfterAnUnknownOutcome() {
        script.answer(LeaderTaskCodec.failure(failure(Failure.Kind.TIMED_OUT)), RESULT);
        assertThat(certainty(requests.propose("x", requests.timeout()))).isEqualTo(UNKNOWN);
    }

    @Test
    void aResumedSessionDoubtsItsOwnCheckForOneWindow() {
        ClientSession<String, Long> session = Internals.session(requests, SessionSequenceWindow.resumed(SESSION, 5));
        script.answer(RESULT);
        for (int i = 0; i < ClientSessionTable.WINDOW; i++) {
            assertThat(certainty(session.propose("expired"))).isEqualTo(UNKNOWN);
            assertThat(session.propose("x")).isCompletedWithValue(7L);
        }
        assertThat(certainty(session.propose("expired"))).isEqualTo(NOT_DONE);
    }

    @Test
    void aLateResultIsNotBlamedOnTheCodec() {
        List<Object> replies = new ArrayList<>();
        RetryingRequest<Long> attempt = new RetryingRequest<>(
                script,
                new ProposeTask<>(new byte[1], Codec.int64()),
                1_000,
                ReplyCallbackFactory.of(replies::add, failure -> replies.add(failure.text())));
        RetryAndDeadlineScheduler closed =
                new RetryAndDeadlineScheduler(World.real().threads().worker("timer"));
        closed.close();
        ResultDecoder.in(new SerializationWorkQueue(Runnable::run, closed), () -> 1_001)
                .decode(attempt, RESULT, 1);

        assertThat(replies).containsExactly("the result has arrived, but was not decoded in time");
    }

    @Test
    void anErrorWhileSendingEndsTheRequestOnce() {
        List<Object> replies = new ArrayList<>();
        RetryingRequest<Long> attempt = new RetryingRequest<>(
                script,
                new ProposeTask<>(new byte[1], Codec.int64()),
                1_000_000_000,
                ReplyCallbackFactory.of(replies::add, failure -> replies.add(failure.certainty())));

        assertThat(catchThrowable(attempt::begin)).isInstanceOf(OutOfMemoryError.class);
        script.interrupted.onReply(RESULT, 1);
        script.interrupted.failed(failure(Failure.Kind.NOT_LEADER));

        assertThat(replies).containsExactly(Failure.Certainty.UNKNOWN);
        assertThat(script.tryNanos).hasSize(1);
    }
}
