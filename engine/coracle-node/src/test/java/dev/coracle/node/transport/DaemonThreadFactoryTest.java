package dev.coracle.node.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class DaemonThreadFactoryTest {
    @Test
    @Timeout(60)
    void aPoolThatCannotStartAThreadLosesNoTask() throws Exception {
        LimitedThreadFactory threads = new LimitedThreadFactory(0);
        ThreadPoolExecutor pool = DaemonThreadFactory.pool("limited", 4);
        pool.setThreadFactory(threads);
        try {
            assertThat(runnerOfTask(pool)).isSameAs(Thread.currentThread());
            threads.allow(1);
            Thread only = runnerOfTask(pool);
            assertThat(only).isNotSameAs(Thread.currentThread());
            assertThat(runnerOfTask(pool)).isSameAs(only);
        } finally {
            pool.shutdown();
        }
    }

    private static Thread runnerOfTask(ThreadPoolExecutor pool) throws Exception {
        return CompletableFuture.supplyAsync(Thread::currentThread, pool).get();
    }
}
