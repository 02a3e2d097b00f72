package dev.coracle.internal.effects.state;

import dev.coracle.raft.Check;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The digests of the effects that the log has not recorded yet, one for each command. A digest covers what decides whether an effect is
 * carried out once: its topic or recipient, its id, and a timer's name and time. It leaves out the payloads, whose encodings may change.
 * The arithmetic is a part of the log's format. Not thread-safe.
 */
final class EffectDigests {
    /** Only reached if a leader logs commands but no digests. The effects of these commands then stay unchecked. */
    private static final int MAX_COMMANDS = 1 << 18;

    private record OfCommand(long index, long digest) {}

    /** Invariant: their indexes ascend, and are above {@link #recorded}. */
    private final Deque<OfCommand> open = new ArrayDeque<>();

    /** The log has recorded the effects of all entries up to this one. 0 until the group has switched to level 8. */
    private volatile long recorded;

    /** The last entry that could have had effects, since it must be recorded too that it had none. Invariant: it is applied completely. */
    private volatile long last;

    // The entry that is being applied. Applier thread only.
    private boolean touched;
    private long current;

    /** The digest of one effect. That of an entry is their sum. */
    static long of(char kind, int position, String name, long number) {
        return mix(mix(mix((long) kind << Integer.SIZE | position) + name.hashCode()) + number);
    }

    /** The finalizer of SplitMix64. */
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

    /** Whether an effect may be carried out: its entry's digest is in the log, or the group logs none. */
    boolean covers(Item effect) {
        return !isOn() || effect.id().index() <= recorded;
    }

    /** Adds effects to the entry that is being applied; 0 if the application was called and made none. */
    void add(long digest) {
        if (isOn()) {
            touched = true;
            current += digest;
        }
    }

    boolean isEntryTouched() {
        return touched;
    }

    /** Ends an entry that is touched. Returns whether the leader has to learn of it. */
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

    /** The entry that records all that is open; null if nothing is. */
    EffectEntry.@Nullable Digest next(int applicationVersion) {
        return !isOpen() ? null : new EffectEntry.Digest(recorded, last, sumTo(last), applicationVersion);
    }

    /** False for an entry that is late or repeated. */
    boolean isNext(EffectEntry.Digest entry) {
        return isOn() && entry.after() == recorded;
    }

    /** Whether this member had the effects of the next entry. */
    boolean agreesWith(EffectEntry.Digest entry) {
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

    Section pin() {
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
