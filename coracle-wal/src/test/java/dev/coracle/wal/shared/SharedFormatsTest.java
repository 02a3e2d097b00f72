package dev.coracle.wal.shared;

import static dev.coracle.contracts.Samples.entries;
import static dev.coracle.contracts.Samples.entry;
import static dev.coracle.contracts.Samples.snapshot;
import static dev.coracle.contracts.Samples.state;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.contracts.Mutations;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Entry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.HashMap;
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
        FieldWriter out = new FieldWriter().int8(JournalRecords.VERSION);
        entries(1, 1, 4, 3).forEach(each -> JournalRecords.entry(out, KEY, each));
        out.raw(JournalRecords.state(KEY, state(1, 2, 3))).raw(JournalRecords.snapshot(KEY, snapshot(1, 1)));
        out.raw(JournalRecords.abandon(KEY)).raw(JournalRecords.snapshot(KEY, snapshot(9, 2)));
        JournalRecords.entry(out, KEY, entry(2, 10, 3));
        return out.raw(JournalRecords.drop(KEY + 1)).take();
    }

    @Test
    void journalEntries() throws IOException {
        fuzz("journal entry", journalEntry(), bytes -> JournalRecords.replay(bytes, new HashMap<>()));
    }

    @Test
    void summaries() throws IOException {
        Map<Long, GroupLog> groups = new HashMap<>();
        JournalRecords.replay(journalEntry(), groups);
        GroupImage image = groups.values().iterator().next().copy();
        image.chain().adopt(List.of(new EntryFile(List.of(new EntryFile.Span(1, 2, 0, 73)))));
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Summary.write(out, List.of(image));

        fuzz("summary", out.toByteArray(), bytes -> Summary.read(new ByteArrayInputStream(bytes)));
    }

    @Test
    void entryFilesNeverYieldOtherEntries() throws IOException, StorageException {
        SharedFixture log = new SharedFixture(SharedFixture.TINY);
        EntryFiles files = new EntryFiles(log.disk, SharedFixture.ROOT, 2_000);
        List<Entry> written = entries(1, 1, 3, 5);
        EntryFile.Span span = files.append(KEY, List.of(), written).get(0).spanOf(1);
        byte[] sound = Objects.requireNonNull(log.sim.durableBytes(files.pathOf(KEY, 1), 0, 2_000));

        fuzz(
                "entry file",
                sound,
                bytes -> assertThat(EntryFiles.decode(KEY, span, bytes)).isEqualTo(written));
    }

    @Test
    void anUnknownVersionIsNamed() {
        assertThatThrownBy(() -> JournalRecords.replay(new byte[] {2}, new HashMap<>()))
                .hasMessageContaining("format version 2");
    }
}
