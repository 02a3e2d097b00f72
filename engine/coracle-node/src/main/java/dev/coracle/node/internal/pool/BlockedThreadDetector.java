package dev.coracle.node.internal.pool;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;

/** Detects whether another thread is blocked or needs the CPU. */
final class BlockedThreadDetector {
    /** False once the module {@code java.management} has turned out to be missing or unusable. */
    private static volatile boolean managed = true;

    private BlockedThreadDetector() {}

    /**
     * Checks whether a thread is sleeping, waiting for a lock or monitor, or running native code such as a socket read.
     * A runnable thread that is only waiting for the CPU does not count.
     */
    static boolean isWaiting(Thread thread) {
        return thread.getState() != Thread.State.RUNNABLE || isInNativeCode(thread);
    }

    private static boolean isInNativeCode(Thread thread) {
        if (managed) {
            try {
                ThreadInfo info = ManagementFactory.getThreadMXBean().getThreadInfo(thread.getId());
                return info != null && info.isInNative();
            } catch (LinkageError | InternalError | RuntimeException e) {
                managed = false;
            }
        }
        // Fall back to a stack trace. This is the last resort, because taking one may pause all threads.
        StackTraceElement[] stack = thread.getStackTrace();
        return stack.length > 0 && stack[0].isNativeMethod();
    }
}
