package dev.coracle.node.internal.apply;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which state machine call is in progress, so that the node's event loop can detect and describe a call that
 * hangs. The applying thread publishes this with {@code lazySet}, which avoids the cost of a full memory fence.
 */
public final class StateMachineCallMonitor {
    /** The kinds of calls into the application's state machine. */
    enum Step {
        BEGIN("opening the empty state at entry "),
        APPLY("applying entry "),
        READ("running a query at entry "),
        PIN("capturing a snapshot at entry "),
        RESUME("opening the kept state at entry "),
        VERIFY("verifying the snapshot at entry "),
        RESTORE("restoring the snapshot at entry ");

        private final String text;

        Step(String text) {
            this.text = text;
        }
    }

    /**
     * The number of state machine calls started so far. Writing this counter also publishes the non-volatile fields
     * {@code step} and {@code index}, which describe the latest call, so those fields must be written first.
     */
    private final AtomicLong steps = new AtomicLong();

    /** The last applied index. Unlike the event loop's copy, it also advances within a batch. */
    private final AtomicLong appliedIndex = new AtomicLong();

    /** The number of reads from the snapshots that have been restored. */
    private final AtomicLong restoreReads = new AtomicLong();

    private Step step = Step.APPLY;
    private long index;

    /** The thread that is currently calling the state machine, or null. */
    private final AtomicReference<@Nullable Thread> thread = new AtomicReference<>();

    private final Supplier<@Nullable String> unloggedWork;

    StateMachineCallMonitor(Supplier<@Nullable String> unloggedWork) {
        this.unloggedWork = unloggedWork;
    }

    void enter() {
        thread.lazySet(Thread.currentThread());
    }

    void begin(Step newStep, long newIndex) {
        step = newStep;
        index = newIndex;
        steps.lazySet(steps.getPlain() + 1);
    }

    /** Moves on to the next part of the same task. */
    void continueWith(Step newStep) {
        step = newStep;
        onRestoreRead();
    }

    /** Returns a view of a snapshot's data that counts each read as progress. */
    InputStream watch(InputStream data) {
        return new FilterInputStream(data) {
            @Override
            public int read() throws IOException {
                return counted(in.read());
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                return counted(in.read(target, offset, length));
            }

            private int counted(int result) {
                if (result >= 0) {
                    onRestoreRead();
                }
                return result;
            }
        };
    }

    private void onRestoreRead() {
        restoreReads.lazySet(restoreReads.getPlain() + 1);
    }

    public long restoreReads() {
        return restoreReads.get();
    }

    /** Tells whether the snapshot store is verifying a snapshot, which the state machine will then restore. */
    public boolean isVerifying() {
        return isInCall() && step == Step.VERIFY;
    }

    void appliedTo(long newIndex) {
        appliedIndex.lazySet(newIndex);
    }

    public long appliedIndex() {
        return appliedIndex.get();
    }

    void leave() {
        thread.lazySet(null);
    }

    /** Checks whether a thread is currently executing a call into the state machine. */
    public boolean isInCall() {
        return thread.get() != null;
    }

    public long steps() {
        return steps.get();
    }

    /** Describes the state machine call in progress and its log index, for a warning. */
    public String describe() {
        String unlogged = unloggedWork.get();
        if (unlogged != null) {
            return unlogged;
        }
        return (thread.get() == null ? "waiting for its thread after entry " : step.text) + index;
    }

    /**
     * Returns the stack trace of the thread that runs the state machine, with one frame on each line, or an empty
     * string if that thread is idle.
     */
    public String stack() {
        Thread running = thread.get();
        StringBuilder text = new StringBuilder();
        if (running != null) {
            for (StackTraceElement frame : running.getStackTrace()) {
                text.append("\n\tat ").append(frame);
            }
        }
        return text.toString();
    }
}
