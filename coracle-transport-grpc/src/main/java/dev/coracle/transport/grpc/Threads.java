package dev.coracle.transport.grpc;

import dev.coracle.node.transport.DaemonThreads;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;

/** The threads of a transport: daemons with telling names that end when there is nothing to do. */
final class Threads {
    private Threads() {}

    /**
     * Event loops over the JDK's selectors. Netty 4.2 deprecates their class, but Netty 4.1, which many applications
     * bring along, lacks its successor: only this method names it.
     */
    @SuppressWarnings("deprecation")
    static EventLoopGroup eventLoops(String name, int threads) {
        return new NioEventLoopGroup(threads, DaemonThreads.named(name));
    }

    static ScheduledThreadPoolExecutor scheduler(String name) {
        ScheduledThreadPoolExecutor scheduler = new ScheduledThreadPoolExecutor(1, DaemonThreads.named(name));
        scheduler.setRemoveOnCancelPolicy(true);
        scheduler.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        scheduler.setContinueExistingPeriodicTasksAfterShutdownPolicy(false);
        scheduler.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
        return scheduler;
    }
}
