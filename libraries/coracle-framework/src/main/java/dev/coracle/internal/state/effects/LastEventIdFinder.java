package dev.coracle.internal.state.effects;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.LastEvent;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.state.machine.ChunkedSnapshotSection;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.internal.state.machine.SnapshotHeader;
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
 * Finds two values in a group's stored data: its identity as a source of events, and an upper bound on the IDs of
 * those events. It reads a snapshot and the later log entries, and needs no state machine.
 */
public final class LastEventIdFinder {
    private EventSourceIdentity origin = EventSourceIdentity.NONE;
    private EntryId last = new EntryId(0, 0);

    /**
     * Returns an upper bound on the IDs of the events that a group has emitted, given that its log ends with the entry
     * {@code last}.
     */
    public static LastEvent lastEvent(long source, String group, EntryId last, long commit) {
        // The last part of an event ID is compared as an unsigned number, so -1 is its maximum.
        return new LastEvent(
                HexFormat.of().toHexDigits(source),
                group,
                new EffectId(last.term(), last.index(), -1),
                Math.min(commit, last.index()));
    }

    /**
     * Reads the source ID under which the group publishes events. {@code rest} is the snapshot's data after its header.
     * Returns a stream from which all of {@code rest} can be read again.
     */
    public InputStream readSnapshot(EntryId snapshot, SnapshotHeader head, InputStream rest) throws IOException {
        last = snapshot;
        if (!head.effects()) {
            return rest;
        }
        InputStream buffered = new BufferedInputStream(rest);
        buffered.mark(Integer.MAX_VALUE);
        DataInputStream effects = ChunkedSnapshotSection.readFrom(buffered);
        // Skip the version byte. In every format version, the event source identity comes next.
        effects.skipNBytes(1);
        origin = EventSourceIdentity.read(effects);
        buffered.reset();
        // Clear the stream's mark, or the buffer would grow to hold the whole snapshot.
        buffered.mark(0);
        return buffered;
    }

    public void readEntry(Entry entry) {
        byte[] data = entry.data();
        if (entry.type() != EntryType.NORMAL || data == null || data.length == 0) {
            return;
        }
        // Skip entries without a timestamp (a null context). A restore or recovery appends such entries in a new,
        // higher term. Event IDs are ordered by term, so using such an entry for the last event ID would make lost
        // events appear to have survived.
        if (entry.context() != null) {
            last = entry.id();
        }
        try {
            EffectLogEntry decoded = data[0] == EntryEnvelope.EFFECTS ? EffectLogEntry.decode(data) : null;
            if (decoded instanceof EffectLogEntry.Begin begin) {
                origin = origin.after(begin);
            } else if (decoded instanceof EffectLogEntry.Release release) {
                origin = origin.after(release);
            }
        } catch (MalformedException e) {
            // The entry is damaged or has a newer format. Ignore it here. The backup's checksum reveals damage, and the
            // backup's required version reveals a newer format.
        }
    }

    public EventSourceIdentity origin() {
        return origin;
    }

    /**
     * Returns an upper bound on the IDs of the events that the group has produced. The result is empty if the group
     * uses no effects.
     */
    public Optional<LastEvent> lastEvent(long commit) {
        return origin.active()
                ? Optional.of(lastEvent(origin.identity(), origin.group(), last, commit))
                : Optional.empty();
    }
}
