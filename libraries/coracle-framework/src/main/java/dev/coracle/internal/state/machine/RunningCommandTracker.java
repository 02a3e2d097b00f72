package dev.coracle.internal.state.machine;

import dev.coracle.CommandRefusedException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the command that the state machine's thread is running, in order to diagnose application errors such as
 * exceptions and blocking calls.
 */
public final class RunningCommandTracker {
    /**
     * A command that threw an exception and stopped the member.
     *
     * @param type the command's class, or null if the command could not be decoded
     */
    public record Failed(long index, @Nullable Class<?> type, Throwable thrown) {}

    /**
     * The thread that is running a command, or null. The field need not be volatile. A thread only checks whether it is
     * the one stored here, and a thread always sees its own writes.
     */
    private @Nullable Thread applying;

    private final AtomicLong lastIndex = new AtomicLong();
    private volatile @Nullable Failed failed;
    private volatile boolean deciding;

    /**
     * For each thread, the tracker of the group whose command the thread ran last. Null unless several groups share the
     * threads that apply commands.
     */
    private @Nullable ThreadLocal<RunningCommandTracker> lastUsed;

    /**
     * Registers a thread-local variable, in which this tracker stores itself whenever one of its group's commands
     * starts. When several groups share threads, the variable shows which group a thread is working for. Must be called
     * before the node starts.
     */
    public void noteIn(ThreadLocal<RunningCommandTracker> shared) {
        lastUsed = shared;
    }

    /**
     * Runs code on the state machine's thread, and tracks it as if it were a command. Like a command, the code is not
     * allowed to wait for Raft requests.
     */
    public <T> T asApply(Supplier<T> code) {
        begin(lastIndex());
        deciding = true;
        try {
            return code.get();
        } finally {
            deciding = false;
            end();
        }
    }

    /**
     * Returns whether the state machine's thread is running code through {@link #asApply}, which the leader uses for
     * requests that are not in the log.
     */
    boolean isDeciding() {
        return deciding;
    }

    void begin(long index) {
        if (lastUsed != null) {
            lastUsed.set(this);
        }
        applying = Thread.currentThread();
        lastIndex.lazySet(index);
    }

    void threw(@Nullable Object command, Throwable thrown) {
        if (!(thrown instanceof CommandRefusedException || thrown instanceof OutOfMemoryError)) {
            failed = new Failed(lastIndex(), command == null ? null : command.getClass(), thrown);
        }
    }

    void end() {
        applying = null;
    }

    /** Returns whether the calling thread is inside the application's {@code apply}. */
    public boolean isInsideApply() {
        return Thread.currentThread().equals(applying);
    }

    /** Returns the index of the last command that was passed to the application. */
    public long lastIndex() {
        return lastIndex.get();
    }

    public @Nullable Failed failed() {
        return failed;
    }
}
