package dev.coracle.internal.state.checkpoint;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.state.checkpoint.CleanStopMarker.FileStamp;
import dev.coracle.internal.state.checkpoint.CleanStopMarker.Head;
import dev.coracle.internal.state.checkpoint.CleanStopMarker.Owner;
import dev.coracle.node.FileDisk;
import dev.coracle.node.KeptState;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.SnapshotMetadata;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fixes the bytes of the marker. The framework's state in it has the format of snapshots, which has its own tests. */
class CleanStopMarkerTest {
    private static final String FILE = "0000000000000003-000000000000002a.snap";
    private static final String VERSION_1 =
            "08f38dd694071289010a770000006e0000000100000000000000110000000000000002000000"
                    + "000000003300000000000000440000000e0a0808010802100528001007180200000000000010"
                    + "0000000000000003840000000601a016d052010000000100000006612f622e64620000000000"
                    + "00200000000000000000557374617465120e0a080801080210052800102a1803";

    private static final ConfState MEMBERS = new ConfState(List.of(1L, 2L), List.of(5L), List.of(), List.of(), false);
    private static final Head HEAD = new Head(
            new Owner(0x11, 2, 0x33),
            0x44,
            new KeptState(new SnapshotMetadata(42, 3, MEMBERS), new SnapshotMetadata(7, 2, MEMBERS), 4096, 900),
            CodecSchema.EMPTY,
            List.of(new FileStamp("a/b.db", 8192, 0x55)));

    @TempDir
    Path directory;

    @Test
    void writesVersion1() throws Exception {
        new CleanStopMarker(new FileDisk(), directory).write(HEAD, out -> out.write("state".getBytes(UTF_8)));

        assertThat(HexFormat.of().formatHex(Files.readAllBytes(directory.resolve(FILE))))
                .isEqualTo(VERSION_1);
    }

    @Test
    void readsVersion1() throws Exception {
        Files.write(directory.resolve(FILE), HexFormat.of().parseHex(VERSION_1));
        CleanStopMarker marker = new CleanStopMarker(new FileDisk(), directory);

        assertThat(marker.read()).isEqualTo(HEAD);
        List<String> states = new ArrayList<>();
        marker.readFrameworkState(
                HEAD.state().applied().id(), data -> states.add(new String(data.readAllBytes(), UTF_8)));
        assertThat(states).containsExactly("state");
        marker.delete();
        assertThat(marker.read()).isNull();
    }
}
