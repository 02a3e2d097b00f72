package dev.coracle.node.internal.apply;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** What the applier is doing. The applier writes it with ordered stores, which cost no fence; the loop reads it. */
public final class ApplierActivity {
    /** The calls of application code. */
    enum Step {
        BEGIN("opening the empty state at entry "),
        APPLY("applying entry "),
        READ("running a query at entry "),
        PIN("pinning a snapshot at entry "),
        RESTORE("restoring the snapshot at entry ");

        private final String text;

        Step(String text) {
            this.text = text;
        }
    }

    /** How many steps have begun. Writing it publishes the two fields below, which stand still while a step hangs. */
    private final AtomicLong steps = new AtomicLong();

    private Step step = Step.APPLY;
    private long index;

    /** The thread that is in the applier's turn, or null. */
    private final AtomicReference<@Nullable Thread> thread = new AtomicReference<>();

    void enter() {
        thread.lazySet(Thread.currentThread());
    }

    void begin(Step newStep, long newIndex) {
        step = newStep;
        index = newIndex;
        steps.lazySet(steps.getPlain() + 1);
    }

    void leave() {
        thread.lazySet(null);
    }

    public long steps() {
        return steps.get();
    }

    /** The current step with its entry. */
    public String describe() {
        return (thread.get() == null ? "waiting for its thread after entry " : step.text) + index;
    }

    /** The stack of the current step, each frame on a new line. */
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
