package dev.coracle.internal.requests.retry;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.Failure;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RequestDeadlineWatchdogTest {
    private final ManualRouter router = new ManualRouter();
    private final Watched request = new Watched();

    private static final class Watched implements RequestDeadlineWatchdog.Request {
        boolean failed;

        @Override
        public long deadlineNanos() {
            return TimeUnit.MILLISECONDS.toNanos(50);
        }

        @Override
        public void overran() {
            failed = true;
        }
    }

    private static final class ManualRouter extends LeaderRequestRouter {
        private final Queue<Runnable> tasks = new ArrayDeque<>();
        private long nowNanos;

        ManualRouter() {
            super(new RequestRetryQueue());
        }

        void checkAt(long millis) {
            nowNanos = TimeUnit.MILLISECONDS.toNanos(millis);
            tasks.remove().run();
        }

        @Override
        public long nanoTime() {
            return nowNanos;
        }

        @Override
        public void schedule(Runnable task, long delayNanos) {
            tasks.add(task);
        }

        @Override
        public boolean hasStopped() {
            return false;
        }

        @Override
        public long firstTryNanos() {
            throw new UnsupportedOperationException();
        }

        @Override
        public Failure notRunning() {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean knowsLeader(long expected) {
            throw new UnsupportedOperationException();
        }

        @Override
        public <T> void send(RetryingRequest<T> attempt, long leftNanos) {
            throw new UnsupportedOperationException();
        }
    }

    @Test
    void failsARequestThatMissesItsDeadline() {
        router.overruns().enter(request);

        router.checkAt(100);

        assertThat(request.failed).isTrue();
        assertThat(router.overruns().exit(request)).isFalse();
    }

    @Test
    void sparesARequestThatReturnsRightAfterAPauseOfTheProcess() {
        router.overruns().enter(request);

        router.checkAt(2000);

        assertThat(request.failed).isFalse();
        assertThat(router.overruns().exit(request)).isTrue();
    }

    @Test
    void failsARequestThatHangsEvenIfEveryCheckIsLate() {
        router.overruns().enter(request);

        router.checkAt(2000);
        router.checkAt(4000);

        assertThat(request.failed).isTrue();
    }
}
