package dev.coracle.race.entities;

import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.race.BenchmarkProcess;
import dev.coracle.race.BenchmarkProcessManager;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Sends HTTP requests with one process of {@code wrk} for each instance of a service. */
final class WrkLoadGenerator {
    /** Each process has its own seed, so that no idempotency key is sent twice. */
    private static final String SCRIPT = """
            local seed, path, accounts
            local sent = 0
            function init(args)
                seed, path, accounts = tonumber(args[1]), "/accounts/a%d/" .. args[2], tonumber(args[3])
                math.randomseed(seed)
                wrk.method, wrk.body, wrk.headers["Content-Type"] = "POST", "1", "application/json"
            end
            function request()
                sent = sent + 1
                wrk.headers["Idempotency-Key"] = string.format("%d.%d.%d", math.random(1e9), seed, sent)
                return wrk.format(nil, path:format(math.random(accounts)))
            end
            function done(total, latency)
                local e = total.errors
                print(string.format("race-answer: %d %d %d %d", total.requests - e.status - e.timeout, total.duration,
                    latency:percentile(99), e.status + e.timeout + e.connect + e.read + e.write))
            end
            """;

    private static final Duration GRACE = Duration.ofSeconds(30);

    /** One measurement. The rate counts successful requests, and the latency is that of the slowest instance. */
    record Sample(long succeeded, long failed, double rate, double p99Millis, double cpuMicrosPerRequest) {}

    private final BenchmarkProcessManager processes;
    private final String program;
    private final Path script;
    private int seed;
    private long totalFailed;

    WrkLoadGenerator(BenchmarkProcessManager processes, String program) throws IOException {
        this.processes = processes;
        this.program = program;
        script = Files.writeString(processes.newDirectory().resolve("load.lua"), SCRIPT);
    }

    Sample run(SpringService service, WebLoad load, Duration time)
            throws IOException, InterruptedException, BenchmarkFailedException {
        long cpuBefore = LinuxCounters.busyMicros();
        List<String> urls = service.urls().stream().limit(load.connections).toList();
        List<BenchmarkProcess> clients = new ArrayList<>();
        for (String url : urls) {
            clients.add(processes.start(List.of(
                    program,
                    "--threads=1",
                    "--connections=" + load.connections / urls.size(),
                    "--duration=" + time.toSeconds(),
                    "--timeout=10",
                    "--script=" + script,
                    url,
                    "--",
                    String.valueOf(++seed),
                    load.endpoint,
                    String.valueOf(load.accounts()))));
        }
        long succeeded = 0;
        long failed = 0;
        double rate = 0;
        double p99Millis = 0;
        for (BenchmarkProcess client : clients) {
            String summary = client.poll(time.plus(GRACE).toMillis());
            service.requireAlive();
            if (summary == null) {
                client.process().destroyForcibly();
                throw new BenchmarkFailedException("wrk " + client.failure());
            }
            long[] fields =
                    Stream.of(summary.split(" ")).mapToLong(Long::parseLong).toArray();
            succeeded += fields[0];
            rate += fields[0] * 1e6 / fields[1];
            p99Millis = Math.max(p99Millis, fields[2] / 1e3);
            failed += fields[3];
        }
        if (succeeded == 0 && failed > 0) {
            throw new BenchmarkFailedException("all " + failed + " requests of the load \"" + load.title + "\" failed");
        }
        totalFailed += failed;
        return new Sample(
                succeeded, failed, rate, p99Millis, (double) (LinuxCounters.busyMicros() - cpuBefore) / succeeded);
    }

    /** Returns the number of failed requests in all runs so far. */
    long totalFailed() {
        return totalFailed;
    }
}
