package dev.coracle.internal.backup;

import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.effects.state.EffectLogEntry;
import dev.coracle.internal.effects.state.VerifiedDigestIndexStore;
import dev.coracle.internal.state.EntryEnvelope;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;

/**
 * Finds the range of the effect digests in a backup. An effect digest is a checksum in the log over the events,
 * messages and timers that commands have produced. A restored member is treated as having already matched all digests
 * in the backup. Therefore, if its application produces different effects when it replays the log, the member fails to
 * start.
 */
public final class BackupDigestRangeFinder {
    private long last;

    /** Reads the next entry of the backup, and returns that entry. */
    public Entry take(Entry entry) {
        byte[] data = entry.data();
        if (entry.type() == EntryType.NORMAL && data != null && data.length > 0 && data[0] == EntryEnvelope.EFFECTS) {
            try {
                if (EffectLogEntry.decode(data) instanceof EffectLogEntry.Digest digest) {
                    last = Math.max(last, digest.last());
                }
            } catch (MalformedException e) {
                // Ignore an entry that is corrupt or has a newer format. The restore detects both cases elsewhere, from
                // the backup's checksum and its required version.
            }
        }
        return entry;
    }

    public VerifiedDigestIndexStore.Range range() {
        return new VerifiedDigestIndexStore.Range(0, last);
    }
}
