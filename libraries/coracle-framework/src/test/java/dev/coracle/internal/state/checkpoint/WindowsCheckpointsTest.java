package dev.coracle.internal.state.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.DiskStateMachine;
import dev.coracle.Raft;
import dev.coracle.testsupport.WindowsFileSystemExtension;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Checkpoints under the rules of Windows, where nothing tells a link from a copy. */
@ExtendWith(WindowsFileSystemExtension.class)
@Tag("slow")
class WindowsCheckpointsTest extends CheckpointSnapshotStoreTest {
    /** Appends to one open file, which it links although it changes. */
    private static final class Appender implements DiskStateMachine<String, Long> {
        private Path file;
        private OutputStream out;

        @Override
        public void open(Path directory) throws IOException {
            file = directory.resolve("text");
            out = Files.newOutputStream(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        }

        @Override
        public Long apply(String text) {
            try {
                out.write(Codec.utf8().encode(text));
                return Files.size(file);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void checkpoint(Path target) throws IOException {
            Files.createLink(Files.createDirectory(target).resolve("text"), file);
        }

        @Override
        public void close() throws IOException {
            out.close();
        }
    }

    @Test
    void aLinkedFileThatChangesIsCopied() throws Exception {
        for (int start = 1; start <= 2; start++) {
            try (var raft = Raft.builder(new Appender(), Codec.utf8(), Codec.int64())
                    .raftAddress("127.0.0.1:0")
                    .dataDirectory(root.resolve("member"))
                    .segmentBytes(1 << 20)
                    .requestTimeout(Duration.ofSeconds(30))
                    .start()) {
                raft.propose("a").join();
                raft.snapshot().join();
                assertThat(raft.propose("b").join()).isEqualTo(2L * start);
            }
        }
    }
}
