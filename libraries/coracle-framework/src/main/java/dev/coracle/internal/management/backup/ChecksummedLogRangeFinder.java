package dev.coracle.internal.management.backup;

import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.state.effects.ChecksumVerificationProgressFile;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;

/**
 * Finds the range of log entries that the effect digests in a backup cover. An effect digest is a log entry with a
 * checksum of the events, messages and timers that earlier commands produced.
 *
 * <p>A member that is restored from the backup records this range as already verified. If its application then produces
 * different effects while replaying these entries, the member refuses to start.
 */
public final class ChecksummedLogRangeFinder {
    private long last;

    /**
     * Inspects the next log entry of the backup, and extends the range if the entry is an effect digest. Returns the
     * entry unchanged.
     */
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

    public ChecksumVerificationProgressFile.Range range() {
        return new ChecksumVerificationProgressFile.Range(0, last);
    }
}
