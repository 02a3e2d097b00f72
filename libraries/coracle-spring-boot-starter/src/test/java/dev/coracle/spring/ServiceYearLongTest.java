package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.coracle.BackupSummary;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Jvm;
import dev.coracle.testsupport.Ports;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Takes a Spring service through the operations of an ordinary year, as the manual describes them, and prints what its
 * users have noticed. All timeouts have their defaults, except for the backup interval and the wait before a removal.
 *
 * <p>For a shorter run, set properties such as {@code coracle.drill.entities=2000} and {@code coracle.drill.steps=2,3}.
 * {@code coracle.drill.slowdown=8} lowers the load. A failed run keeps its directory, which has each machine's log.
 */
@Tag("long")
@EnabledOnOs(value = OS.LINUX, disabledReason = "PartitionProxy reads /proc")
class ServiceYearLongTest {
    private static final int ENTITIES = Integer.getInteger("coracle.drill.entities", 100_000);
    private static final String STEPS = System.getProperty("coracle.drill.steps", "0,1,2,3,4,5,6,7");
    private static final long SEED = Long.getLong("coracle.seed", new Random().nextLong());
    private static final Path ROOT = Path.of(System.getProperty("coracle.root")).toAbsolutePath();
    private static final Path COMMAND_LINE = ROOT.resolve("coracle-cli/target/coracle-cli.jar");

    /** The source of {@link DrillAccount} with an added field, which keeps its default. */
    private static final String WITH_FIELD = """
            record DrillAccount(int branch, long cents, long payments, %s) {
                DrillAccount(int branch, long cents, long payments) { this(branch, cents, payments, %s); }
                static EntityType<DrillAccount> declareChanges(EntityType<DrillAccount> type) { return type; }
            }""";

    private static final String WITH_FUNCTION = """
            @SchemaRevision(1) record AccountV1(int branch, long cents, long payments, int tier) {}
            @SchemaRevision(2) record DrillAccount(int branch, BigDecimal euros, long payments, int tier) {
                DrillAccount(int branch, long cents, long payments) { this(branch, BigDecimal.valueOf(cents, 2), payments, 0); }
                long cents() { return euros.movePointRight(2).longValueExact(); }
                static EntityType<DrillAccount> declareChanges(EntityType<DrillAccount> type) {
                    return type.migrate(AccountV1.class, old -> new DrillAccount(old.branch(), old.cents(), old.payments()));
                }
            }""";

    private record Release(String classPath, Path schema, List<String> properties) {}

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path folder;

    private final DrillLoad load = new DrillLoad(ENTITIES, SEED);
    private final PartitionProxy network = new PartitionProxy();
    private final List<DrillMachine> everyMachine = new ArrayList<>();
    private final List<DrillMachine> cluster = new ArrayList<>();
    private final List<String> founders = new CopyOnWriteArrayList<>();
    private final List<String> report = new ArrayList<>(List.of(DrillLoad.HEADER));
    private Release release;

    /** Only the machines that take part in the partition are behind the proxy, so that it affects few measurements. */
    private boolean proxied = !STEPS.contains("5");

    @AfterEach
    void killAll() throws IOException {
        load.close();
        everyMachine.forEach(DrillMachine::kill);
        network.close();
        System.out.println(String.join("\n", report));
    }

    @Test
    void usersLoseNothingAndSeeNoUndocumentedFailure() throws Exception {
        DrillLoad.log("seed %d, %d entities, logs in %s", SEED, ENTITIES, folder);
        Path jars = previousRelease();
        assumeTrue(Files.exists(COMMAND_LINE), "the command line is missing; run mvn package first");
        // That module belongs to Spring Boot 4.
        String classPath = System.getProperty("java.class.path").replaceAll("[^:]*/spring-boot-health-[^:]*:?", "");
        Release first = checked(new Release(classPath, folder.resolve("first.schema"), List.of()));
        Release canary = build(
                "canary", first, WITH_FIELD.formatted("String note", "null"), "--coracle.host.entity-shards.coupons=2");
        Release next = build("next", first, WITH_FIELD.formatted("int tier", "0"));
        Release converting = build("converting", next, WITH_FUNCTION);

        Release initial = STEPS.contains("2") ? first : next;
        goToProduction(STEPS.contains("1") ? onJars(initial, jars) : initial);
        step("0. No operation", () -> {});
        step("1. Upgrade Coracle", () -> {
            rollOut(initial);
            coracle("cluster", "backup", "upgraded.backup");
        });
        step("2. Release to one host, roll back, release again", () -> {
            restart(cluster.get(0), canary);
            awaitLeaderBalancing();
            restart(cluster.get(0), first);
            coracle("entities", "migrate", "accounts");
            rollOut(next);
            coracle("entities", "migrate", "accounts");
        });
        step("3. Convert the state", () -> {
            load.converting = true;
            rollOut(converting);
            load.converting = false;
            coracle("entities", "migrate", "accounts");
        });
        step("4. Replace the TLS file", this::replaceTlsFile);
        step("5. Replace a machine after it has stopped", () -> {
            proxied = true;
            cluster.get(0).stop();
            replace(cluster.get(0));
        });
        step("5. Replace two machines with a termination hook", () -> {
            for (DrillMachine old : List.copyOf(cluster.subList(0, 2))) {
                replace(old);
                // The manual says to run the command again if it times out.
                old.stopAfter(() -> Await.untilAsserted(() -> coracle("cluster", "remove", old.get("id"))));
            }
        });
        step("6. Cut a machine off, replace it, let it return", this::cutOffAndReturn);

        load.stop();
        Await.untilAsserted(() -> assertThat(unpublished()).isEmpty());
        load.assertExactAccounts(cluster.get(0));
        if (STEPS.contains("7")) {
            rehearseRestore();
        }
        awaitHealthyStatus();
        assertNoFaults();
        report.add("\n" + ENTITIES + " accounts were exact after " + load.bookings.size() + " bookings.");
    }

    private void step(String name, Executable operation) {
        if (STEPS.contains(name.substring(0, 1))) {
            report.add(load.measure(name, () -> {
                assertDoesNotThrow(operation);
                awaitLeaderBalancing();
                awaitHealthyStatus();
            }));
            assertNoFaults();
        }
    }

    private void assertNoFaults() {
        assertThat(load.faults).isEmpty();
        assertThat(everyMachine)
                .as("machines that the platform had to restart")
                .noneMatch(machine -> machine.restarts.get() > 0);
    }

    /** Follows production.md, opens the accounts and starts the load. */
    private void goToProduction(Release initial) throws IOException {
        coracle("tls", "init", "cluster.pem");
        Files.createDirectory(folder.resolve("backups"));
        release = initial;
        for (int i = 0; i < 3; i++) {
            cluster.add(newMachine());
            founders.add(cluster.get(i).address);
        }
        cluster.forEach(machine -> start(machine, initial));
        cluster.forEach(DrillMachine::awaitReady);
        for (int from = 0; from < ENTITIES; from += 500) {
            String request = "open/" + from + "/" + Math.min(from + 500, ENTITIES);
            Await.untilAsserted(() -> assertThat(cluster.get(0).get(request)).isEqualTo("opened"));
        }
        awaitHealthyStatus();
        load.start();
    }

    /** Follows operate-hosts.md. */
    private void rollOut(Release newRelease) {
        cluster.forEach(machine -> restart(machine, newRelease));
        release = newRelease;
    }

    private void restart(DrillMachine machine, Release newRelease) {
        coracle("cluster", "can-stop", machine.get("id"), "--wait", "10m");
        machine.stop();
        start(machine, newRelease);
        machine.awaitReady();
    }

    /** Follows tls.md. */
    private void replaceTlsFile() throws IOException {
        coracle("tls", "init", "new.pem");
        String old = Files.readString(folder.resolve("cluster.pem"));
        String fresh = Files.readString(folder.resolve("new.pem"));
        for (String content : List.of(old + fresh, fresh + old, fresh)) {
            for (Path place : Stream.concat(cluster.stream().map(machine -> machine.folder), Stream.of(folder))
                    .toList()) {
                Path copy = Files.copy(folder.resolve("new.pem"), place.resolve("copy.pem"));
                Files.move(
                        Files.writeString(copy, content), place.resolve("cluster.pem"), StandardCopyOption.ATOMIC_MOVE);
            }
            DrillLoad.pause(Duration.ofSeconds(10));
        }
    }

    /** Follows dead-machines.md: starts an empty machine, and waits for its readiness. */
    private void replace(DrillMachine old) throws IOException {
        DrillMachine replacement = newMachine();
        start(replacement, release);
        replacement.awaitReady();
        cluster.remove(old);
        cluster.add(replacement);
        founders.set(founders.indexOf(old.address), replacement.address);
    }

    private void cutOffAndReturn() throws IOException {
        DrillMachine lost = cluster.get(0);
        String oldId = lost.get("id");
        lost.cutOff = true;
        network.cutOff(lost.pid(), lost.raftPort);
        replace(lost);
        assertThat(coracle("cluster", "members")).doesNotContain(lost.address);
        assertThat(lost.ready).isFalse();
        DrillLoad.log("the partition ends");
        network.heal();
        Await.until("the liveness probe fails", () -> lost.restarts.compareAndSet(1, 0));
        lost.awaitReady();
        lost.cutOff = false;
        assertThat(lost.get("id")).isNotEqualTo(oldId);
        cluster.add(lost);
    }

    /** Follows backup-and-recovery.md. */
    private void rehearseRestore() throws IOException {
        Instant loadEnded = Instant.now();
        Await.until("the next scheduled backup", () -> backupAfter(loadEnded).isPresent());
        String backup = backupAfter(loadEnded).orElseThrow().toString();
        coracle("cluster", "check-backup", backup);
        DrillMachine rehearsal = newMachine();
        coracle(
                "cluster",
                "restore",
                "--rehearsal",
                backup,
                "--data-dir",
                rehearsal.folder.resolve("data").toString());
        rehearsal.start(() -> command(rehearsal, release));
        rehearsal.awaitReady();
        load.assertExactAccounts(rehearsal);
    }

    private Optional<Path> backupAfter(Instant time) throws IOException {
        try (Stream<Path> files = Files.list(folder.resolve("backups"))) {
            return files.filter(file -> !file.toString().endsWith(".tmp"))
                    .max(Path::compareTo)
                    .filter(file -> assertDoesNotThrow(
                                    () -> BackupSummary.check(new ByteArrayInputStream(Files.readAllBytes(file))))
                            .time()
                            .isAfter(time));
        }
    }

    /** Lets the load run, so that a step's measurement includes the moves of leaders that follow it. */
    private static void awaitLeaderBalancing() {
        DrillLoad.pause(Duration.ofSeconds(10));
    }

    private void awaitHealthyStatus() {
        Await.untilAsserted(() -> coracle("cluster", "status"));
    }

    private Set<String> unpublished() {
        Set<String> missing = new HashSet<>(load.bookings);
        everyMachine.forEach(machine -> assertDoesNotThrow(() -> Files.readAllLines(machine.folder.resolve("events")))
                .forEach(missing::remove));
        return missing;
    }

    private DrillMachine newMachine() throws IOException {
        Path disk = Files.createDirectory(folder.resolve("machine-" + (everyMachine.size() + 1)));
        Files.copy(folder.resolve("cluster.pem"), disk.resolve("cluster.pem"));
        Files.createFile(disk.resolve("events"));
        String production =
                Files.readString(ROOT.resolve("docs/guide/production.md")).split("```(properties)?", -1)[1];
        Files.writeString(
                disk.resolve("application.properties"),
                production
                                .replace("/etc/coracle/", "")
                                .replace("/mnt", folder.toString())
                                .replace("=24h", "=1m")
                                .replace("=10m", "=20s")
                        + """
                coracle.data-directory=data
                coracle.host.enabled=true
                management.endpoint.health.probes.enabled=true
                spring.main.web-application-type=none
                logging.level.dev.coracle=info
                """);
        int port = Ports.free();
        DrillMachine machine = new DrillMachine(disk, port, proxied ? network.forward(port) : port);
        everyMachine.add(machine);
        load.add(machine);
        return machine;
    }

    private void start(DrillMachine machine, Release version) {
        machine.start(() -> {
            List<String> command = command(machine, version);
            command.add("--coracle.founders=" + String.join(",", founders));
            return command;
        });
    }

    private List<String> command(DrillMachine machine, Release version) {
        DrillLoad.log("%s starts at %s", machine, machine.address);
        List<String> command = java(
                version,
                "--server.port=" + machine.webPort,
                "--coracle.raft-address=127.0.0.1:" + machine.raftPort,
                "--coracle.advertise-address=" + machine.address,
                "--coracle.host.entity-shards.accounts=" + DrillLoad.SHARDS);
        command.addAll(version.properties());
        return command;
    }

    private List<String> java(Release version, String... arguments) {
        // The first two options are those of hosts-kubernetes.yaml.
        List<String> command = Jvm.with(
                        "-Xmx1g",
                        "-XX:+UseG1GC",
                        "-Djava.io.tmpdir=" + folder,
                        "-Djava.net.preferIPv4Stack=true",
                        "-Dsun.net.httpserver.nodelay=true")
                .classesFirst(version.classPath())
                .command(DrillApplication.class, arguments);
        command.set(command.indexOf("-cp") + 1, version.classPath());
        return command;
    }

    /** Compiles a release with another state record. Its schema file continues that of its parent. */
    private Release build(String name, Release parent, String state, String... properties) throws IOException {
        Path classes = Files.createDirectory(folder.resolve(name));
        Path source = Files.writeString(
                classes.resolve("DrillAccount.java"),
                "package dev.coracle.spring; import dev.coracle.entities.*; import java.math.BigDecimal;\n" + state);
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-d", classes.toString(), source.toString()))
                .isZero();
        Path schema = Files.copy(parent.schema(), folder.resolve(name + ".schema"));
        return checked(new Release(classes + ":" + parent.classPath(), schema, List.of(properties)));
    }

    private Release checked(Release version) {
        run(java(version, version.schema().toString()));
        return version;
    }

    /** Replaces this build's libraries with the jars of a released version. */
    private static Release onJars(Release version, Path jars) throws IOException {
        String others = version.classPath()
                .replaceAll("[^:]*/coracle-(?!test-support)[^:/]*/target/(?!test-classes)[^:]*:?", "");
        StringBuilder classPath = new StringBuilder(jars.toAbsolutePath() + "/*:" + others);
        // That release depends on gRPC, which this one does not.
        String grpc = "{grpc,netty,protobuf,guava,failureaccess,perfmark}-*.jar";
        try (var libraries = Files.newDirectoryStream(jars.toAbsolutePath().resolveSibling("lib"), grpc)) {
            libraries.forEach(library -> classPath.append(':').append(library));
        }
        return new Release(classPath.toString(), version.schema(), version.properties());
    }

    /** Returns the jars of the newest release, which CI builds. */
    private static Path previousRelease() {
        String built = System.getProperty("coracle.release.jars");
        return built != null ? Path.of(built) : abort("run by .ci/run, which builds the newest release");
    }

    private String coracle(String... arguments) {
        DrillLoad.log("coracle %s", String.join(" ", arguments));
        List<String> command = new ArrayList<>(
                List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
        command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-jar", COMMAND_LINE.toString()));
        command.addAll(List.of(arguments));
        return run(command);
    }

    /** Runs a command of the operator, which must succeed, and returns its output. */
    private String run(List<String> command) {
        Path output = folder.resolve("output");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.environment().put("CORACLE_AT", String.join(",", founders));
        builder.environment().put("CORACLE_TLS_FILE", "cluster.pem");
        Process process = assertDoesNotThrow(builder::start);
        try {
            assertThat(process.onExit()).succeedsWithin(11, TimeUnit.MINUTES);
        } finally {
            process.destroyForcibly();
        }
        String text = assertDoesNotThrow(() -> Files.readString(output));
        System.out.print(text);
        assertThat(process.exitValue()).as("the exit status after:%n%s", text).isZero();
        return text;
    }
}
