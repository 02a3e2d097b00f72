package dev.coracle.codec.internal;

import dev.coracle.codec.CodecException;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChangeCodec;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.HardState;
import dev.coracle.raft.Message;
import dev.coracle.raft.MessageType;
import dev.coracle.raft.Snapshot;
import dev.coracle.raft.SnapshotMetadata;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The messages and field numbers that the etcd and raft-rs formats share. The formats differ in which fields they
 * write.
 */
abstract class RaftFormat implements MessageCodec {
    private static final EntryType[] ENTRY_TYPES = EntryType.values();

    private final Presence presence;
    private final ConfChangeCodec confChanges;
    private final ProtobufCodec<HardState> hardStates;
    private final ProtobufCodec<ConfState> confStates;
    private final ProtobufCodec<SnapshotMetadata> snapshotMetadata;
    private final ProtobufCodec<Snapshot> snapshots;
    private final ProtobufCodec<Entry> entries;
    private final ProtobufCodec<Message> messages;

    /** Creates a format that supports the message types up to and including {@code lastType}. */
    RaftFormat(String dialect, Presence presence, ConfChangeCodec confChanges, MessageType lastType) {
        this.presence = presence;
        this.confChanges = confChanges;
        this.hardStates = new HardStateCodec();
        this.confStates = new ConfStateCodec();
        this.snapshotMetadata = new SnapshotMetadataCodec();
        this.snapshots = new SnapshotCodec();
        this.entries = new EntryCodec();
        this.messages = new MessageFormat(dialect, presence, lastType, entries, snapshots);
    }

    @Override
    public final ProtobufCodec<Message> messages() {
        return messages;
    }

    @Override
    public final ProtobufCodec<Entry> entries() {
        return entries;
    }

    @Override
    public final ProtobufCodec<HardState> hardStates() {
        return hardStates;
    }

    @Override
    public final ProtobufCodec<ConfState> confStates() {
        return confStates;
    }

    @Override
    public final ProtobufCodec<SnapshotMetadata> snapshotMetadata() {
        return snapshotMetadata;
    }

    @Override
    public final ProtobufCodec<Snapshot> snapshots() {
        return snapshots;
    }

    @Override
    public final ConfChangeCodec confChanges() {
        return confChanges;
    }

    private final class EntryCodec extends ProtobufCodec<Entry> {
        EntryCodec() {
            super(presence);
        }

        /**
         * Returns an entry's encoded size without measuring it, by adjusting the cached {@link Entry#encodedSize}.
         * Returns -1 if the cached size cannot be used, because this format omits a zero or empty field of the entry.
         */
        @Override
        public int knownSize(Entry entry) {
            if (presence == Presence.EXPLICIT) {
                return entry.encodedSize() + (entry.type() == EntryType.NORMAL ? 2 : 0);
            }
            byte @Nullable [] context = entry.context();
            boolean omitsFields = entry.term() == 0
                    || entry.index() == 0
                    || entry.isEmpty()
                    || (context != null && context.length == 0);
            return omitsFields ? -1 : entry.encodedSize();
        }

        @Override
        protected void write(Entry entry, ProtobufWriter out) throws IOException {
            out.uint64(1, entry.type().ordinal());
            out.uint64(2, entry.term());
            out.uint64(3, entry.index());
            out.bytes(4, entry.data());
            out.bytes(6, entry.context());
        }

        @Override
        protected Entry read(ProtobufReader in) throws CodecException {
            EntryType type = EntryType.NORMAL;
            long term = 0;
            long index = 0;
            byte @Nullable [] data = null;
            byte @Nullable [] context = null;
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> type = in.constant(ENTRY_TYPES, "Entry.type");
                    case 2 -> term = in.counter("Entry.term");
                    case 3 -> index = in.counter("Entry.index");
                    case 4 -> data = in.bytes("Entry.data");
                    case 6 -> context = in.sharedBytes("Entry.context");
                    default -> in.skip();
                }
            }
            return new Entry(term, index, type, data, context);
        }
    }

    private final class HardStateCodec extends ProtobufCodec<HardState> {
        HardStateCodec() {
            super(presence);
        }

        @Override
        protected void write(HardState state, ProtobufWriter out) throws IOException {
            out.uint64(1, state.term());
            out.uint64(2, state.vote());
            out.uint64(3, state.commit());
        }

        @Override
        protected HardState read(ProtobufReader in) throws CodecException {
            long term = 0;
            long vote = 0;
            long commit = 0;
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> term = in.counter("HardState.term");
                    case 2 -> vote = in.uint64("HardState.vote");
                    case 3 -> commit = in.counter("HardState.commit");
                    default -> in.skip();
                }
            }
            return new HardState(term, vote, commit);
        }
    }

    private final class ConfStateCodec extends ProtobufCodec<ConfState> {
        ConfStateCodec() {
            super(presence);
        }

        @Override
        protected void write(ConfState state, ProtobufWriter out) throws IOException {
            out.uint64s(1, state.voters());
            out.uint64s(2, state.learners());
            out.uint64s(3, state.votersOutgoing());
            out.uint64s(4, state.learnersNext());
            out.bool(5, state.autoLeave());
        }

        @Override
        protected ConfState read(ProtobufReader in) throws CodecException {
            List<Long> voters = new ArrayList<>();
            List<Long> learners = new ArrayList<>();
            List<Long> votersOutgoing = new ArrayList<>();
            List<Long> learnersNext = new ArrayList<>();
            boolean autoLeave = false;
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> in.uint64s(voters, "ConfState.voters");
                    case 2 -> in.uint64s(learners, "ConfState.learners");
                    case 3 -> in.uint64s(votersOutgoing, "ConfState.voters_outgoing");
                    case 4 -> in.uint64s(learnersNext, "ConfState.learners_next");
                    case 5 -> autoLeave = in.bool("ConfState.auto_leave");
                    default -> in.skip();
                }
            }
            return new ConfState(voters, learners, votersOutgoing, learnersNext, autoLeave);
        }
    }

    private final class SnapshotMetadataCodec extends ProtobufCodec<SnapshotMetadata> {
        SnapshotMetadataCodec() {
            super(presence);
        }

        @Override
        protected void write(SnapshotMetadata metadata, ProtobufWriter out) throws IOException {
            if (presence == Presence.EXPLICIT || !metadata.confState().equals(ConfState.EMPTY)) {
                out.message(1, confStates, metadata.confState());
            }
            out.uint64(2, metadata.index());
            out.uint64(3, metadata.term());
        }

        @Override
        protected SnapshotMetadata read(ProtobufReader in) throws CodecException {
            ConfState confState = ConfState.EMPTY;
            long index = 0;
            long term = 0;
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> confState = in.message(confStates, "SnapshotMetadata.conf_state");
                    case 2 -> index = in.counter("SnapshotMetadata.index");
                    case 3 -> term = in.counter("SnapshotMetadata.term");
                    default -> in.skip();
                }
            }
            return new SnapshotMetadata(index, term, confState);
        }
    }

    private final class SnapshotCodec extends ProtobufCodec<Snapshot> {
        SnapshotCodec() {
            super(presence);
        }

        @Override
        protected void write(Snapshot snapshot, ProtobufWriter out) throws IOException {
            out.bytes(1, snapshot.hasData() ? snapshot.data() : Bytes.EMPTY);
            if (presence == Presence.EXPLICIT || !snapshot.metadata().equals(SnapshotMetadata.EMPTY)) {
                out.message(2, snapshotMetadata, snapshot.metadata());
            }
        }

        @Override
        protected Snapshot read(ProtobufReader in) throws CodecException {
            Bytes data = Bytes.EMPTY;
            SnapshotMetadata metadata = SnapshotMetadata.EMPTY;
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> data = Bytes.of(in.bytes("Snapshot.data"));
                    case 2 -> metadata = in.message(snapshotMetadata, "Snapshot.metadata");
                    default -> in.skip();
                }
            }
            return new Snapshot(metadata, data);
        }
    }
}
