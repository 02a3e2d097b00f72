package dev.coracle.internal.management.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.internal.foundation.records.ClassSchemas;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.foundation.records.SchemaChanges;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.SnapshotMetadata;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Pins the bytes of a schema in a backup. The file {@code shape} and a map's schema key use the same encoding. */
class BackupSchemaEntryTest {
    record Order(String item, int count) {}

    record Swapped(int count, String item) {}

    private static final String BACKUP =
            "436f72614261636b000000010000005100000000000000010000000000000000000000010000000000000001000000000000"
                    + "0000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000002000000"
                    + "0a08001003180122020107000000f908001003180232f001436f72615368617065011f7176e803040209636f6d6d616e6473"
                    + "0341736e617073686f74206465762e636f7261636c652e696e7465726e616c2e6261636b75702e4261636b7570536368656d"
                    + "61456e74727954657374244f7264657206031772656e616d65642073686170652d34353131653764300c0804077265636f72"
                    + "64064f726465720303056974656d020306636f756e74040307537472696e6707537472696e6703056c6f6e6704696e740407"
                    + "7265636f7264064f726465720303056974656d080306636f756e740a0307537472696e6707537472696e6703056c6f6e6704"
                    + "696e740305566f696405566f6964f23f37e5";

    private static final Entry COMMAND = new Entry(3, 1, EntryType.NORMAL, new byte[] {1, 7});

    private static WriterSchema schema() {
        Codec<Order> orders = Codec.records(Order.class);
        // The fixed bytes contain this name of the class.
        String name = "dev.coracle.internal.backup.BackupSchemaEntryTest$Order";
        return WriterSchema.of(CodecSchema.of(orders, Codec.utf8(), null))
                .withSnapshots(ClassSchemas.of(List.of(Order.class)).withNames(actual -> name))
                .plusRenames(Set.of("shape-4511e7d0"));
    }

    @Test
    void theSchemaKeepsItsBytes() throws Exception {
        SnapshotMetadata none = new SnapshotMetadata(0, 0, ConfState.EMPTY);
        BackupHeader head =
                new BackupHeader(1, "", 1, 1, "", none, 0, 1, "", schema().withAccepted(Set.of("shape-00000000")));
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        GroupBackupFormat.write(head, InputStream.nullInputStream(), sink -> sink.accept(COMMAND), out);
        assertThat(HexFormat.of().formatHex(out.toByteArray())).isEqualTo(BACKUP);
    }

    @Test
    void aReaderSeparatesTheSchemaFromTheEntries() throws Exception {
        GroupBackupFormat.Reader reader = new GroupBackupFormat.Reader(
                new ByteArrayInputStream(HexFormat.of().parseHex(BACKUP)));
        List<Entry> entries = new ArrayList<>();
        reader.readEntries(entries::add);

        assertThat(entries).containsExactly(COMMAND);
        assertThat(reader.head().lastIndex()).isEqualTo(1);
        assertThat(reader.head().schema()).isEqualTo(schema());
        CodecSchema swapped = CodecSchema.of(Codec.records(Swapped.class), Codec.utf8(), null);
        assertThat(SchemaChanges.of(reader.head().schema().declared(), swapped).list())
                .hasSize(2);
    }
}
