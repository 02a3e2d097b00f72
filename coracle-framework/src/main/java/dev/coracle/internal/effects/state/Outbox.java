package dev.coracle.internal.effects.state;

import dev.coracle.effects.EffectId;
import dev.coracle.raft.Check;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The effects for one {@link Address} that have not been acknowledged. Not thread-safe. */
final class Outbox {
    /** Invariant: the items from {@link #first} on ascend by id, and are after {@link #acknowledged}. Those before are null. */
    private final ArrayList<@Nullable Item> items = new ArrayList<>();

    private int first;
    private long bytes;

    /** The newest item that was removed. The next message names it as its predecessor. */
    private EffectId acknowledged = EffectId.NONE;

    /** Whether an operator allows the next message to follow any other. */
    private boolean acceptsGap;

    int size() {
        return items.size() - first;
    }

    long bytes() {
        return bytes;
    }

    /** Counts from the oldest. */
    Item get(int place) {
        return Objects.requireNonNull(items.get(first + place));
    }

    void add(Item item) {
        Check.that(
                item.id().isAfter(before(size())),
                "an effect of entry %d is out of order",
                item.id().index());
        items.add(item);
        bytes += item.bytes();
    }

    /** The id of the effect before a place. */
    EffectId before(int place) {
        return place == 0 ? acknowledged : get(place - 1).id();
    }

    /** The place of the first item after an id; the size if there is none. */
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

    /** Removes the items up to and including an id. */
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

    /** The last effect up to an id, or the last acknowledged one if that is later. It equals the id of a receiver that has no gap. */
    EffectId lastUpTo(EffectId id) {
        return before(placeAfter(id));
    }

    /** Makes an id the predecessor of the next item. No pending item may be before it. */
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

    Section pin() {
        List<@Nullable Item> pinned = new ArrayList<>(items).subList(first, items.size());
        EffectId last = acknowledged;
        boolean gap = acceptsGap;
        return out -> {
            Item.writeId(last, out);
            out.writeBoolean(gap);
            out.writeInt(pinned.size());
            for (Item item : pinned) {
                Objects.requireNonNull(item).write(out);
            }
        };
    }

    static Outbox read(DataInputStream in) throws IOException {
        Outbox outbox = new Outbox();
        outbox.acknowledged = Item.readId(in);
        outbox.acceptsGap = in.readBoolean();
        for (int left = in.readInt(); left > 0; left--) {
            Item item = Item.read(in);
            if (!item.id().isAfter(outbox.before(outbox.size()))) {
                throw new IOException("the snapshot's effect " + item.id() + " is out of order");
            }
            outbox.add(item);
        }
        return outbox;
    }
}
