package dev.coracle.lab.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.StoppedHost;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityTransfer;
import dev.coracle.entities.EntityType;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Opens each release's backup and export file with an application that has since renamed a field. */
@Tag("slow")
@Timeout(120)
class ReleasedRenamesTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @TempDir
    Path folder;

    @ParameterizedTest
    @CsvSource({
        "schemas,   Orders,  Orders$V3$Order,  buyer, purchaser, frozen.backup, (?<=euros. String |old\\.)buyer(?=.)(?!\\()",
        "revisions, Parcels, Parcels$Customer, name,  fullName,  backups,       (?<=String |customer\\.)name"
    })
    @NeedsReleases
    void aRenamedRecordOpensWithTheDeclarationThatTheErrorSuggests(
            String archive, String program, String record, String former, String name, String backup, String uses)
            throws Exception {
        Map<String, String> expected =
                Released.unpack(Released.versionsWith(archive + ".tar.gz").get(0), archive, folder);
        expected.replaceAll((key, value) -> value.replace(former + "=", name + "="));
        try (URLClassLoader loader = compileRenamed(program, uses, name)) {
            Field field = loader.loadClass("renamed." + program + "$V3").getField("TYPE");
            field.setAccessible(true);
            EntityType<?> undeclared = (EntityType<?>) field.get(null);
            Class<? extends Record> owner =
                    loader.loadClass("renamed." + record).asSubclass(Record.class);
            EntityType<?> declared = undeclared.renamedField(owner, former, name);
            String declaration =
                    ".renamedField(%s.class, \"%s\", \"%s\")".formatted(owner.getSimpleName(), former, name);

            try (Stream<Path> files = Files.walk(folder.resolve(backup));
                    InputStream in = Files.newInputStream(
                            files.filter(Files::isRegularFile).findFirst().orElseThrow())) {
                StoppedHost.restore(folder.resolve("restored"), StoppedHost.Source.host(in));
            }
            try (RaftHost host = start(undeclared, "restored")) {
                Await.until(
                        "the host shows the declaration",
                        () -> host.memberStatus().join().toString().contains(declaration));
                assertThat(host.memberStatus().join().isReady()).isFalse();
            }
            try (RaftHost host = start(declared, "restored")) {
                assertStates(host, declared, expected);
            }

            try (RaftHost host = start(undeclared, "refusing")) {
                assertThatThrownBy(() -> importFile(host, undeclared)).hasMessageContaining(declaration);
            }
            try (RaftHost host = start(declared, "imported")) {
                importFile(host, declared);
                assertStates(host, declared, expected);
            }
        }
    }

    /** Compiles a copy of the release's application, in which the matches of {@code uses} have another name. */
    private URLClassLoader compileRenamed(String program, String uses, String name) throws IOException {
        String source = Files.readString(Path.of("src/test/java/dev/coracle/lab/integration", program + ".java"))
                .replace("package dev.coracle.lab.integration;", "package renamed;")
                .replaceAll(uses, name);
        Path file = Files.writeString(folder.resolve(program + ".java"), source);
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-d", folder.toString(), file.toString()))
                .isZero();
        return new URLClassLoader(new URL[] {folder.toUri().toURL()}, getClass().getClassLoader());
    }

    private RaftHost start(EntityType<?> type, String directory) throws Exception {
        return Parcels.DEPOTS
                .addTo(type.addTo(RaftHost.builder(), 2), 1)
                .raftAddress("127.0.0.1:0")
                .dataDirectory(folder.resolve(directory))
                .clusterName("released")
                .applicationVersion(1)
                .requestTimeout(PATIENCE)
                .segmentBytes(64 << 10)
                .start();
    }

    private void importFile(RaftHost host, EntityType<?> type) throws IOException {
        host.awaitLeaders(PATIENCE).join();
        try (HostClient client =
                        HostClient.builder().addresses(host.raftAddress()).open();
                InputStream file = Files.newInputStream(folder.resolve(type.name() + ".jsonl"))) {
            EntityTransfer.of(client).importFrom(type.name(), file, false, items -> {});
        }
    }

    private static void assertStates(RaftHost host, EntityType<?> type, Map<String, String> expected) {
        host.awaitLeaders(PATIENCE).join();
        for (String key : new String[] {"0-ann", "1-ann", "2-ann", "3-ann"}) {
            Object state = Entities.of(host, type).of(key).find().join().orElseThrow();
            assertThat(expected.get("state." + key)).startsWith(state.toString());
        }
    }
}
