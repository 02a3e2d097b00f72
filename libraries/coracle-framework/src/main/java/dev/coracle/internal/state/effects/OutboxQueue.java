package dev.coracle.internal.state.effects;

import dev.coracle.effects.EffectId;
import dev.coracle.raft.Check;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The queue of events or messages for one destination ({@link OutboxQueueId}). An item stays in the queue until the
 * destination has acknowledged it. Not thread-safe.
 */
final class OutboxQueue {
    /**
     * The queued events or messages. The pending ones start at index {@link #first}, and earlier slots are null. Their
     * IDs are ascending and greater than {@link #acknowledged}.
     */
    private final ArrayList<@Nullable PendingEffect> items = new ArrayList<>();

    private int first;
    private long bytes;

    /**
     * The ID of the last item that was acknowledged and removed. This ID is sent along with the next message, so that
     * the recipient can detect lost messages.
     */
    private EffectId acknowledged = EffectId.NONE;

    /**
     * Whether an operator has accepted that messages to the recipient may have been lost. If so, the recipient must
     * accept the next message, even if that message does not follow the last one that it received.
     */
    private boolean acceptsGap;

    int size() {
        return items.size() - first;
    }

    long bytes() {
        return bytes;
    }

    /** Returns the item at a position, where 0 is the oldest pending item. */
    PendingEffect get(int place) {
        return Objects.requireNonNull(items.get(first + place));
    }

    void add(PendingEffect item) {
        Check.that(
                item.id().isAfter(before(size())),
                "an effect of entry %d is out of order",
                item.id().index());
        items.add(item);
        bytes += item.bytes();
    }

    /**
     * Returns the ID of the item just before the given position in the queue. For position 0, returns the ID of the
     * last acknowledged item.
     */
    EffectId before(int place) {
        return place == 0 ? acknowledged : get(place - 1).id();
    }

    /** Returns the position of the first item after the given ID, or the size if there is none. */
    int placeAfter(EffectId id) {
        int low = 0;
        int high = size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (get(middle).id().isAfter(id)) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    /** Removes the delivered events or messages from this queue, up to and including the one with the given ID. */
    void acknowledge(EffectId id) {
        for (int left = placeAfter(id); left > 0; left--) {
            acknowledged = get(0).id();
            acceptsGap = false;
            bytes -= get(0).bytes();
            items.set(first++, null);
        }
        if (first > size()) {
            items.subList(0, first).clear();
            items.trimToSize();
            first = 0;
        }
    }

    /**
     * Returns the ID of the last pending event or message whose ID does not exceed {@code id}. If there is no such
     * item, returns the ID of the last acknowledged item.
     *
     * <p>This is used to detect lost messages. Given the last ID that the recipient has received, the result equals
     * that ID unless there is a gap.
     */
    EffectId lastUpTo(EffectId id) {
        return before(placeAfter(id));
    }

    /**
     * Sets the ID of the last acknowledged item, so that the next item is sent as the successor of {@code id}. All
     * pending items must have higher IDs.
     */
    void continueAfter(EffectId id) {
        Check.that(placeAfter(id) == 0, "an effect before entry %d is pending", id.index());
        acknowledged = id;
        acceptsGap = false;
    }

    boolean acceptsGap() {
        return acceptsGap;
    }

    void acceptGap() {
        acceptsGap = true;
    }

    EffectSnapshotSection pin() {
        List<@Nullable PendingEffect> pinned = new ArrayList<>(items).subList(first, items.size());
        EffectId last = acknowledged;
        boolean gap = acceptsGap;
        return out -> {
            PendingEffect.writeId(last, out);
            out.writeBoolean(gap);
            out.writeInt(pinned.size());
            for (PendingEffect item : pinned) {
                Objects.requireNonNull(item).write(out);
            }
        };
    }

    static OutboxQueue read(DataInputStream in) throws IOException {
        OutboxQueue outbox = new OutboxQueue();
        outbox.acknowledged = PendingEffect.readId(in);
        outbox.acceptsGap = in.readBoolean();
        for (int left = in.readInt(); left > 0; left--) {
            PendingEffect item = PendingEffect.read(in);
            if (!item.id().isAfter(outbox.before(outbox.size()))) {
                throw new IOException("the snapshot's effect " + item.id() + " is out of order");
            }
            outbox.add(item);
        }
        return outbox;
    }
}
