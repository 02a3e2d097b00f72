package dev.coracle.node.internal.pool;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;

/** Tells whether another thread needs a processor at this moment. */
final class ThreadActivity {
    /** False once the module {@code java.management} has turned out to be missing or unusable. */
    private static volatile boolean managed = true;

    private ThreadActivity() {}

    /**
     * Whether a thread sleeps, waits for a lock or a monitor, or is in native code such as a read from a socket. A thread that
     * is merely waiting for a processor does not count, although it uses no processor time either.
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
        // This is only the fallback, because a stack trace may pause all threads.
        StackTraceElement[] stack = thread.getStackTrace();
        return stack.length > 0 && stack[0].isNativeMethod();
    }
}
