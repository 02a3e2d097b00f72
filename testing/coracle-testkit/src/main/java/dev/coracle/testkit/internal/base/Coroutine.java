package dev.coracle.testkit.internal.base;

import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Runs blocking code, such as the start of a member, inside the single-threaded simulation. The code gets a real
 * thread, but that thread and the simulation take turns: the simulation waits until the code pauses or ends, and the
 * code waits until the simulation resumes it.
 */
public final class Coroutine {
    /**
     * Thrown from {@link #pause} to unwind a coroutine's stack when its simulated process has ended. Code that runs in
     * a coroutine must not catch it.
     */
    public static final class EndedError extends Error {
        private static final long serialVersionUID = 1L;

        public EndedError() {
            super("the simulated process has ended", null, false, false);
        }
    }

    private static final ThreadLocal<@Nullable Coroutine> CURRENT = new ThreadLocal<>();

    private final Semaphore codeMayRun = new Semaphore(0);
    private final Semaphore simulationMayRun = new Semaphore(0);
    private boolean ended;
    private boolean killed;
    private boolean interrupted;
    private @Nullable Throwable thrown;

    /**
     * Starts running {@code code} on a new thread, and returns when {@code code} first pauses or ends.
     *
     * @param process the executor that resumes this coroutine after an interrupt
     */
    public Coroutine(Runnable code, Executor process) {
        Thread thread = new Thread("simulated-thread") {
            @Override
            public void run() {
                runToEnd(code);
            }

            // Record an interrupt from another thread, and deliver it when the coroutine resumes. Interrupting the
            // waiting thread directly would change its interrupt flag at an unpredictable time, and make the simulation
            // nondeterministic.
            @Override
            public void interrupt() {
                if (equals(currentThread())) {
                    super.interrupt();
                } else {
                    interrupted = true;
                    process.execute(Coroutine.this::resume);
                }
            }
        };
        thread.setDaemon(true);
        thread.start();
        resume();
    }

    private void runToEnd(Runnable code) {
        codeMayRun.acquireUninterruptibly();
        CURRENT.set(this);
        try {
            code.run();
        } catch (EndedError e) {
            // Not a failure: the simulated process was killed, and EndedError has unwound this coroutine's stack.
        } catch (Throwable e) {
            thrown = e;
        } finally {
            ended = true;
            simulationMayRun.release();
        }
    }

    /** Returns the coroutine that runs on the calling thread, or null on the simulation's own thread. */
    public static @Nullable Coroutine current() {
        return CURRENT.get();
    }

    /** Lets this coroutine run, and blocks until it pauses again or ends. Called by the simulation. */
    public void resume() {
        if (ended) {
            return;
        }
        codeMayRun.release();
        simulationMayRun.acquireUninterruptibly();
        if (thrown != null) {
            Throwable cause = thrown;
            thrown = null;
            throw new AssertionError("a simulated thread broke: " + cause, cause);
        }
    }

    /**
     * Ends this coroutine: its pending call of {@code pause} throws an {@link EndedError}. Called by the simulation.
     */
    public void kill() {
        killed = true;
        resume();
    }

    /** Hands control back to the simulation, and blocks until {@link #resume}. Called by the coroutine's own code. */
    public void pause() {
        if (!killed) {
            simulationMayRun.release();
            codeMayRun.acquireUninterruptibly();
        }
        if (killed) {
            throw new EndedError();
        }
        if (interrupted) {
            interrupted = false;
            Thread.currentThread().interrupt();
        }
    }
}
