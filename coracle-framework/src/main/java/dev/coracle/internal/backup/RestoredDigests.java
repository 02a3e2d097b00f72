package dev.coracle.internal.backup;

import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.effects.state.EffectEntry;
import dev.coracle.internal.effects.state.MatchedDigestStore;
import dev.coracle.internal.state.EntryEnvelope;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;

/**
 * Finds the range of the effect digests in a backup. A restored member counts as having matched all of them, so an application with different
 * effects is refused at its start.
 */
public final class RestoredDigests {
    private long last;

    /** Reads the next entry of the backup, and returns that entry. */
    public Entry take(Entry entry) {
        byte[] data = entry.data();
        if (entry.type() == EntryType.NORMAL && data != null && data.length > 0 && data[0] == EntryEnvelope.EFFECTS) {
            try {
                if (EffectEntry.decode(data) instanceof EffectEntry.Digest digest) {
                    last = Math.max(last, digest.last());
                }
            } catch (MalformedException e) {
                // Ignore an entry that is damaged or of a later level. The backup's checksum or required version
                // reports that.
            }
        }
        return entry;
    }

    public MatchedDigestStore.Range range() {
        return new MatchedDigestStore.Range(0, last);
    }
}
