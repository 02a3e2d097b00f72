package dev.coracle.wal.shared;

import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.storage.TermIndex;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Encodes and decodes a summary, which is a snapshot of the journal that all Raft groups share. A summary consists of
 * length-prefixed frames, so that it need not fit into one buffer. The first frame holds the format version and the
 * number of groups.
 */
final class JournalSnapshotCodec {
    private static final int VERSION = 1;

    /**
     * The maximum size of a block of entries in an entry file. A block is read as a whole, so it must fit into one
     * array.
     */
    private static final long MAX_SPAN_BYTES = Integer.MAX_VALUE - 8;

    private JournalSnapshotCodec() {}

    /** Returns the metadata for a snapshot that covers the shared journal up to the given index. */
    static SnapshotMetadata metadata(long index) {
        return new SnapshotMetadata(index, SharedJournal.TERM, ConfState.ofVoters(1L));
    }

    static void write(OutputStream out, List<GroupLogSnapshot> groups) throws IOException {
        FieldWriter fields = new FieldWriter();
        writeFrame(out, fields.int8(VERSION).int32(groups.size()));
        for (GroupLogSnapshot group : groups) {
            GroupLogSnapshot.Received received = group.received();
            fields.int64(group.key())
                    .state(group.state())
                    .int32(group.snapshots().size());
            group.snapshots().forEach(fields::snapshot);
            fields.int8(received == null ? 0 : 1);
            if (received != null) {
                fields.snapshot(received.snapshot());
            }
            writeFrame(out, fields);
            writeChain(out, fields, group.chain());
            if (received != null) {
                writeChain(out, fields, received.chain());
            }
        }
    }

    /**
     * Loads the groups' logs from a stored snapshot of the shared journal into {@code groups}. Does nothing for the
     * empty snapshot.
     */
    static void load(SnapshotStore summaries, long walGroup, SnapshotMetadata summary, Map<Long, GroupLog> groups)
            throws IOException, StorageException {
        if (summary.index() > 0) {
            try (SnapshotStore.Source source = summaries.open(walGroup, summary.id())) {
                read(source.data()).forEach(image -> groups.put(image.key(), new GroupLog(image)));
            }
        }
    }

    static List<GroupLogSnapshot> read(InputStream in) throws IOException {
        FieldReader head = readFrame(in);
        head.version(VERSION);
        int count = head.int32();
        head.end();
        List<GroupLogSnapshot> groups = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            groups.add(readGroup(in));
        }
        FieldReader.expect(in.read() < 0, "the end of the summary");
        return groups;
    }

    private static void writeChain(OutputStream out, FieldWriter fields, GroupLogEntries chain) throws IOException {
        List<EntryId> terms = chain.terms().toList();
        fields.int32(terms.size());
        terms.forEach(id -> fields.int64(id.term()).int64(id.index()));
        fields.int64(chain.lastIndex()).int32(chain.files().size());
        for (EntryFileMetadata file : chain.files()) {
            fields.int64(file.first()).int32(file.spans().size());
            file.spans().forEach(span -> fields.int64(span.last()).int64(span.end()));
        }
        writeFrame(out, fields);
        for (Entry entry : chain.tail()) {
            writeFrame(out, fields.entry(entry));
        }
    }

    private static GroupLogSnapshot readGroup(InputStream in) throws IOException {
        FieldReader fields = readFrame(in);
        long key = fields.int64();
        HardState state = fields.state();
        List<SnapshotMetadata> snapshots = new ArrayList<>();
        for (int left = fields.count(); left > 0; left--) {
            snapshots.add(fields.snapshot());
        }
        SnapshotMetadata pending = fields.int8() == 0 ? null : fields.snapshot();
        fields.end();
        GroupLogEntries chain = readChain(in);
        FieldReader.expect(
                state.commit() >= chain.tailIndex() - 1 && state.commit() <= chain.lastIndex(),
                "a commit index within the log");
        for (SnapshotMetadata snapshot : snapshots) {
            FieldReader.expect(chain.terms().holds(snapshot.id()), "snapshots that match the log");
        }
        if (pending == null) {
            return new GroupLogSnapshot(key, state, snapshots, chain, null);
        }
        GroupLogEntries behind = readChain(in);
        FieldReader.expect(
                pending.index() > state.commit() && pending.index() == behind.tailIndex() - 1,
                "a received snapshot between the commit index and its entries");
        return new GroupLogSnapshot(key, state, snapshots, chain, new GroupLogSnapshot.Received(pending, behind));
    }

    private static GroupLogEntries readChain(InputStream in) throws IOException {
        FieldReader fields = readFrame(in);
        TermIndex terms = readTerms(fields);
        List<EntryFileMetadata> files = new ArrayList<>();
        long filed = terms.baseIndex();
        for (int left = fields.count(); left > 0; left--) {
            EntryFileMetadata file = readFile(fields);
            boolean follows = files.isEmpty() ? file.first() <= filed + 1 : file.first() == filed + 1;
            FieldReader.expect(follows && file.last() > filed && file.last() <= terms.lastIndex(), "contiguous files");
            files.add(file);
            filed = file.last();
        }
        fields.end();
        List<Entry> tail = new ArrayList<>();
        for (long index = filed + 1; index <= terms.lastIndex(); index++) {
            FieldReader frame = readFrame(in);
            Entry entry = frame.entry();
            frame.end();
            FieldReader.expect(entry.index() == index && terms.holds(entry.id()), "entries that match the terms");
            tail.add(entry);
        }
        return new GroupLogEntries(terms, files, tail);
    }

    private static TermIndex readTerms(FieldReader fields) throws IOException {
        List<EntryId> terms = new ArrayList<>();
        EntryId previous = new EntryId(-1, -1);
        for (int left = fields.count(); left > 0; left--) {
            EntryId id = new EntryId(fields.counter(), fields.counter());
            FieldReader.expect(id.term() > previous.term() && id.index() > previous.index(), "rising terms");
            terms.add(id);
            previous = id;
        }
        long lastIndex = fields.counter();
        FieldReader.expect(!terms.isEmpty() && lastIndex >= previous.index(), "terms up to the last index");
        return TermIndex.of(terms, lastIndex);
    }

    private static EntryFileMetadata readFile(FieldReader fields) throws IOException {
        List<EntryFileMetadata.Span> spans = new ArrayList<>();
        long first = fields.counter();
        long start = 0;
        for (int left = fields.count(); left > 0; left--) {
            long last = fields.counter();
            long end = fields.counter();
            FieldReader.expect(last >= first && end > start && end - start <= MAX_SPAN_BYTES, "rising positions");
            spans.add(new EntryFileMetadata.Span(first, last, start, end));
            first = last + 1;
            start = end;
        }
        FieldReader.expect(!spans.isEmpty(), "a file with entries");
        return new EntryFileMetadata(spans);
    }

    private static void writeFrame(OutputStream out, FieldWriter fields) throws IOException {
        byte[] frame = fields.take();
        out.write(fields.int32(frame.length).take());
        out.write(frame);
    }

    private static FieldReader readFrame(InputStream in) throws IOException {
        int length = new FieldReader(in.readNBytes(Integer.BYTES)).int32();
        // A corrupt length cannot exhaust the heap, because readNBytes allocates memory only for the bytes that it
        // actually reads.
        byte[] frame = in.readNBytes(Math.max(length, 0));
        FieldReader.expect(frame.length == length, "a complete frame");
        return new FieldReader(frame);
    }
}
