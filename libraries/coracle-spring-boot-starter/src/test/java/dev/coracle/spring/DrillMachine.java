package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** A machine that runs {@link DrillApplication}, and its platform, which probes and restarts the process. */
final class DrillMachine {
    /** The start of the response to a request that the application has failed. */
    static final String FAILED = "failed ";

    /** The start of the response to a request that the application did not accept or finish. */
    static final String UNREACHABLE = FAILED + "UNREACHABLE ";

    private static final HttpClient HTTP = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY)
            .build();

    final Path folder;
    final int raftPort;
    final String address;
    final int webPort = Ports.free();

    /** How often the platform has restarted the process because it had failed. */
    final AtomicInteger restarts = new AtomicInteger();

    /** Whether the last readiness probe has succeeded, so that the machine gets requests. */
    volatile boolean ready;

    /** Counts the starts and stops of the process, and is therefore odd while it should run. */
    volatile int epoch;

    volatile boolean cutOff;

    private volatile Process process;
    private Supplier<List<String>> command;

    /** Whether the startup probe has succeeded, after which the liveness probe counts. */
    private boolean started;

    DrillMachine(Path folder, int raftPort, int advertisedPort) {
        this.folder = folder;
        this.raftPort = raftPort;
        address = "127.0.0.1:" + advertisedPort;
    }

    synchronized void start(Supplier<List<String>> newCommand) {
        command = newCommand;
        started = false;
        try {
            process = new ProcessBuilder(command.get())
                    .directory(folder.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(
                            folder.resolve("log").toFile()))
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        epoch++;
    }

    /** Sends SIGTERM. Requests keep arriving until the web server stops. */
    synchronized void stop() {
        epoch += epoch % 2;
        process.destroy();
        assertThat(process.onExit())
                .as("the exit of %s in the grace period", this)
                .succeedsWithin(80, TimeUnit.SECONDS);
        ready = false;
    }

    /** Ends the probes and the requests, and then runs a termination hook before it stops the process. */
    synchronized void stopAfter(Runnable hook) {
        epoch++;
        ready = false;
        hook.run();
        stop();
    }

    synchronized void kill() {
        epoch += epoch % 2;
        process.destroyForcibly().onExit().join();
    }

    synchronized void probe() {
        if (epoch % 2 == 0) {
            return;
        }
        String liveness = get("health/liveness");
        started |= liveness.equals("UP");
        if (process.isAlive() ? started && liveness.equals("DOWN") : process.exitValue() != 0) {
            restarts.incrementAndGet();
            stop();
            start(command);
        } else {
            ready = get("health/readiness").equals("UP");
        }
    }

    void awaitReady() {
        Await.until(this + " is ready", () -> ready || restarts.get() > 0);
        assertThat(restarts).as("restarts of %s", this).hasValue(0);
    }

    long pid() {
        return process.pid();
    }

    String get(String path) {
        try {
            URI uri = URI.create("http://127.0.0.1:" + webPort + "/" + path);
            return HTTP.send(
                            HttpRequest.newBuilder(uri).timeout(Await.TIMEOUT).build(),
                            HttpResponse.BodyHandlers.ofString())
                    .body();
        } catch (IOException e) {
            return UNREACHABLE + e;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return UNREACHABLE + e;
        }
    }

    @Override
    public String toString() {
        return folder.getFileName().toString();
    }
}
