package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.ClusterClient;
import dev.coracle.HostClient;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.StoppedHost;
import dev.coracle.effects.Once;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Jvm;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Bean;

/** Runs processes with the properties of "Go to production", under load. Only the paths and durations differ from the page. */
@Tag("long")
class ProductionGuideLongTest {
    private static final Path ROOT = Path.of(System.getProperty("coracle.root")).toAbsolutePath();

    /** A file that {@code coracle tls init} has written. */
    private static final Path TLS_FILE =
            ROOT.resolve("libraries/coracle-framework/src/test/resources/tls/shared-new.pem");

    private static final int COUNTERS = 16;
    private static final String STARTED = "the application has started";

    record Counter(long value) {
        static final EntityType<Counter> TYPE = EntityType.of("counters", Counter.class, Request.class);

        sealed interface Request {}

        record Add(long amount) implements Request, Command<Counter, Long> {
            @Override
            public Long run(Entity<Counter> counter) {
                counter.set(new Counter((counter.exists() ? counter.state().value() : 0) + amount));
                return counter.state().value();
            }
        }
    }

    @ImportAutoConfiguration({
        RaftHostAutoConfiguration.class,
        EntitiesAutoConfiguration.class,
        UnusedSettingsAutoConfiguration.class
    })
    static class Application {
        @Bean
        EntityType<Counter> counters() {
            return Counter.TYPE;
        }

        /** Runs until it is killed, or until the test's JVM exits. */
        public static void main(String[] arguments) throws IOException {
            SpringApplication.run(Application.class, arguments);
            System.out.println(STARTED);
            System.in.transferTo(OutputStream.nullOutputStream());
            System.exit(0);
        }
    }

    @TempDir
    Path folder;

    private final List<String> addresses = Ports.addresses(5);
    private final Map<Integer, Process> hosts = new TreeMap<>();
    private final AtomicLongArray acknowledged = new AtomicLongArray(COUNTERS);
    private CompletableFuture<?> load = CompletableFuture.completedFuture(null);
    private volatile boolean stopLoad;

    @AfterEach
    void stopAll() throws IOException {
        stopLoad = true;
        for (int host : List.copyOf(hosts.keySet())) {
            kill(host);
        }
    }

    @Test
    void theClusterSurvivesTwoLostHostsWithoutAnOperatorAndItsBackupRestores() throws Exception {
        configure();
        List<String> founders = addresses.subList(0, 3);
        for (int host = 0; host < 3; host++) {
            start(host, founders);
        }
        long[] beforeBackup;
        try (HostClient client = connect(founders);
                ClusterClient monitor = ClusterClient.builder()
                        .addresses(founders)
                        .tlsFile(TLS_FILE)
                        .open()) {
            awaitHealth(monitor);
            load = CompletableFuture.runAsync(() -> write(client), task -> new Thread(task, "load").start());
            assertStaysHealthy(monitor);

            int leader = addresses.indexOf(monitor.members().join().stream()
                    .filter(member -> member.role() == Member.Role.LEADER)
                    .findFirst()
                    .orElseThrow()
                    .address());
            kill(leader);
            start(3, founders);
            awaitHealth(monitor);

            kill((leader + 1) % 3);
            beforeBackup = awaitWrites();
            // The first backup to appear may have started before those writes.
            awaitBackups(2, () -> {});
            stopLoad = true;
            load.join();
            assertThat(monitor.members().join()).hasSize(3);
        }
        stopAll();

        try (InputStream backup = Files.newInputStream(backups().last())) {
            StoppedHost.restore(folder.resolve("data4"), StoppedHost.Source.host(backup));
        }
        start(4, addresses.subList(4, 5));
        Await.until("the restored host has started", () -> log(4).contains(STARTED));
        try (HostClient client = connect(addresses.subList(4, 5))) {
            for (int counter = 0; counter < COUNTERS; counter++) {
                assertThat(add(client, counter, 0, "restored"))
                        .isBetween(beforeBackup[counter], acknowledged.get(counter));
            }
        }
    }

    private void configure() throws IOException {
        String page = Files.readString(ROOT.resolve("docs/guide/production.md"));
        String properties = page.split("```(properties)?", -1)[1]
                .replace("/etc/coracle/", "")
                .replace("/mnt/", "")
                .replace("=24h", "=4s")
                .replace("=10m", "=10s");
        Files.writeString(folder.resolve("application.properties"), properties + """
                coracle.host.enabled=true
                coracle.host.entity-shards.counters=4
                spring.main.web-application-type=none
                logging.level.dev.coracle=info
                """);
        Files.copy(TLS_FILE, folder.resolve("cluster.pem"));
        Files.createDirectory(folder.resolve("backups"));
    }

    private void start(int host, List<String> founders) throws IOException {
        // Keep the command line's jar, which the class data archive would put first, out of the application.
        List<String> command = Jvm.small("-Djava.io.tmpdir=" + folder)
                .classesFirst(System.getProperty("java.class.path"))
                .command(
                        Application.class,
                        "--coracle.founders=" + String.join(",", founders),
                        "--coracle.raft-address=" + addresses.get(host),
                        "--coracle.data-directory=data" + host);
        ProcessBuilder process = new ProcessBuilder(command);
        // A host would warn of the build's variables and properties, such as CORACLE_CI_BASE.
        process.command().removeIf(option -> option.startsWith("-Dcoracle.test."));
        process.environment().keySet().removeIf(name -> name.startsWith("CORACLE_"));
        hosts.put(
                host,
                process.directory(folder.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(folder.resolve(host + ".log").toFile())
                        .start());
    }

    private void kill(int host) throws IOException {
        hosts.remove(host).destroyForcibly().onExit().join();
        System.out.println("host " + host + ":\n" + log(host));
    }

    private String log(int host) throws IOException {
        return Files.readString(folder.resolve(host + ".log"));
    }

    private static HostClient connect(List<String> seeds) {
        return HostClient.builder().addresses(seeds).tlsFile(TLS_FILE).open();
    }

    /** Increments the counters in turn. Each result shows whether an earlier write was lost or applied twice. */
    private void write(HostClient client) {
        for (int write = 0; !stopLoad; write++) {
            int counter = write % COUNTERS;
            assertThat(add(client, counter, 1, "write-" + write)).isEqualTo(acknowledged.incrementAndGet(counter));
        }
    }

    private static long add(HostClient client, int counter, long amount, String key) {
        AtomicLong value = new AtomicLong();
        Await.untilAsserted(() -> assertThat(Entities.of(client, Counter.TYPE)
                        .of("counter-" + counter)
                        .call(new Counter.Add(amount), Once.key(key))
                        .thenAccept(value::set))
                .succeedsWithin(Await.TIMEOUT));
        return value.get();
    }

    /** Waits until every counter has accepted a new write, and returns the acknowledged values. */
    private long[] awaitWrites() {
        long target = acknowledged.get(0) + 3;
        Await.until("all shards accept writes", () -> load.isDone() || acknowledged.get(0) >= target);
        assertThat(load).isNotDone();
        return IntStream.range(0, COUNTERS).mapToLong(acknowledged::get).toArray();
    }

    private void awaitHealth(ClusterClient monitor) {
        Await.untilAsserted(() -> assertHealthy(monitor));
    }

    private void assertHealthy(ClusterClient monitor) {
        CompletableFuture<List<MemberReport>> status = monitor.status();
        assertThat(status).succeedsWithin(Await.TIMEOUT);
        assertThat(MemberReport.problems(status.join())).isEmpty();
        assertThat(status.join())
                .allSatisfy(report -> assertThat(report.unreadyReason()).isEmpty())
                .map(report -> addresses.indexOf(report.member().address()))
                .containsExactlyInAnyOrderElementsOf(hosts.keySet());
    }

    /** Watches the cluster for four backups, which take longer than the wait for a lost host. */
    private void assertStaysHealthy(ClusterClient monitor) throws IOException {
        awaitWrites();
        List<String> startupLogs = List.of(log(0), log(1), log(2));
        awaitBackups(4, () -> assertHealthy(monitor));
        for (int host : hosts.keySet()) {
            assertThat(startupLogs.get(host)).doesNotContain("no effect", "not a setting");
            assertThat(log(host).substring(startupLogs.get(host).length())).doesNotContain("WARN", "ERROR");
        }
    }

    private void awaitBackups(int count, Runnable afterEach) throws IOException {
        for (int i = 0; i < count; i++) {
            Set<Path> known = backups();
            Await.until("a new backup is stored", () -> !known.containsAll(backups()));
            afterEach.run();
        }
    }

    private SortedSet<Path> backups() throws IOException {
        try (Stream<Path> files = Files.list(folder.resolve("backups"))) {
            return files.filter(file -> !file.toString().endsWith(".tmp"))
                    .collect(Collectors.toCollection(TreeSet::new));
        }
    }
}
