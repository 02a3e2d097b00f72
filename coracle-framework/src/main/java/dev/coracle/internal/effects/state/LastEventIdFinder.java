package dev.coracle.internal.effects.state;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.LastEvent;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.state.ChunkedSnapshotSection;
import dev.coracle.internal.state.EntryEnvelope;
import dev.coracle.internal.state.SnapshotHeader;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.EntryType;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.Optional;

/**
 * Reads a snapshot and the log entries after it, without a state machine, to find a group's ID as an event source and
 * an upper bound on the IDs of its events.
 */
public final class LastEventIdFinder {
    private EffectSourceIdentity origin = EffectSourceIdentity.NONE;
    private EntryId last = new EntryId(0, 0);

    /** Returns an upper bound on the IDs of the events that a log ending with the given entry can have produced. */
    public static LastEvent lastEvent(long source, String group, EntryId last, long commit) {
        // Positions are unsigned, so -1 is the highest position.
        return new LastEvent(
                HexFormat.of().toHexDigits(source),
                group,
                new EffectId(last.term(), last.index(), -1),
                Math.min(commit, last.index()));
    }

    /**
     * Reads the group's origin from the data after a snapshot's header, and returns a stream that still contains all of
     * that data.
     */
    public InputStream readSnapshot(EntryId snapshot, SnapshotHeader head, InputStream rest) throws IOException {
        last = snapshot;
        if (!head.effects()) {
            return rest;
        }
        InputStream buffered = new BufferedInputStream(rest);
        buffered.mark(Integer.MAX_VALUE);
        DataInputStream effects = ChunkedSnapshotSection.readFrom(buffered);
        // The origin follows the version, in all versions.
        effects.skipNBytes(1);
        origin = EffectSourceIdentity.read(effects);
        buffered.reset();
        // Clear the mark, or the buffer would grow to hold the whole snapshot.
        buffered.mark(0);
        return buffered;
    }

    public void readEntry(Entry entry) {
        byte[] data = entry.data();
        // Skip entries without a timestamp, which a restore or a recovery adds. Their term is higher than that of the
        // lost events, so the upper bound would wrongly include those events.
        if (entry.type() != EntryType.NORMAL || data == null || data.length == 0 || entry.context() == null) {
            return;
        }
        last = entry.id();
        try {
            if (data[0] == EntryEnvelope.EFFECTS && EffectLogEntry.decode(data) instanceof EffectLogEntry.Begin begin) {
                origin = new EffectSourceIdentity(
                        origin.hasBegunAs(begin.group()) ? origin.identity() : begin.identity(),
                        begin.group(),
                        origin.active() || begin.active(),
                        0);
            }
        } catch (MalformedException e) {
            // Ignore an entry that is damaged or has a newer format. Checking the backup's checksum or required version
            // detects those cases.
        }
    }

    /** Returns an upper bound on the IDs of the group's events, or empty if the group's commands have no effects. */
    public Optional<LastEvent> lastEvent(long commit) {
        return origin.active()
                ? Optional.of(lastEvent(origin.identity(), origin.group(), last, commit))
                : Optional.empty();
    }
}
