package dev.coracle.internal.state.directory;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChangeCodec;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeTransition;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.InvalidConfChangeException;
import dev.coracle.raft.MemoryStorage;
import dev.coracle.raft.RaftConfig;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.Snapshot;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.shared.ReadOnlyGroupLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Computes a cluster's configuration from a stored snapshot and the changes in the log after it. */
public final class MembershipLogReplayer {
    private final RawNode node;
    private final Consumer<String> warnings;
    private final ConfChangeCodec codec;
    private ConfState state;

    /**
     * Creates a replayer that starts from the snapshot's configuration, or from {@code initial} if the snapshot is
     * empty.
     *
     * @param initial the configuration that was in effect before the first log entry; the log does not record it
     * @param codec the encoding of configuration changes
     */
    public MembershipLogReplayer(
            SnapshotMetadata snapshot, ConfState initial, ConfChangeCodec codec, Consumer<String> warnings) {
        this.warnings = warnings;
        this.codec = codec;
        boolean hasSnapshot = snapshot.index() > 0;
        this.state = hasSnapshot ? snapshot.confState() : initial;
        MemoryStorage storage = new MemoryStorage();
        if (hasSnapshot) {
            storage.applySnapshot(new Snapshot(snapshot, Bytes.EMPTY));
        } else if (!initial.equals(ConfState.EMPTY)) {
            storage.applySnapshot(new Snapshot(new SnapshotMetadata(0, 0, initial), Bytes.EMPTY));
        }
        // This node never runs; it only applies configuration changes.
        this.node = new RawNode(RaftConfig.builder()
                .id(1)
                .storage(storage)
                .codec(codec)
                .random(bound -> 0)
                .build());
    }

    /**
     * Returns the configuration at the commit index.
     *
     * @param initial the configuration before the first entry, which is not in the log
     * @param codec the encoding of configuration changes
     */
    public static ConfState at(
            ReadOnlyGroupLog contents, ConfState initial, ConfChangeCodec codec, Consumer<String> warnings)
            throws StorageException, IOException {
        MembershipLogReplayer members = new MembershipLogReplayer(contents.snapshot(), initial, codec, warnings);
        contents.entries()
                .read(contents.snapshot().index() + 1, contents.hardState().commit(), members::apply);
        return members.state;
    }

    /** Returns the configuration after the entries applied so far. */
    public ConfState state() {
        return state;
    }

    /**
     * Returns the changes that make a survivor the only member. They first end a joint configuration, and do not begin
     * one, because it would need the votes of the lost members.
     */
    public List<ConfChangeV2> changesToKeepOnly(long survivor, Bytes details) {
        List<ConfChangeV2> changes = new ArrayList<>();
        if (state.isJoint()) {
            changes.add(ConfChangeV2.LEAVE_JOINT);
        }
        changes.add(change(ConfChangeType.ADD_NODE, survivor, details));
        for (long id : MemberIds.allOf(state)) {
            if (id != survivor) {
                changes.add(change(ConfChangeType.REMOVE_NODE, id, Bytes.EMPTY));
            }
        }
        return changes;
    }

    /** Returns a configuration change that affects one member. */
    public static ConfChangeV2 change(ConfChangeType type, long member, Bytes details) {
        return new ConfChangeV2(ConfChangeTransition.AUTO, List.of(new ConfChangeSingle(type, member)), details);
    }

    /** Applies the next entry if it is a configuration change. */
    public void apply(Entry entry) {
        if (entry.type() == EntryType.NORMAL) {
            return;
        }
        try {
            state = node.applyConfChange(codec.decode(entry));
        } catch (ConfChangeCodec.MalformedException | InvalidConfChangeException e) {
            warnings.accept(
                    "the configuration change at index " + entry.index() + " changes nothing: " + e.getMessage());
        }
    }
}
