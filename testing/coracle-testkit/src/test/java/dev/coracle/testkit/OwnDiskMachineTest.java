package dev.coracle.testkit;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.DiskStateMachine;
import dev.coracle.GroupType;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the testkit with an application's state machine that keeps its state in real files. */
@Tag("slow")
class OwnDiskMachineTest {
    private final Set<Journal> open = new HashSet<>();
    private final Set<Path> directories = new HashSet<>();

    /** A state machine that appends its lines to a file at each checkpoint, and optionally makes one mistake. */
    private final class Journal implements DiskStateMachine<String, Integer> {
        private final String mistake;
        private List<String> lines;
        private Path file;
        private int flushed;

        Journal(String mistake) {
            this.mistake = mistake;
        }

        @Override
        public void open(Path directory) throws IOException {
            file = Files.write(directory.resolve("lines"), List.of(), CREATE, APPEND);
            lines = new ArrayList<>(Files.readAllLines(file));
            flushed = lines.size();
            directories.add(directory);
            assertThat(open.add(this)).isTrue();
        }

        @Override
        public Integer apply(String line) {
            lines.add(line);
            return lines.size();
        }

        @Override
        public void checkpoint(Path target) throws IOException {
            if (!mistake.startsWith("noflush")) {
                Files.write(file, lines.subList(flushed, lines.size()), APPEND);
                flushed = lines.size();
            }
            Files.copy(file, Files.createDirectory(target).resolve("lines"));
            // Make the files of equal states differ, as those of a real storage engine do.
            Files.writeString(target.resolve("identity"), UUID.randomUUID().toString());
        }

        @Override
        public boolean neverChanges(String name) {
            return name.equals("identity") || mistake.equals("neverChanges");
        }

        @Override
        public Optional<PinnedState> digest() {
            byte[] all = lines.toString().getBytes(StandardCharsets.UTF_8);
            return mistake.endsWith("nodigest") ? Optional.empty() : Optional.of(out -> out.write(all));
        }

        @Override
        public void close() {
            lines = null;
            assertThat(open.remove(this)).isTrue();
        }
    }

    private Simulation<String, Integer, Journal> simulation(String mistake) {
        return Simulation.of(() -> workload(mistake));
    }

    private Workload<String, Integer, Journal> workload(String mistake) {
        return new Workload<>() {
            @Override
            public Journal newMachine() {
                return new Journal(mistake);
            }

            @Override
            public Codec<String> commands() {
                return Codec.utf8();
            }

            @Override
            public Codec<Integer> results() {
                return Codec.int32();
            }

            @Override
            public Action<String, Integer, Journal> next(RandomGenerator random) {
                return random.nextBoolean()
                        ? Action.command("line " + random.nextInt(100))
                        : Action.query("size", journal -> journal.lines.size());
            }
        };
    }

    @AfterEach
    void allMachinesAreClosedAndTheirFilesGone() {
        assertThat(open).isEmpty();
        assertThat(directories).isNotEmpty().noneMatch(Files::exists);
    }

    @Test
    void aCorrectMachinePasses() {
        assertThat(simulation("none").hosts(3).run(1).restored()).isPositive();
    }

    @ParameterizedTest
    @CsvSource({
        "noflush, checkpoint must save all that was applied",
        "noflush nodigest, checkpoint must save all that was applied",
        "neverChanges, neverChanges must be false"
    })
    void aMistakeIsNamed(String mistake, String advice) {
        assertThatThrownBy(() -> simulation(mistake).run(1))
                .isInstanceOf(Violation.class)
                .hasMessageContaining(advice);
    }

    @Test
    @Tag("long")
    @Tag("background")
    void aCorrectMachinePassesOnHosts() {
        assertThat(Simulation.ofHosts(() -> workload("none")).hosts(3).run(1).restored())
                .isPositive();
    }

    @Test
    void aKilledHostHasItsMachineClosedAndStartsFromItsCheckpoint() {
        var type = GroupType.of("journal", name -> new Journal("none"), Codec.utf8(), Codec.int32());
        try (SimulatedHosts hosts = new SimulatedHosts(1, 1, builder -> {})) {
            hosts.group("lines", type, Codec.utf8(), Codec.int32()).start(0);
            hosts.run(Duration.ofSeconds(1));
            hosts.host(0).client("lines", type).propose("a").join();
            hosts.host(0).replica("lines").orElseThrow().snapshot().join();

            hosts.kill(0);
            assertThat(open).isEmpty();
            hosts.start(0);
            hosts.run(Duration.ofSeconds(1));

            assertThat(hosts.host(0)
                            .replica("lines", type)
                            .orElseThrow()
                            .read(journal -> journal.lines.subList(0, journal.flushed))
                            .join())
                    .containsExactly("a");
        }
    }

    @Test
    void aKilledMemberHasItsMachineClosedAndStartsFromItsCheckpoint() {
        try (SimulatedCluster<String, Integer> cluster = new SimulatedCluster<>(
                1, () -> new Journal("none"), Codec.utf8(), Codec.int32(), settings -> settings)) {
            cluster.startFirst(cluster.addHost(), 1);
            cluster.run(Duration.ofSeconds(1));
            cluster.member(0).propose("a").join();
            cluster.member(0).snapshot().join();

            cluster.kill(0);
            assertThat(open).isEmpty();
            cluster.startFirst(0, 1);
            cluster.run(Duration.ofSeconds(1));

            assertThat(cluster.member(0, Journal.class)
                            .read(journal -> journal.lines.subList(0, journal.flushed))
                            .join())
                    .containsExactly("a");
        }
    }
}
