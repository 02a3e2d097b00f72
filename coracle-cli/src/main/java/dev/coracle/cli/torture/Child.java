package dev.coracle.cli.torture;

import dev.coracle.cli.torture.Shell.ShellException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A process that takes orders on its standard input and reports on its standard output, a line each. It ends when its input
 * does, so also when this process is killed.
 */
final class Child {
    private final String name;
    private final List<String> command;
    private final Path log;
    private final Consumer<String> onReport;
    /** Also read by the shutdown hook. Null while it is not meant to run. */
    private volatile @Nullable Process process;

    private volatile CompletableFuture<?> reading = CompletableFuture.completedFuture(true);

    /** A process that is not started yet. Its log is in {@code folder}, and a thread of its own calls {@code onReport}. */
    Child(String name, List<String> command, Path folder, Consumer<String> onReport) {
        this.name = name;
        this.command = List.copyOf(command);
        this.log = folder.resolve(name + ".log");
        this.onReport = onReport;
    }

    String name() {
        return name;
    }

    /** Starts it, for the first time or again. */
    void start() throws IOException {
        Process started = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        process = started;
        reading = CompletableFuture.runAsync(() -> read(started), task -> new Thread(task, name).start());
    }

    private void read(Process started) {
        try (BufferedReader reports = started.inputReader()) {
            reports.lines().forEach(onReport);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Throws if it has ended without being killed. */
    void requireAlive() throws IOException {
        Process current = process;
        if (current != null && !current.isAlive()) {
            throw new IOException(name + " has ended by itself with status " + current.exitValue() + "; see " + log);
        }
    }

    void tell(String order) throws IOException {
        requireAlive();
        Writer input = running().outputWriter();
        input.write(order + "\n");
        input.flush();
    }

    /** Makes it stand still. */
    void pause() throws ShellException, InterruptedException {
        Shell.signal("STOP", running().pid());
    }

    /** Lets it go on. */
    void resume() throws ShellException, InterruptedException {
        Shell.signal("CONT", running().pid());
    }

    private Process running() {
        return Objects.requireNonNull(process, name);
    }

    /** Sends SIGKILL. */
    void kill() {
        Process current = process;
        process = null;
        if (current != null) {
            // Process.destroyForcibly would close the pipe, with the last reports in it.
            current.toHandle().destroyForcibly();
            current.onExit().join();
        }
    }

    /** Waits until all that a killed process has reported is passed on. */
    void awaitReports() {
        reading.join();
    }
}
