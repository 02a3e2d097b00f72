package dev.coracle.junit;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.DiskStateMachine;
import dev.coracle.Raft;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class DiskMachineTest {
    private final Set<Journal> open = ConcurrentHashMap.newKeySet();
    private final Set<Path> directories = ConcurrentHashMap.newKeySet();

    /** Lines that are appended to a file at each checkpoint, with one mistake or none. */
    private final class Journal implements DiskStateMachine<String, Integer> {
        private final List<String> lines = new ArrayList<>();
        private final String mistake;
        private Path file;
        private int flushed;

        Journal(String mistake) {
            this.mistake = mistake;
        }

        @Override
        public void open(Path directory) throws IOException {
            file = Files.write(directory.resolve("lines"), List.of(), CREATE, APPEND);
            if (!mistake.equals("noreset")) {
                lines.clear();
            }
            lines.addAll(Files.readAllLines(file));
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
            if (!mistake.equals("noflush")) {
                Files.write(file, lines.subList(flushed, lines.size()), APPEND);
                flushed = lines.size();
            }
            Path saved = Files.createDirectory(target).resolve("lines");
            if (mistake.equals("links")) {
                Files.createLink(saved, file);
            } else {
                Files.copy(file, saved);
            }
        }

        @Override
        public boolean neverChanges(String name) {
            return mistake.equals("neverChanges");
        }

        @Override
        public void close() {
            assertThat(open.remove(this)).isTrue();
        }
    }

    private RaftClusterExtension<String, Integer, Journal> cluster(String mistake) {
        return RaftClusterExtension.of(() -> new Journal(mistake), Codec.utf8(), Codec.int32());
    }

    private void check(String mistake) {
        cluster(mistake).assertSnapshots(journal -> journal.lines, List.of("a", "b"));
    }

    @AfterEach
    void allMachinesAreClosedAndTheirFilesGone() {
        assertThat(open).isEmpty();
        assertThat(directories).isNotEmpty().noneMatch(Files::exists);
    }

    @Test
    void aMemberThatTakesAnothersPlaceGetsTheState() throws Exception {
        var cluster = cluster("none").with(builder -> builder.catchUpEntries(0));
        try {
            cluster.beforeEach(null);
            cluster.any().propose("a").join();
            Raft<String, Integer, Journal> first = cluster.leader();
            cluster.stop(first);
            cluster.leader().snapshot().join();

            Raft<String, Integer, Journal> again = cluster.startAgain(first);

            assertThat(again.read(journal -> List.copyOf(journal.lines)).join()).containsExactly("a");
        } finally {
            cluster.afterEach(null);
        }
    }

    @Test
    void correctCheckpointsPass() {
        check("none");
    }

    @ParameterizedTest
    @CsvSource({
        "noflush, checkpoint must save all that was applied",
        "links, checkpoint must copy",
        "noreset, open must reset",
        "neverChanges, neverChanges must be false"
    })
    void aMistakeIsNamed(String mistake, String advice) {
        assertThatThrownBy(() -> check(mistake))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(advice);
    }
}
