package dev.coracle.internal.state.effects;

import dev.coracle.raft.Check;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Holds a digest (hash) of each command's effects until the leader has recorded that digest in the log. Members compare
 * digests to verify that they computed the same effects.
 *
 * <p>A digest covers each effect's ID, the topic of an event, the recipient of a message, and the name and due time of
 * a timer. It omits the payloads, whose encodings may change. The digest function is part of the log format. Not
 * thread-safe.
 */
final class EffectDigestBuffer {
    /**
     * The maximum number of buffered checksums. Each covers the effects of one command. The limit is reached only if
     * the leader keeps appending commands without logging their checksums. The buffered checksums are then dropped
     * unverified.
     */
    private static final int MAX_COMMANDS = 1 << 18;

    private record OfCommand(long index, long digest) {}

    /**
     * The digests (hashes) of commands' effects that are not yet recorded in the log. Their log indexes are ascending,
     * and greater than {@link #recorded}.
     */
    private final Deque<OfCommand> open = new ArrayDeque<>();

    /**
     * The log index up to which digests (hashes) of the entries' effects have been recorded in the log. It is 0 until
     * the group has switched to level 8, which introduced digests.
     */
    private volatile long recorded;

    /**
     * The index of the last fully applied log entry that could have produced effects, whether or not it did. An entry
     * without effects counts because members must also agree that it produced none.
     */
    private volatile long last;

    // The next two fields describe the log entry that is being applied: whether add() was called for it, and its digest
    // so far. Only the applier thread accesses them.
    private boolean touched;
    private long current;

    /** Returns the digest of one event, message or timer. A log entry's digest is the sum of these digests. */
    static long of(char kind, int position, String name, long number) {
        return mix(mix(mix((long) kind << Integer.SIZE | position) + name.hashCode()) + number);
    }

    /** Mixes the bits of a value with the finalizer of SplitMix64. */
    private static long mix(long value) {
        long bits = (value ^ (value >>> 30)) * 0xbf58_476d_1ce4_e5b9L;
        bits = (bits ^ (bits >>> 27)) * 0x94d0_49bb_1331_11ebL;
        return bits ^ (bits >>> 31);
    }

    void start(long index) {
        if (!isOn()) {
            recorded = index;
            last = index;
        }
    }

    boolean isOn() {
        return recorded != 0;
    }

    long recorded() {
        return recorded;
    }

    /**
     * Returns whether an event or message may be delivered, or a timer fired. This requires that the log contains the
     * digest of the command that created it. Always returns true if the group does not use digests.
     */
    boolean covers(PendingEffect effect) {
        return !isOn() || effect.id().index() <= recorded;
    }

    /**
     * Adds the digest of one event, message or timer to the digest of the log entry that is being applied. Pass 0 if
     * the application's code ran but created none of these.
     */
    void add(long digest) {
        if (isOn()) {
            touched = true;
            current += digest;
        }
    }

    boolean isEntryTouched() {
        return touched;
    }

    /**
     * Stores the digest of the log entry that has just been applied. Returns true if the caller must wake the leader's
     * background worker, which writes digests to the log.
     */
    boolean endEntry(long index) {
        Check.that(index > last, "the effects of entry %d follow those of %d", index, last);
        if (open.size() == MAX_COMMANDS) {
            open.clear();
            recorded = last;
        }
        boolean isNews = !isOpen() || (current != 0 && open.isEmpty());
        if (current != 0) {
            open.add(new OfCommand(index, mix(current + index)));
        }
        last = index;
        touched = false;
        current = 0;
        return isNews;
    }

    boolean isOpen() {
        return last != recorded;
    }

    /**
     * Builds a log entry with a digest (hash) of all effects that no logged digest covers yet. Returns null if there is
     * nothing to cover.
     */
    EffectLogEntry.@Nullable Digest next(int applicationVersion) {
        return !isOpen() ? null : new EffectLogEntry.Digest(recorded, last, sumTo(last), applicationVersion);
    }

    /**
     * Returns whether the range of entries that the given checksum covers starts right after the range of the last
     * logged checksum. If not, the given checksum is stale or a duplicate.
     */
    boolean isNext(EffectLogEntry.Digest entry) {
        return isOn() && entry.after() == recorded;
    }

    /** Returns whether the effects that this member has produced match the checksum in the given log entry. */
    boolean agreesWith(EffectLogEntry.Digest entry) {
        return sumTo(entry.last()) == entry.digest();
    }

    private long sumTo(long index) {
        return open.stream()
                .takeWhile(command -> command.index <= index)
                .mapToLong(OfCommand::digest)
                .sum();
    }

    void recordTo(long index) {
        while (!open.isEmpty() && open.getFirst().index <= index) {
            open.removeFirst();
        }
        recorded = index;
        last = Math.max(last, index);
    }

    EffectSnapshotSection pin() {
        long pinnedRecorded = recorded;
        long pinnedLast = last;
        List<OfCommand> pinned = List.copyOf(open);
        return out -> {
            out.writeLong(pinnedRecorded);
            out.writeLong(pinnedLast);
            out.writeInt(pinned.size());
            for (OfCommand command : pinned) {
                out.writeLong(command.index);
                out.writeLong(command.digest);
            }
        };
    }

    void read(DataInputStream in) throws IOException {
        recorded = in.readLong();
        last = in.readLong();
        for (int left = in.readInt(); left > 0; left--) {
            open.add(new OfCommand(in.readLong(), in.readLong()));
        }
    }
}
