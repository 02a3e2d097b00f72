package dev.coracle.entities.healthy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Member;
import dev.coracle.RaftHost;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.testsupport.Jvm;
import dev.coracle.testsupport.Ports;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link HealthyRun} with RocksDB, and with a JVM under G1 for each host. */
@Tag("long")
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "pauses need signals")
class HealthyProcessesTest implements HealthyRun.Machines {
    /** The main class of a host. Each line of its input switches the garbage on or off, and the end of the input closes the host. */
    public static final class Host {
        private static final int LIVE_PERCENT = 55;
        private static final int ENTRY_BYTES = 2_000;
        private static volatile boolean producesGarbage;

        /** The arguments are the directory, the host's number, the components of {@link Shop}, and the addresses of all hosts. */
        public static void main(String[] arguments) throws Exception {
            List<String> addresses = List.of(arguments).subList(4, arguments.length);
            RaftHost host = new Shop(Integer.parseInt(arguments[2]), Integer.parseInt(arguments[3]))
                    .builder(Shop.WALLETS.groupType())
                    .members(voters(addresses))
                    .raftAddress(addresses.get(Integer.parseInt(arguments[1])))
                    .dataDirectory(Path.of(arguments[0]))
                    .segmentBytes(1 << 20)
                    .start();
            try (host) {
                BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
                for (String line = input.readLine(); line != null; line = input.readLine()) {
                    producesGarbage = Boolean.parseBoolean(line);
                    if (producesGarbage) {
                        new Thread(Host::churnCache).start();
                    }
                }
            } finally {
                producesGarbage = false;
            }
        }

        /** Fills the heap to {@link #LIVE_PERCENT} with a cache, and keeps replacing entries, which leaves garbage in the old generation. */
        private static void churnCache() {
            Runtime runtime = Runtime.getRuntime();
            runtime.gc();
            long cacheBytes = runtime.maxMemory() / 100 * LIVE_PERCENT - (runtime.totalMemory() - runtime.freeMemory());
            byte[][] cache = new byte[(int) (cacheBytes / ENTRY_BYTES)][ENTRY_BYTES];
            Random random = new Random(1);
            while (producesGarbage) {
                random.ints(50, 0, cache.length).forEach(i -> cache[i] = new byte[ENTRY_BYTES]);
                LockSupport.parkNanos(10_000_000);
            }
        }
    }

    @TempDir
    Path folder;

    private final List<String> addresses = Ports.addresses(HealthyRun.HOSTS);
    private final Process[] processes = new Process[HealthyRun.HOSTS];

    @Test
    void noSafeguardHarmsAHealthyCluster() {
        try (HealthyRun run = new HealthyRun(this, Long.getLong("coracle.seed", 1))) {
            run.run();
        }
    }

    @AfterEach
    void killAll() {
        Stream.of(processes)
                .filter(Objects::nonNull)
                .forEach(process -> process.destroyForcibly().onExit().join());
    }

    private static List<Member> voters(List<String> addresses) {
        return IntStream.range(0, addresses.size())
                .mapToObj(host -> Member.voter(host + 1, addresses.get(host)))
                .toList();
    }

    @Override
    public List<Member> members() {
        return voters(addresses);
    }

    @Override
    public World world() {
        return World.real();
    }

    @Override
    public void start(int host, Shop shop) {
        String directory = folder.resolve("host" + host).toString();
        List<String> command = Jvm.with("-XX:+UseG1GC", "-Xmx128m")
                .command(Host.class, directory, "" + host, "" + shop.version(), "" + shop.rotation());
        command.addAll(addresses);
        processes[host] = launch(command);
    }

    @Override
    public void stop(int host) {
        try {
            processes[host].getOutputStream().close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        assertThat(processes[host].onExit().join().exitValue()).isZero();
    }

    @Override
    public void kill(int host) {
        processes[host].destroyForcibly().onExit().join();
    }

    @Override
    public void pause(int host, Duration time) {
        long pid = processes[host].pid();
        launch(List.of("sh", "-c", "kill -STOP " + pid + "; sleep " + time.toSeconds() + "; kill -CONT " + pid));
    }

    @Override
    public void setGarbage(boolean produced) {
        try {
            for (Process process : processes) {
                process.outputWriter().append(produced + "\n").flush();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void letTimePass(Duration time) {
        LockSupport.parkNanos(time.toNanos());
    }

    @Override
    public Duration timerDuration() {
        return Duration.ofMillis(15);
    }

    private static Process launch(List<String> command) {
        try {
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            new Thread(() -> process.inputReader()
                            .lines()
                            .forEach(line -> System.out.println(process.pid() + ": " + line)))
                    .start();
            return process;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
