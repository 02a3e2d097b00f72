package dev.coracle.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.StoppedMember;
import dev.coracle.StoreRevisions;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Lease;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.Store;
import dev.coracle.store.StoreStatus;
import dev.coracle.store.Watch;
import dev.coracle.testsupport.Jvm;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

/** The stores that released versions left behind, and their backups, go on with this one. */
@Tag("slow")
@Timeout(120)
@EnabledOnOs(value = OS.LINUX, disabledReason = "the stored members listen on addresses like 127.85.1.1")
class ReleasedStoreTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    /** What a restore changes: it raises the revision, and drops the history. */
    private static final List<String> HISTORY =
            List.of("revision", "compacted", "events", "events.sha256", "oldest.sha256");

    static final class Main {
        public static void main(String[] arguments) {
            System.exit(new CommandLine(new StoreCommand(levels -> {})).execute(arguments));
        }
    }

    static List<Path> versions() throws IOException {
        return Released.versionsWith("store.tar.gz");
    }

    /** The first member is the program with the settings of then, the others are embedded. */
    @ParameterizedTest
    @MethodSource("versions")
    @NeedsReleases
    void aStoreGoesOn(Path version, @TempDir Path folder) throws Exception {
        Map<String, String> expected = Released.unpack(version, "store", folder);
        // The changelog's upgrade step.
        Path settings = folder.resolve("s1.toml");
        Files.writeString(
                settings, Files.readString(settings).replace("companions = [", "founders = [\"127.87.1.1:21001\", "));
        List<String> command = Jvm.small().command(Main.class);
        command.addAll(List.of("--config", "s1.toml"));
        Process first = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try (Store second = resume(folder.resolve("s2"));
                Store third = resume(folder.resolve("s3"))) {
            assertThat(first.inputReader().lines().anyMatch(line -> line.startsWith("store ready")))
                    .isTrue();
            for (Store member : List.of(second, third)) {
                assertThat(contents(member, true)).isEqualTo(expected);
            }
            assertThat(second.member().orElseThrow().verify(PATIENCE).get().problems())
                    .isEmpty();
            assertGoesOn(third, expected);
        } finally {
            first.destroyForcibly().waitFor();
        }
    }

    @ParameterizedTest
    @MethodSource("versions")
    @NeedsReleases
    void itsBackupsAreRestored(Path version, @TempDir Path folder) throws Exception {
        Map<String, String> expected = Released.unpack(version, "store", folder);
        long revision = Long.parseLong(expected.get("revision"));
        expected.keySet().removeAll(HISTORY);
        for (String name : List.of("running", "stopped")) {
            try (InputStream backup = Files.newInputStream(folder.resolve(name + ".backup"))) {
                StoppedMember.restore(
                        backup,
                        folder.resolve(name),
                        name.equals("running") ? StoreRevisions.LARGE : StoreRevisions.SMALL);
            }
            try (Store store = start(folder.resolve(name), "127.0.0.1:0")) {
                assertThat(contents(store, false)).as(name).isEqualTo(expected);
                assertThat(store.status().revision()).isGreaterThan(revision);
                assertGoesOn(store, expected);
            }
        }
    }

    private static Store resume(Path directory) throws Exception {
        String address;
        try (StoppedMember stopped = StoppedMember.open(directory)) {
            address = stopped.address();
        }
        return start(directory, address);
    }

    private static Store start(Path directory, String address) throws Exception {
        return Store.builder()
                .requestTimeout(PATIENCE)
                .start(member -> member.raftAddress(address)
                        .dataDirectory(directory)
                        .clusterName("released")
                        .segmentBytes(64 << 10));
    }

    private static void assertGoesOn(Store store, Map<String, String> expected) throws InterruptedException {
        assertThat(store.counter("invoices").add(1)).isEqualTo(Long.parseLong(expected.get("counter.invoices")) + 1);
        assertThat(store.lock("billing").tryAcquire(Duration.ZERO))
                .as("a lock that is still held")
                .isEmpty();
    }

    /** Describes a store as the release's text does. */
    private static Map<String, String> contents(Store store, boolean withHistory) throws Exception {
        StoreStatus status = store.status();
        List<KeyValue> entries = store.keys().get(Op.get(Span.all())).get().entries();
        Map<String, String> contents = new HashMap<>(Map.of(
                "counter.invoices", "" + store.counter("invoices").get(),
                "election.report", store.election("report").leader().orElseThrow(),
                "map.orders", "" + store.map("orders", Codec.bytes()).size(),
                "keys", "" + status.keys(),
                "keys.sha256", digest(entries),
                "leases", "" + status.leases(),
                "limits", status.limits().liveBytes() + " " + status.limits().historyBytes()));
        for (KeyValue entry : entries) {
            if (entry.lease() != 0) {
                Lease lease = store.keys().lease(entry.lease()).get();
                contents.put(
                        "lease." + lease.id(),
                        lease.ttl().toSeconds() + " " + lease.keys().size());
            }
        }
        if (withHistory) {
            Op.Get oldest = Op.get(Span.all()).atRevision(status.compactedRevision());
            List<KeyValue> events = events(store, status);
            contents.putAll(Map.of(
                    "revision", "" + status.revision(),
                    "compacted", "" + status.compactedRevision(),
                    "oldest.sha256", digest(store.keys().get(oldest).get().entries()),
                    "events", "" + events.size(),
                    "events.sha256", digest(events)));
        }
        return contents;
    }

    private static List<KeyValue> events(Store store, StoreStatus status) throws Exception {
        List<KeyValue> entries = new ArrayList<>();
        CompletableFuture<List<KeyValue>> all = new CompletableFuture<>();
        Watch watch = store.keys().watch(Span.all(), status.compactedRevision() + 1, events -> {
            events.stream().map(Event::entry).forEach(entries::add);
            if (events.get(0).revision() == status.revision()) {
                all.complete(entries);
            }
        });
        try (watch) {
            return all.get();
        }
    }

    private static String digest(List<KeyValue> entries) throws Exception {
        HexFormat hex = HexFormat.of();
        MessageDigest digest = MessageDigest.getInstance("SHA-256");
        for (KeyValue entry : entries) {
            String line = hex.formatHex(entry.key().toByteArray()) + " "
                    + hex.formatHex(entry.value().toByteArray()) + " " + entry.createRevision() + " "
                    + entry.modRevision() + " " + entry.version() + " " + entry.lease() + "\n";
            digest.update(line.getBytes(StandardCharsets.UTF_8));
        }
        return hex.formatHex(digest.digest());
    }
}
