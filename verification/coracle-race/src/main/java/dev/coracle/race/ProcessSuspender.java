package dev.coracle.race;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Suspends processes, so that their idle threads and JIT compilers do not run while another system is measured.
 *
 * <p>A helper shell suspends the processes, and resumes them when its standard input is closed. The input also closes
 * if the benchmark is killed, so the processes never stay suspended forever.
 */
public final class ProcessSuspender {
    private static final String SCRIPT =
            "trap '' INT HUP PIPE; kill -s STOP \"$@\"; echo; read line; kill -s CONT \"$@\"";

    private final Process shell;

    /** Suspends the processes with SIGSTOP. */
    public ProcessSuspender(List<Process> processes) throws IOException {
        List<String> command = new ArrayList<>(List.of("sh", "-c", SCRIPT, "race-pause"));
        processes.stream().filter(Process::isAlive).forEach(process -> command.add(String.valueOf(process.pid())));
        shell = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        if (shell.getInputStream().read() < 0) {
            throw new IOException("The shell that stops the processes of a contestant has ended");
        }
    }

    /** Resumes the processes. */
    public void end() throws IOException {
        shell.getOutputStream().close();
        shell.onExit().join();
    }
}
