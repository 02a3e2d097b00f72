package dev.coracle.testkit.internal.base;

import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Code that waits in the middle, as the start of a member does. It has a thread of its own, but one of the two runs at a
 * time: the simulation stands still until the code waits or ends, and the code until the simulation lets it go on.
 */
public final class Coroutine {
    /** Thrown where the code waits, when its process has ended. Nothing may catch it. */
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
     * Runs code until it waits or ends.
     *
     * @param process runs what lets the code go on after an interrupt
     */
    public Coroutine(Runnable code, Executor process) {
        Thread thread = new Thread("simulated-thread") {
            @Override
            public void run() {
                runToEnd(code);
            }

            // The real flag of a waiting thread would be set and cleared at moments that no seed decides.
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
            // As a process that was killed.
        } catch (Throwable e) {
            thrown = e;
        } finally {
            ended = true;
            simulationMayRun.release();
        }
    }

    /** The one that runs on this thread; null if that is the simulation's own. */
    public static @Nullable Coroutine current() {
        return CURRENT.get();
    }

    /** Lets the code go on until it waits again or ends. Called by the simulation. */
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

    /** Ends the code where it waits. Called by the simulation. */
    public void kill() {
        killed = true;
        resume();
    }

    /** Waits. Called by the code. */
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
