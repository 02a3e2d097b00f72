package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DamagedSnapshotTest {
    private static final class Zeros implements StateMachine<Long, Long> {
        @Override
        public Long apply(Long command) {
            return command;
        }

        @Override
        public PinnedState snapshot() {
            return out -> out.write(new byte[1_000]);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.readAllBytes();
        }
    }

    @Test
    void anIdleMemberReplacesATruncatedOrChangedFileForABackup(@TempDir Path directory) throws Exception {
        try (var raft = Raft.builder(new Zeros(), Codec.int64(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory)
                .segmentBytes(65_536)
                .start()) {
            Await.until(
                    "the level is raised",
                    () -> Files.readString(directory.resolve("cluster")).contains("lowest-level=11"));
            long index = raft.proposeWithIndex(1L).get().index();
            Await.until("the outcome is recorded", () -> raft.status().applied() > index);
            raft.snapshot().get();
            Path file;
            try (var files = Files.walk(directory)) {
                file = files.filter(path -> path.toString().endsWith(".snap"))
                        .max(Comparator.naturalOrder())
                        .orElseThrow();
            }
            byte[] sound = Files.readAllBytes(file);
            byte[] changed = sound.clone();
            changed[sound.length / 2] ^= 1;

            for (byte[] damaged : List.of(changed, Arrays.copyOf(sound, sound.length / 2), new byte[0])) {
                Files.write(file, damaged);
                raft.backup(OutputStream.nullOutputStream());
                assertThat(file).hasBinaryContent(sound);
            }
        }
    }
}
