package dev.coracle.internal.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.internal.directory.ClusterFile;
import dev.coracle.internal.settings.Version;
import dev.coracle.node.FileDisk;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The stored forms of a required version, which every later version must read. */
class RequiredVersionFormatTest {
    private static final Version REQUIRED = new Version(3, 7);

    @Test
    void theEntry() {
        byte[] entry = HexFormat.of().parseHex("0201050000000300000007");
        assertThat(new Envelope.RequireVersion(REQUIRED).encode()).isEqualTo(entry);
        assertThat(Envelope.RequireVersion.in(entry)).isEqualTo(REQUIRED);
    }

    @Test
    void theMemberTable() throws Exception {
        byte[] table = HexFormat.of().parseHex("02000000000000000100000000000000000000000300000007");
        assertThat(MemberTable.EMPTY.withRequired(REQUIRED).encode()).isEqualTo(table);
        assertThat(MemberTable.decode(table).withRequired(new Version(3, 6)).required())
                .isEqualTo(REQUIRED);
    }

    @Test
    void theClusterFile(@TempDir Path directory) throws Exception {
        String text = """
                format=2
                lowest-level=3
                lowest-application-version=7
                dialect=native
                cluster-id=77
                cluster-name=shop
                node-id=1
                incarnation=b
                state=member
                address=127.0.0.1:60061
                crc32c=7e2dc31b
                """;
        Path path = Files.writeString(directory.resolve(ClusterFile.NAME), text);
        ClusterFile file = ClusterFile.read(new FileDisk(), directory);
        assertThat(file.floor()).isEqualTo(REQUIRED);
        file.write(new FileDisk(), directory);
        assertThat(path).hasContent(text);
    }
}
