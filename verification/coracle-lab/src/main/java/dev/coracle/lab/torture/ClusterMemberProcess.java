package dev.coracle.lab.torture;

import dev.coracle.examples.demo.MemstoreHttpClient;
import dev.coracle.examples.demo.MemstoreProcess;
import dev.coracle.lab.torture.ExternalCommandRunner.ShellException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A cluster member in the torture test: a process that can be killed and restarted, with its own file system. Not
 * thread-safe, except where a method says otherwise.
 */
final class ClusterMemberProcess {
    /** The expected state of a member's process. */
    enum State {
        /** The process must keep running. An exit fails the test. */
        RUNNING,
        /** The process may exit at any time. */
        MAY_END,
        /** The process is not running. */
        DOWN
    }

    private final int index;
    private final MemberDiskVolume volume;
    private final Path folder;
    private final boolean lying;
    private final AtomicInteger lives = new AtomicInteger();
    private List<String> options;
    /** The member's process. The object is replaced only when the member switches to a different program. */
    private volatile MemstoreProcess process;

    private volatile State state = State.DOWN;
    private boolean answers;
    private @Nullable StraceFaultInjector liar;

    /**
     * Creates a member without starting it.
     *
     * @param options the command-line options for every start of the process
     * @param folder the directory for the traces of the process's system calls
     * @param lying whether the process's syncs should report success without writing anything to disk. A restarted
     *     process gets this fault automatically. The first process gets it only when {@link #lie} is called
     */
    ClusterMemberProcess(
            int index,
            MemstoreProcess process,
            MemberDiskVolume volume,
            List<String> options,
            Path folder,
            boolean lying) {
        this.index = index;
        this.process = process;
        this.volume = volume;
        this.options = options;
        this.folder = folder;
        this.lying = lying;
    }

    /** Returns this member's index in the list of members. Thread-safe. */
    int index() {
        return index;
    }

    /** Returns this member's display name. Thread-safe. */
    String name() {
        return "member " + (index + 1);
    }

    /** Returns this member's process. Any thread may use the returned object to send requests to the member. */
    MemstoreProcess process() {
        return process;
    }

    /** Returns this member's file system. */
    MemberDiskVolume volume() {
        return volume;
    }

    /**
     * Returns how often this member has been started. The count is incremented before the process launches.
     * Thread-safe.
     */
    int lives() {
        return lives.get();
    }

    /** Checks whether the process has exited unexpectedly. */
    boolean hasEndedByItself() {
        return state == State.RUNNING && !process.isAlive();
    }

    /**
     * Checks whether the process is expected to be running. If {@code hasAnswered} is true, it must also have responded
     * since its last start.
     */
    boolean isUp(boolean hasAnswered) {
        return state == State.RUNNING && (answers || !hasAnswered);
    }

    /** Polls a recently started process, and records whether it now responds to requests. */
    void look(MemstoreHttpClient web) throws InterruptedException {
        if (state == State.RUNNING && !answers) {
            answers = web.get(process, "/debug").isOk();
        }
    }

    /** Allows the process to exit without failing the test. */
    void mayEnd() {
        state = State.MAY_END;
    }

    /** Requires the running process to stay alive from now on. */
    void mustRun() {
        state = State.RUNNING;
    }

    /** Starts or restarts the member's process. */
    void start() throws IOException, ShellException, InterruptedException {
        boolean again = lives.getAndIncrement() > 0;
        process.start(options);
        answers = false;
        state = State.RUNNING;
        if (lying && again) {
            lie();
        }
    }

    /** Injects a fault that makes the process's fsync calls report success without flushing any data. */
    void lie() throws IOException, ShellException, InterruptedException {
        liar = StraceFaultInjector.attach(
                process.pid(), "retval=0", folder.resolve("lies-" + (index + 1) + "-" + lives));
    }

    /** Kills the process immediately, and waits for it to exit. */
    void kill() {
        state = State.DOWN;
        process.kill();
        process.awaitEnd();
        if (liar != null) {
            liar.detach();
            liar = null;
        }
    }

    /** Asks the process to shut down, and waits for it to exit. Kills the process if that takes too long. */
    void stop() {
        state = State.DOWN;
        process.stop();
        process.awaitEnd();
    }

    /** Sets the command-line options for later starts of the process. */
    void setOptions(List<String> otherOptions) {
        options = otherOptions;
    }

    /** Switches this member to another program from its next start on. The data and the addresses stay the same. */
    void replace(MemstoreProcess other, List<String> otherOptions) {
        options = otherOptions;
        other.listenAt(process.raftAddress(), process.url().substring("http://".length()));
        process = other;
    }

    /** Suspends the process with SIGSTOP. */
    void pause() throws ShellException, InterruptedException {
        ExternalCommandRunner.signal("STOP", process.pid());
    }

    /** Resumes the process with SIGCONT. */
    void resume() throws ShellException, InterruptedException {
        ExternalCommandRunner.signal("CONT", process.pid());
    }
}
