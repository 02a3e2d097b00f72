package dev.coracle.node.internal.storage;

import dev.coracle.node.KeptState;
import dev.coracle.node.LogStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.internal.base.NodeLifecycle;
import dev.coracle.node.internal.base.NodeMemoryQuotas;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.work.LogReadTask;
import dev.coracle.node.storage.TermIndex;
import dev.coracle.raft.Check;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.HardState;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.SnapshotMetadata;
import java.util.List;
import org.jctools.queues.atomic.SpscAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/** Reads a node's state from its log at startup, and repairs what a crash in the middle of a write may have left. */
public final class StartupLogRecovery {
    private StartupLogRecovery() {}

    /**
     * Recovers the node's state from its log. If the entries cannot be read, marks the node as failed, so that it never
     * starts working.
     */
    public static StoredLog recover(
            NodeSettings settings,
            LogStore log,
            SpscAtomicArrayQueue<LogReadTask> fetches,
            Runnable wakeReader,
            NodeMemoryQuotas quotas,
            NodeLifecycle lifecycle) {
        LogStore.Recovered found = log.recover(settings.group);
        HardState hardState = found.hardState();
        if (found.snapshot().index() == 0 && !settings.initialConfiguration.equals(ConfState.EMPTY)) {
            found = new LogStore.Recovered(
                    hardState,
                    new SnapshotMetadata(0, 0, settings.initialConfiguration),
                    found.terms(),
                    found.lastIndex());
        }
        if (hardState.isEmpty() && settings.firstLeader != RawNode.NONE) {
            // The configured firstLeader leads term 1 without an election. Record a vote for that node, so that this
            // node cannot vote for another one in term 1.
            hardState = new HardState(1, settings.firstLeader, 0);
        }
        if (hardState.isEmpty() && found.snapshot().index() == 0) {
            // The log has no hard state, so the node's very first write never completed. Discard any entries, because
            // none of them was synced or acknowledged.
            found = new LogStore.Recovered(
                    hardState, found.snapshot(), List.of(found.terms().get(0)), 0);
        }
        long lastTerm = found.terms().get(found.terms().size() - 1).term();
        long term = hardState.term();
        long vote = hardState.vote();
        if (lastTerm > term) {
            // The node crashed after writing entries of a new term, but before writing that term to its hard state. A
            // vote is sent only once it is stored, so this node has not voted in the new term.
            term = lastTerm;
            vote = RawNode.NONE;
        }
        Check.that(
                hardState.commit() <= found.lastIndex(),
                "the log ends at %d, and up to %d was committed",
                found.lastIndex(),
                hardState.commit());
        KeptState kept = usable(settings.keptState, found);
        // An applied entry is committed, even if the stored commit index lags behind.
        long commit =
                Math.max(hardState.commit(), kept == null ? 0 : kept.applied().index());
        try {
            commit = provenCommit(settings, log, commit, found.lastIndex());
        } catch (StorageException e) {
            lifecycle.fail(e);
        }
        return new StoredLog(
                settings, log, found, new HardState(term, vote, commit), kept, fetches, wakeReader, quotas);
    }

    /** Returns the offered state if it ends at the recovered snapshot or at a later entry of the log, or else null. */
    private static @Nullable KeptState usable(@Nullable KeptState offered, LogStore.Recovered found) {
        if (offered == null || found.snapshot().index() == 0) {
            return null;
        }
        return TermIndex.of(found.terms(), found.lastIndex())
                        .holds(offered.applied().id())
                ? new KeptState(offered.applied(), found.snapshot(), offered.snapshotBytes(), offered.logBytes())
                : null;
    }

    /**
     * Returns the stored commit index, or the index of the log's second-to-last configuration change if that is higher.
     * That change is known to be committed, because a leader appends a change only after the previous one is committed.
     *
     * <p>With the stored index alone, a node that crashed before updating it could hold an election under a
     * configuration that is two changes old. That is unsafe, because a majority of that configuration need not overlap
     * with a majority of the current one.
     */
    private static long provenCommit(NodeSettings settings, LogStore log, long stored, long lastIndex)
            throws StorageException {
        long proven = stored;
        long lastChange = stored;
        for (long next = stored + 1; next <= lastIndex; ) {
            List<Entry> page = log.read(settings.group, next, lastIndex + 1, settings.maxApplyingBytes);
            Check.that(!page.isEmpty(), "the log ends at %d, and entry %d cannot be read", lastIndex, next);
            for (Entry entry : page) {
                if (entry.type() != EntryType.NORMAL) {
                    proven = lastChange;
                    lastChange = entry.index();
                }
            }
            next += page.size();
        }
        return proven;
    }
}
