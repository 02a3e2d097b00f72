package dev.coracle.internal.effects.state;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.LastEvent;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.state.Envelope;
import dev.coracle.internal.state.Pieces;
import dev.coracle.internal.state.SnapshotHead;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.EntryType;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.Optional;

/** Finds the source of a group's events, and how far they reach, in a snapshot and the entries behind it. Needs no state machine. */
public final class SourceReader {
    private Origin origin = Origin.NONE;
    private EntryId last = new EntryId(0, 0);

    /** The report for a log that ends with an entry. */
    public static LastEvent lastEvent(long source, String group, EntryId last, long commit) {
        // Positions are unsigned.
        return new LastEvent(
                HexFormat.of().toHexDigits(source),
                group,
                new EffectId(last.term(), last.index(), -1),
                Math.min(commit, last.index()));
    }

    /** Reads the beginning of what follows a snapshot's head, and returns a stream that still has all of it. */
    public InputStream readSnapshot(EntryId snapshot, SnapshotHead head, InputStream rest) throws IOException {
        last = snapshot;
        if (!head.effects()) {
            return rest;
        }
        InputStream buffered = new BufferedInputStream(rest);
        buffered.mark(Integer.MAX_VALUE);
        DataInputStream effects = Pieces.readFrom(buffered);
        // The origin follows the version, in all versions.
        effects.skipNBytes(1);
        origin = Origin.read(effects);
        buffered.reset();
        // Otherwise the buffer would grow to the whole snapshot.
        buffered.mark(0);
        return buffered;
    }

    public void readEntry(Entry entry) {
        byte[] data = entry.data();
        // The entries that a restore or a recovery adds have no time, and their term is above those of the lost events.
        if (entry.type() != EntryType.NORMAL || data == null || data.length == 0 || entry.context() == null) {
            return;
        }
        last = entry.id();
        try {
            if (data[0] == Envelope.EFFECTS && EffectEntry.decode(data) instanceof EffectEntry.Begin begin) {
                origin = new Origin(
                        origin.hasBegunAs(begin.group()) ? origin.identity() : begin.identity(),
                        begin.group(),
                        origin.active() || begin.active(),
                        0);
            }
        } catch (MalformedException e) {
            // It is of a later level, or damaged. The backup's required version or its checksum tells that.
        }
    }

    /** Empty if the group's commands have no effects. */
    public Optional<LastEvent> lastEvent(long commit) {
        return origin.active()
                ? Optional.of(lastEvent(origin.identity(), origin.group(), last, commit))
                : Optional.empty();
    }
}
