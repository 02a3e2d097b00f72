package dev.coracle.internal.state.machine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.directory.VerifiedLogRangeFile;
import dev.coracle.internal.state.effects.ChecksumVerificationProgressFile;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.node.FileDisk;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The stored forms of a required version, which every later version must read. */
class RequiredVersionFormatTest {
    @ParameterizedTest
    @CsvSource({
        "3, false, 05, 02, 0000000300000007",
        "3, true,  05, 02, 0000000400000007",
        "5, false, 06, 03, 000000050000000700",
        "5, true,  06, 03, 000000050000000701"
    })
    void theEntryAndTheMemberTable(int level, boolean onDisk, String type, String tableVersion, String bytes)
            throws Exception {
        CompatibilityVersion required = new CompatibilityVersion(level, onDisk, 7);
        byte[] entry = HexFormat.of().parseHex("0201" + type + bytes);
        assertThat(new EntryEnvelope.RequireVersion(required).encode()).isEqualTo(entry);
        assertThat(EntryEnvelope.RequireVersion.in(entry)).isEqualTo(required);

        byte[] table = HexFormat.of().parseHex(tableVersion + "0000000000000001" + "00000000" + "00000000" + bytes);
        assertThat(MemberTable.EMPTY.withRequired(required).encode()).isEqualTo(table);
        assertThat(MemberTable.decode(table)
                        .withRequired(new CompatibilityVersion(3, 6))
                        .required())
                .isEqualTo(required);
    }

    @ParameterizedTest
    @CsvSource({
        "3, false, 2, 3, , 7e2dc31b",
        "3, true, 3, 4, , 4567cb89",
        "5, false, 4, 5, on-disk=false, f2ffd3ba",
        "5, true, 4, 5, on-disk=true, 2679e406"
    })
    void theClusterFile(
            int level, boolean onDisk, int format, int number, String flag, String checksum, @TempDir Path directory)
            throws Exception {
        String text = """
                format=%d
                lowest-level=%d
                lowest-application-version=7
                %sdialect=native
                cluster-id=77
                cluster-name=shop
                node-id=1
                incarnation=b
                state=member
                address=127.0.0.1:60061
                crc32c=%s
                """.formatted(format, number, flag == null ? "" : flag + "\n", checksum);
        Path path = Files.writeString(directory.resolve(ClusterIdentityFile.NAME), text);
        ClusterIdentityFile file = ClusterIdentityFile.read(new FileDisk(), directory);
        assertThat(file.floor()).isEqualTo(new CompatibilityVersion(level, onDisk, 7));
        file.write(new FileDisk(), directory);
        assertThat(path).hasContent(text);
    }

    @Test
    void theClusterFileOfLevelNine(@TempDir Path directory) throws Exception {
        String text = """
                format=7
                lowest-level=9
                lowest-application-version=0
                on-disk=false
                dialect=native
                cluster-id=1a2cbbcbdb8e19b5
                cluster-name=fixture
                node-id=1
                incarnation=eab39470d194bfe8
                state=member
                address=127.0.0.1:10501
                kind=host
                new-founders=3
                founder-level=9
                crc32c=524d77f3
                """;
        Path path = Files.writeString(directory.resolve(ClusterIdentityFile.NAME), text);
        ClusterIdentityFile file = ClusterIdentityFile.read(new FileDisk(), directory);
        assertThat(file.floor()).isEqualTo(CompatibilityVersion.NORMALIZED_EFFECTS);
        file.write(new FileDisk(), directory);
        assertThat(path).content().startsWith(text.substring(0, text.indexOf("new-founders")) + "crc32c=");
    }

    @Test
    void theClusterFileOfLevelTen(@TempDir Path directory) throws Exception {
        String text = """
                format=8
                lowest-level=10
                lowest-application-version=0
                on-disk=false
                dialect=native
                cluster-id=1a2cbbcbdb8e19b5
                cluster-name=fixture
                node-id=1
                incarnation=eab39470d194bfe8
                state=member
                address=127.0.0.1:10501
                kind=host
                new-founders=3
                founder-level=10
                crc32c=d1b49400
                """;
        Path path = Files.writeString(directory.resolve(ClusterIdentityFile.NAME), text);
        ClusterIdentityFile file = ClusterIdentityFile.read(new FileDisk(), directory);
        assertThat(file.floor()).isEqualTo(CompatibilityVersion.LEVEL_10);
        file.write(new FileDisk(), directory);
        assertThat(path).content().startsWith(text.substring(0, text.indexOf("new-founders")) + "crc32c=");
    }

    @Test
    void theClusterFileOfLevelEleven(@TempDir Path directory) throws Exception {
        String text = """
                format=9
                lowest-level=11
                lowest-application-version=0
                on-disk=false
                dialect=native
                cluster-id=1a2cbbcbdb8e19b5
                cluster-name=fixture
                node-id=1
                incarnation=eab39470d194bfe8
                state=member
                address=127.0.0.1:10501
                kind=host
                founding-level=11
                crc32c=c7c72968
                """;
        Path path = Files.writeString(directory.resolve(ClusterIdentityFile.NAME), text);
        ClusterIdentityFile file = ClusterIdentityFile.read(new FileDisk(), directory);
        assertThat(file.floor()).isEqualTo(CompatibilityVersion.LEVEL_11);
        assertThat(file.foundingLevel()).isEqualTo(11);
        file.write(new FileDisk(), directory);
        assertThat(path).hasContent(text);
    }

    @Test
    void theSwitchToLevelEleven() {
        byte[] entry = new EntryEnvelope.RequireVersion(CompatibilityVersion.LEVEL_11).encode();
        assertThat(entry).containsExactly(2, 1, 6, 0, 0, 0, 11, 0, 0, 0, 0, 0);
        assertThat(EntryEnvelope.RequireVersion.in(new byte[] {4, 19})).isEqualTo(CompatibilityVersion.LEVEL_11);
    }

    @Test
    void theRunningTimeCountsOnlyIfThePreviousStartRecordedIt(@TempDir Path path) throws Exception {
        try (DataDirectory directory = DataDirectory.open(new FileDisk(), path)) {
            directory.recordStart(0x7_0000_00abL);
            directory.setRunMillis(86_400_000);
        }
        assertThat(path.resolve("ran-level-11.7000000ab-86400000")).isEmptyFile();
        // Like release 68db01a5, the first of these starts records no time.
        for (long expected : new long[] {86_400_000, 0}) {
            try (DataDirectory directory = DataDirectory.open(new FileDisk(), path)) {
                directory.recordStart(1);
                assertThat(directory.runMillis()).isEqualTo(expected);
            }
        }
    }

    @Test
    void theSwitchToLevelTenRequiresThatLevel() {
        byte[] entry = new EffectLogEntry.StartLevel10().encode();
        assertThat(entry).containsExactly(4, 18);
        assertThat(EntryEnvelope.RequireVersion.in(entry)).isEqualTo(CompatibilityVersion.LEVEL_10);
    }

    @Test
    void theFilesOfLevelEight(@TempDir Path directory) throws Exception {
        String text = """
                format=6
                lowest-level=8
                lowest-application-version=0
                on-disk=false
                dialect=native
                cluster-id=1a2cbbcbdb8e19b5
                cluster-name=fixture
                node-id=1
                incarnation=eab39470d194bfe8
                state=member
                address=127.0.0.1:10501
                first-member.1=voter 127.0.0.1:10501
                peer.1=127.0.0.1:10501
                kind=host
                new-founders=1
                crc32c=5a93702c
                """;
        Path path = Files.writeString(directory.resolve(ClusterIdentityFile.NAME), text);
        ClusterIdentityFile file = ClusterIdentityFile.read(new FileDisk(), directory);
        assertThat(file.floor()).isEqualTo(CompatibilityVersion.RECORDED_EFFECTS);
        file.write(new FileDisk(), directory);
        assertThat(path).content().startsWith(text.substring(0, text.indexOf("new-founders")) + "crc32c=");

        Files.write(
                directory.resolve("effects-agreed"),
                HexFormat.of().parseHex("0000000000000003000000000000000900000002000000000000000b4820bd22"));
        assertThat(new VerifiedLogRangeFile(new FileDisk(), directory, 7).read())
                .isEqualTo(new ChecksumVerificationProgressFile.Range(3, 9));
    }
}
