package dev.coracle.internal.state.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.contracts.SnapshotStoreContract;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.state.machine.ClientSessionTable;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.SnapshotHeader;
import dev.coracle.node.FileDisk;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.testsupport.Mutations;
import dev.coracle.wal.FileSnapshotStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CheckpointSnapshotStoreTest extends SnapshotStoreContract {
    private static final long SEED = 20_261_226;

    @TempDir
    Path root;

    private SnapshotStore streams;

    @Override
    protected SnapshotStore open() throws StorageException {
        FileDisk disk = new FileDisk();
        streams = CheckpointSnapshotStore.forStreams(
                new CheckpointDirectories(disk, FileSnapshotStore.open(disk, root.resolve("snap"), GROUP)));
        return streams;
    }

    /** A checkpoint's stream, from names and contents in turn. */
    private static byte[] stream(String... namesAndContents) throws IOException {
        ByteWriter list = new ByteWriter().int32(namesAndContents.length / 2);
        ByteArrayOutputStream contents = new ByteArrayOutputStream();
        for (int i = 0; i < namesAndContents.length; i += 2) {
            byte[] content = namesAndContents[i + 1].getBytes(StandardCharsets.UTF_8);
            CRC32C checksum = new CRC32C();
            checksum.update(content);
            list.text(namesAndContents[i]).int64(content.length).int32((int) checksum.getValue());
            contents.write(content);
        }
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        new SnapshotHeader(MemberTable.EMPTY, ClientSessionTable.none(), null, true).write(out);
        out.write(new ByteWriter().bytes(list.toByteArray()).toByteArray());
        contents.writeTo(out);
        return out.toByteArray();
    }

    private void receive(long index, byte[] stream, int pieceBytes) throws IOException, StorageException {
        try (SnapshotStore.Sink sink = streams.create(GROUP, new SnapshotMetadata(index, 1, ConfState.ofVoters(1L)))) {
            for (int at = 0; at < stream.length; at += pieceBytes) {
                sink.data().write(stream, at, Math.min(pieceBytes, stream.length - at));
            }
            sink.commit();
        }
    }

    private byte[] send(long index) throws IOException, StorageException {
        try (SnapshotStore.Source source = streams.open(GROUP, new EntryId(1, index))) {
            source.data().skipNBytes(source.size() - 1);
            byte[] data = source.data().readAllBytes();
            assertThat(source.size()).isEqualTo(data.length);
            return data;
        }
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> all = Files.walk(root)) {
            return all.filter(Files::isRegularFile).sorted().toList();
        }
    }

    @Test
    void aStreamIsSplitIntoFilesAndSentAsItCame() throws Exception {
        byte[] stream = stream("empty", "", "a/b/c", "first", "d", "second", "last", "");
        for (int pieceBytes : new int[] {1, 7, stream.length}) {
            receive(5, stream, pieceBytes);
            assertThat(send(5)).isEqualTo(stream);
            assertThat(files()).hasSize(5);
            assertThat(files().get(0)).endsWith(Path.of("a/b/c")).hasContent("first");
            // Receiving it again replaces the damaged directory.
            Files.writeString(files().get(0), "wrong");
        }
        receive(6, stream(), 1);
        assertThat(send(6)).isEqualTo(stream());
    }

    @Test
    void badNamesAreRefusedAndNothingIsLeft() throws Exception {
        for (String name : List.of(
                root.resolve("absolute").toString(),
                "../up",
                "a/../../up",
                "",
                ".",
                "a//b",
                "a/",
                "a\\b",
                "C:a",
                "line\nbreak",
                "nul\0",
                "\u00e4",
                "x".repeat(256),
                "good",
                "good/below")) {
            assertThatThrownBy(() -> receive(5, stream("good", "1", name, "2"), 9))
                    .isInstanceOf(IOException.class)
                    .hasMessageMatching("the snapshot's list of files is refused: file: \".*\" must .*");
        }
        assertThat(files()).isEmpty();
    }

    @Test
    void aStreamThatContradictsItsListIsRefusedAndNothingIsLeft() throws Exception {
        byte[] stream = stream("a", "first", "b", "second");
        byte[] changed = stream.clone();
        changed[changed.length - 1]++;
        assertThatThrownBy(() -> receive(5, changed, 9)).hasMessageContaining("file b does not match its checksum");
        assertThatThrownBy(() -> receive(5, Arrays.copyOf(stream, stream.length + 1), 9))
                .hasMessageContaining("more bytes than its list");
        for (int length = SnapshotHeader.PREFIX_BYTES; length < stream.length; length++) {
            byte[] shorter = Arrays.copyOf(stream, length);
            assertThatThrownBy(() -> receive(5, shorter, 9)).hasMessageContaining("the snapshot ends");
        }
        assertThat(files()).isEmpty();
    }

    @Test
    void aCheckpointWithoutRoomIsRefusedAtItsList() throws Exception {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        new SnapshotHeader(MemberTable.EMPTY, ClientSessionTable.none(), null, true).write(out);
        new CheckpointFileList(List.of(new CheckpointFileList.File("huge", 1L << 60, 0))).write(out);
        assertThatThrownBy(() -> receive(5, out.toByteArray(), 9))
                .hasMessageContaining("the checkpoint needs " + (1L << 60) + " bytes");
        assertThat(root.resolve("checkpoints")).isEmptyDirectory();
    }

    @Test
    void aCheckpointOutlivesItsPurgeWhileItIsSent() throws Exception {
        byte[] old = stream("a", "first", "b", "second");
        receive(5, old, 9);
        try (SnapshotStore.Source source = streams.open(GROUP, new EntryId(1, 5))) {
            receive(6, stream("a", "other"), 9);
            streams.purge(GROUP, new EntryId(1, 6), 1);
            assertThat(source.data().readAllBytes()).isEqualTo(old);
        }
        assertThat(files()).hasSize(2);
    }

    @Test
    void mutatedManifestsAreReadOrRefused() throws Exception {
        new Mutations("manifests", SEED).read(stream("a/b", "", "c", ""), 20_000, 256 << 10, bytes -> {
            try {
                return CheckpointManifest.read(new ByteArrayInputStream(bytes)).files() != null;
            } catch (IOException e) {
                return false;
            }
        });
    }
}
