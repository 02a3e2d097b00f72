package dev.coracle.lab.torture;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs external programs. */
final class ExternalCommandRunner {
    private static final int SECONDS = 30;

    private ExternalCommandRunner() {}

    /** Signals that an external program failed or is not installed. The message names the program and the problem. */
    static final class ShellException extends Exception {
        private static final long serialVersionUID = 1L;

        ShellException(String message) {
            super(message);
        }
    }

    /** Sends the named signal, such as {@code STOP}, to a process. */
    static void signal(String signal, long pid) throws ShellException, InterruptedException {
        // Use the shell's built-in kill, because not every system has a kill executable.
        run("sh", "-c", "kill -" + signal + " " + pid);
    }

    /**
     * Runs a program for at most 30 seconds, and returns its output.
     *
     * @throws ShellException if the program cannot be started, times out, or exits with a nonzero status
     */
    static String run(String... command) throws ShellException, InterruptedException {
        return run(List.of(command));
    }

    /**
     * Runs a program for at most 30 seconds, and returns its output.
     *
     * @throws ShellException if the program cannot be started, times out, or exits with a nonzero status
     */
    static String run(List<String> command) throws ShellException, InterruptedException {
        Process process;
        try {
            process = new ProcessBuilder(command).redirectErrorStream(true).start();
            process.getOutputStream().close();
        } catch (IOException e) {
            throw new ShellException(e.getMessage() == null ? e.toString() : e.getMessage());
        }
        try {
            String output = new String(process.getInputStream().readAllBytes(), Charset.defaultCharset()).strip();
            if (!process.waitFor(SECONDS, TimeUnit.SECONDS)) {
                throw new ShellException(String.join(" ", command) + ": not done after " + SECONDS + " s");
            }
            if (process.exitValue() != 0) {
                throw new ShellException(String.join(" ", command) + ": "
                        + (output.isEmpty() ? "" : output.replace('\n', ' ') + ", ") + "status " + process.exitValue());
            }
            return output;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            process.destroyForcibly();
        }
    }
}
