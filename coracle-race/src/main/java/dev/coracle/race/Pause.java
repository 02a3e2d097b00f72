package dev.coracle.race;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Processes that are stopped, so that neither their idle threads nor their compilers run in another contestant's turn.
 *
 * <p>A shell sends the signals, and continues the processes when its standard input ends. That also happens if the race is
 * killed: a process that stayed stopped would never notice it, and never end.
 */
public final class Pause {
    private static final String SCRIPT =
            "trap '' INT HUP PIPE; kill -s STOP \"$@\"; echo; read line; kill -s CONT \"$@\"";

    private final Process shell;

    /** Stops the processes. */
    public Pause(List<Process> processes) throws IOException {
        List<String> command = new ArrayList<>(List.of("sh", "-c", SCRIPT, "race-pause"));
        processes.stream().filter(Process::isAlive).forEach(process -> command.add(String.valueOf(process.pid())));
        shell = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        if (shell.getInputStream().read() < 0) {
            throw new IOException("The shell that stops the processes of a contestant has ended");
        }
    }

    /** Continues them. */
    public void end() throws IOException {
        shell.getOutputStream().close();
        shell.onExit().join();
    }
}
