package dev.coracle.internal.state;

import dev.coracle.CommandRefusedException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Tracks the command that the applier is working on, to diagnose mistakes of the application. */
public final class CommandTracker {
    /**
     * A command that stopped the member.
     *
     * @param type null if the command could not be decoded
     */
    public record Failed(long index, @Nullable Class<?> type, Throwable thrown) {}

    /** Not volatile: a thread only compares it with itself, and sees its own writes. */
    private @Nullable Thread applying;

    private final AtomicLong lastIndex = new AtomicLong();
    private volatile @Nullable Failed failed;
    private volatile boolean deciding;

    /** Holds the tracker that each thread has used last; null unless several groups share their threads. */
    private @Nullable ThreadLocal<CommandTracker> lastUsed;

    /** Makes each applying thread note this tracker. Called before the node runs. */
    public void noteIn(ThreadLocal<CommandTracker> shared) {
        lastUsed = shared;
    }

    /** Runs code that occupies the applier as a command does, and so must not wait for requests either. */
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

    /** Whether the applier is inside {@link #asApply}. */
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

    /** Whether the calling thread is inside the application's {@code apply}. */
    public boolean isInsideApply() {
        return Thread.currentThread().equals(applying);
    }

    /** The index of the last command that reached the application. */
    public long lastIndex() {
        return lastIndex.get();
    }

    public @Nullable Failed failed() {
        return failed;
    }
}
