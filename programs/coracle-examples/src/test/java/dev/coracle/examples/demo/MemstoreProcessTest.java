package dev.coracle.examples.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.RaftHost;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class MemstoreProcessTest {
    @Test
    void theDirectoryIsInUseWhileAMemberRunsThatTheDemoDidNotStart(@TempDir Path folder) throws Exception {
        Path directory = folder.resolve("member");
        MemstoreProcess process = new MemstoreProcess(1, directory, folder.resolve("log"), List.of());
        assertThat(process.isDirectoryInUse()).isFalse();

        RaftHost other = RaftHost.builder()
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory)
                .segmentBytes(1 << 20)
                .start();
        try (other) {
            assertThat(process.isDirectoryInUse()).isTrue();
        }
        assertThat(process.isDirectoryInUse()).isFalse();
    }
}
