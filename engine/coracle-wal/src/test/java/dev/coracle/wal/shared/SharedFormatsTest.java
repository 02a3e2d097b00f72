package dev.coracle.wal.shared;

import static dev.coracle.contracts.Samples.entries;
import static dev.coracle.contracts.Samples.entry;
import static dev.coracle.contracts.Samples.snapshot;
import static dev.coracle.contracts.Samples.state;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.node.StorageException;
import dev.coracle.raft.Entry;
import dev.coracle.testsupport.Mutations;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** The parsers either accept mutated input or refuse it with an {@link IOException}. */
final class SharedFormatsTest {
    private static final long SEED = 20261228;
    private static final int ROUNDS = 3_000;
    private static final long KEY = 7;

    private interface Parser {
        void parse(byte[] bytes) throws IOException;
    }

    private static void fuzz(String what, byte[] sound, Parser parser) throws IOException {
        parser.parse(sound);
        Mutations mutations = new Mutations(what, SEED);
        int refused = 0;
        for (int round = 0; round < ROUNDS; round++) {
            try {
                parser.parse(mutations.mutated(sound));
            } catch (IOException e) {
                refused++;
            }
        }
        assertThat(refused).isGreaterThan(ROUNDS / 4);
    }

    private static byte[] journalEntry() {
        FieldWriter out = new FieldWriter().int8(JournalRecordCodec.VERSION);
        entries(1, 1, 4, 3).forEach(each -> JournalRecordCodec.entry(out, KEY, each));
        JournalRecordCodec.state(out, KEY, state(1, 2, 3));
        out.raw(JournalRecordCodec.snapshot(KEY, snapshot(1, 1)));
        out.raw(JournalRecordCodec.abandon(KEY)).raw(JournalRecordCodec.snapshot(KEY, snapshot(9, 2)));
        JournalRecordCodec.entry(out, KEY, entry(2, 10, 3));
        return out.raw(JournalRecordCodec.drop(KEY + 1)).take();
    }

    @Test
    void journalEntries() throws IOException {
        fuzz("journal entry", journalEntry(), bytes -> JournalRecordCodec.replay(bytes, new HashMap<>()));
    }

    private static byte[] summary() throws IOException {
        Map<Long, GroupLog> groups = new HashMap<>();
        JournalRecordCodec.replay(journalEntry(), groups);
        GroupLogSnapshot image = Objects.requireNonNull(groups.get(KEY)).copy();
        image.chain().adopt(List.of(new EntryFileMetadata(List.of(new EntryFileMetadata.Span(1, 2, 0, 73)))));
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        JournalSnapshotCodec.write(out, List.of(image));
        return out.toByteArray();
    }

    @Test
    void summaries() throws IOException {
        fuzz("summary", summary(), bytes -> JournalSnapshotCodec.read(new ByteArrayInputStream(bytes)));
    }

    @Test
    void entryFilesNeverYieldOtherEntries() throws IOException, StorageException {
        SharedFixture log = new SharedFixture(SharedFixture.TINY);
        EntryFileStore files = new EntryFileStore(log.disk, new HostDirectoryLayout(SharedFixture.ROOT), 2_000);
        List<Entry> written = entries(1, 1, 3, 5);
        EntryFileMetadata.Span span =
                files.append(KEY, List.of(), 0, written).get(0).spanOf(1);
        byte[] sound = Objects.requireNonNull(log.sim.durableBytes(files.pathOf(KEY, 1), 0, 2_000));

        fuzz(
                "entry file",
                sound,
                bytes -> assertThat(EntryFileStore.decode(KEY, span, bytes)).isEqualTo(written));
    }

    /** The bytes that the first version of each format wrote. They must stay readable. */
    @Test
    void theFixturesAreRead() throws IOException {
        Map<Long, GroupLog> groups = new HashMap<>();
        JournalRecordCodec.replay(fixture("journal-entry"), groups);
        GroupLogSnapshot replayed = Objects.requireNonNull(groups.get(KEY)).copy();
        GroupLogSnapshot summarized = JournalSnapshotCodec.read(new ByteArrayInputStream(fixture("summary")))
                .get(0);

        for (GroupLogSnapshot image : List.of(replayed, summarized)) {
            assertThat(image.state()).isEqualTo(state(1, 2, 3));
            assertThat(image.snapshots()).containsExactly(snapshot(1, 1));
            assertThat(image.chain().tail()).endsWith(entry(1, 3, 3), entry(1, 4, 3));
            assertThat(Objects.requireNonNull(image.received()).chain().tail()).containsExactly(entry(2, 10, 3));
        }
        EntryFileMetadata.Span span = summarized.chain().files().get(0).spanOf(1);
        assertThat(EntryFileStore.decode(KEY, span, fixture("entries"))).isEqualTo(entries(1, 1, 2, 3));
    }

    private static byte[] fixture(String name) throws IOException {
        try (InputStream in = Objects.requireNonNull(SharedFormatsTest.class.getResourceAsStream(name + "-1.hex"))) {
            return HexFormat.of().parseHex(new String(in.readAllBytes(), StandardCharsets.US_ASCII).strip());
        }
    }

    @Test
    void anUnknownVersionIsNamed() {
        assertThatThrownBy(() -> JournalRecordCodec.replay(new byte[] {2}, new HashMap<>()))
                .hasMessageContaining("format version 2");
    }
}
