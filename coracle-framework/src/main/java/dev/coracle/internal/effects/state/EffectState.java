package dev.coracle.internal.effects.state;

import dev.coracle.StateMachine;
import dev.coracle.effects.EffectId;
import dev.coracle.internal.state.Pieces;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The replicated effects of a group. Only {@link EffectRules} changes them, on the applier thread and under this object's lock,
 * which it never holds while the application runs. The public methods are for the leader's work, and any thread may call them.
 */
public final class EffectState {
    /** Why a group refuses commands before its deletion. */
    public static final String CLOSED = "the group is being deleted";

    private static final int FIRST_VERSION = 1;

    /** Adds the bindings. It is written only if there are any. */
    private static final int WITH_BINDINGS = 2;

    /** Adds the digests and the end of a closure. It is written from {@link EffectEntry.StartRecording} on. */
    private static final int WITH_DIGESTS = 3;

    /** Has the layout of version 3. It is written from {@link EffectEntry.StartNormalizing} on. */
    private static final int NORMALIZING = 4;

    private static final int MAX_DESCRIBED = 5;

    /** The estimated heap of each part, in bytes. */
    public record Sizes(long backlog, long timers, long keys) {
        public static final Sizes NONE = new Sizes(0, 0, 0);
    }

    /**
     * The oldest effects of an outbox that have not been sent.
     *
     * @param predecessor the effect before the first item
     * @param acceptsGap whether the first item may follow any other
     * @param mark the sender's {@linkplain Marks mark}
     * @param items at least one
     */
    public record Batch(
            Address address, Origin origin, EffectId predecessor, boolean acceptsGap, long mark, List<Item> items) {
        public EffectId last() {
            return items.get(items.size() - 1).id();
        }
    }

    /** An outbox that is not empty. */
    public record Pending(Address address, int count, long bytes, Item oldest, EffectId newest) {}

    /** The numbers of an {@code EffectsStatus}. The times are {@link Long#MAX_VALUE} without a timer or key. */
    public record Counts(
            int timers, long firstTimerMillis, int keys, long firstExpiryMillis, long returned, long refusedTimers) {}

    Outboxes outboxes = new Outboxes();
    Schedule timers = new Schedule();
    Schedule keys = new Schedule();
    Marks marks = new Marks(0);
    volatile EffectDigests digests = new EffectDigests();

    volatile EffectEntry.CloseGroup closure = EffectEntry.CloseGroup.OPEN;

    /** How many commands of timers this member has refused since its start. No replicated state. */
    long refusedTimers;

    /** The last message from each sender, by its identity. */
    final NavigableMap<Long, EffectId> received = new TreeMap<>();

    long returned;

    /** Whether a recipient's deletion may have returned messages. No replicated state, so a snapshot gives only an estimate. */
    volatile boolean mayHaveAbandoned;

    /** An entry that this member has applied: the last one, or 0 behind a snapshot and before the effects begin. */
    volatile long appliedIndex;

    volatile Origin origin = Origin.NONE;

    /** Whether snapshots have effects. Until then they have the bytes of earlier versions. */
    volatile boolean used;

    volatile boolean normalizing;

    private volatile Sizes sizes = Sizes.NONE;
    private LongConsumer onChange = growthBytes -> {};
    Runnable onUnrecorded = () -> {};

    /** Sets who is told of each change, and of the bytes that it has added, on the applier thread. Called before the applier runs. */
    public void onChange(LongConsumer listener) {
        onChange = listener;
    }

    /** Sets who is told that there is a {@link #nextDigest}, in the same way. */
    public void onUnrecorded(Runnable listener) {
        onUnrecorded = listener;
    }

    /** Called after a change, without the lock. */
    void changed() {
        Sizes before = sizes;
        Sizes after = measure();
        sizes = after;
        onChange.accept(Math.max(0, after.backlog - before.backlog)
                + Math.max(0, after.timers - before.timers)
                + Math.max(0, after.keys - before.keys));
    }

    /** The same after a snapshot, whose effects no single command has added. */
    void replaced() {
        sizes = measure();
        onChange.accept(0);
    }

    private Sizes measure() {
        return new Sizes(outboxes.bytes(), timers.bytes(), keys.bytes());
    }

    public boolean isUsed() {
        return used;
    }

    /** Whether the group follows the rules of level 8. */
    public boolean isRecording() {
        return digests.isOn();
    }

    /** Whether the group follows the rules of level 9. */
    public boolean isNormalizing() {
        return normalizing;
    }

    /** The last entry whose effects the log has recorded. */
    public long recordedIndex() {
        return digests.recorded();
    }

    /** Null if the log has recorded all effects. */
    public synchronized EffectEntry.@Nullable Digest nextDigest(int applicationVersion) {
        return digests.next(applicationVersion);
    }

    public boolean isClosed(long nowMillis) {
        long untilMillis = closure.untilMillis();
        return untilMillis != 0 && nowMillis < untilMillis;
    }

    public EffectEntry.CloseGroup closure() {
        return closure;
    }

    public Origin origin() {
        return origin;
    }

    public Sizes sizes() {
        return sizes;
    }

    public synchronized Counts counts() {
        return new Counts(
                timers.size(), timers.firstMillis(), keys.size(), keys.firstMillis(), returned, refusedTimers);
    }

    public synchronized List<Address> pendingAddresses() {
        List<Address> found = new ArrayList<>();
        outboxes.all().forEach((address, outbox) -> {
            if (outbox.size() > 0) {
                found.add(address);
            }
        });
        return found;
    }

    public synchronized List<Pending> pending() {
        List<Pending> found = new ArrayList<>();
        outboxes.all().forEach((address, outbox) -> {
            if (outbox.size() > 0) {
                found.add(new Pending(
                        address, outbox.size(), outbox.bytes(), outbox.get(0), outbox.before(outbox.size())));
            }
        });
        return found;
    }

    /** Names a few of the pending effects of the entries after {@code after}, up to {@code last}, for an error message. */
    synchronized String describePending(long after, long last) {
        Predicate<Item> isInRange =
                item -> after < item.id().index() && item.id().index() <= last;
        List<String> found = new ArrayList<>();
        outboxes.all().forEach((address, outbox) -> {
            long count = IntStream.range(0, outbox.size())
                    .mapToObj(outbox::get)
                    .filter(isInRange)
                    .count();
            if (count > 0) {
                found.add(count
                        + (address.kind() == Address.Kind.TOPIC ? " event(s) of " : " message(s) to ")
                        + address.name());
            }
        });
        timers.stream()
                .filter(isInRange)
                .limit(MAX_DESCRIBED)
                .forEach(timer -> found.add(
                        "timer " + TimerNames.shown(timer.name()) + " at " + Instant.ofEpochMilli(timer.timeMillis())));
        String text = String.join(", ", found.subList(0, Math.min(found.size(), MAX_DESCRIBED)));
        return found.isEmpty() ? "nothing" : Message.shortened(text).replaceAll("\\p{Cc}", " ");
    }

    /** Returns null if the outbox has no recorded effect after an id. A batch ends with the item that reaches {@code maxBytes}. */
    public synchronized @Nullable Batch batchAfter(Address address, EffectId sent, long maxBytes) {
        Outbox outbox = outboxes.all().get(address);
        if (outbox == null) {
            return null;
        }
        int first = outbox.placeAfter(sent);
        List<Item> items = new ArrayList<>();
        long bytes = 0;
        for (int place = first;
                place < outbox.size() && digests.covers(outbox.get(place)) && bytes < maxBytes;
                place++) {
            items.add(outbox.get(place));
            bytes += outbox.get(place).bytes();
        }
        return items.isEmpty()
                ? null
                : new Batch(
                        address,
                        origin,
                        outbox.before(first),
                        first == 0 && outbox.acceptsGap(),
                        marks.current(),
                        items);
    }

    /** The recipients that have been resolved. */
    public synchronized List<String> recipients() {
        return List.copyOf(outboxes.recipients().keySet());
    }

    /** The recipients, resolved or not. From level 7 on they include the senders, which are bound before their first message. */
    public synchronized Set<String> partners() {
        Set<String> names = new TreeSet<>(outboxes.recipients().keySet());
        outboxes.all().keySet().stream()
                .filter(address -> address.kind() == Address.Kind.UNRESOLVED)
                .forEach(address -> names.add(address.name()));
        return names;
    }

    /** Null if the recipient is not resolved. */
    public synchronized @Nullable Binding bindingOf(String recipient) {
        return outboxes.recipients().containsKey(recipient) ? outboxes.bindingOf(recipient) : null;
    }

    public synchronized boolean hasPending(Address address) {
        return outboxes.size(address) > 0;
    }

    public synchronized boolean hasPendingMessages(String recipient) {
        return outboxes.hasPending(recipient);
    }

    /** How many refused messages are on their way back to a group or a set. */
    public synchronized long countReturns(String sender) {
        return outboxes.countReturns(sender);
    }

    /** The timers that may fire now, in their order. */
    public synchronized List<Item> dueTimers(long nowMillis, int limit) {
        return timers.first(limit, timer -> timer.timeMillis() <= nowMillis && digests.covers(timer));
    }

    public synchronized List<Item> firstTimers(int limit) {
        return timers.first(limit, timer -> true);
    }

    public synchronized long countUpTo(Address address, EffectId id) {
        Outbox outbox = outboxes.all().get(address);
        return outbox == null ? 0 : outbox.placeAfter(id);
    }

    /** See {@link Outbox#lastUpTo}. With {@link EffectId#NONE} it is the last message that the group has acknowledged. */
    public synchronized EffectId lastMessageUpTo(String group, EffectId id) {
        Outbox outbox = outboxes.all().get(Address.ofGroup(group));
        return outbox == null ? EffectId.NONE : outbox.lastUpTo(id);
    }

    public synchronized boolean acceptsGap(String group) {
        Outbox outbox = outboxes.all().get(Address.ofGroup(group));
        return outbox != null && outbox.acceptsGap();
    }

    public synchronized Positions positions() {
        Map<String, EffectId> delivered = new TreeMap<>();
        outboxes.all().forEach((address, outbox) -> {
            if (address.kind() == Address.Kind.GROUP) {
                delivered.put(address.name(), outbox.before(0));
            }
        });
        return new Positions(origin.identity(), delivered, new TreeMap<>(received));
    }

    public synchronized long expiredKeyBytes(long nowMillis) {
        return keys.bytesDue(nowMillis);
    }

    /** Whether a key is kept, and has not expired. */
    public synchronized boolean hasKey(String name, long nowMillis) {
        Item key = keys.get(name);
        return key != null && key.timeMillis() > nowMillis;
    }

    /** How far this group has got with the messages of a sender. */
    public synchronized Receipt receiptFor(long sender) {
        return new Receipt(received.getOrDefault(sender, EffectId.NONE), marks.current());
    }

    /** Reads this state if this member has applied an entry, and otherwise returns null. */
    public synchronized <T> @Nullable T ifApplied(long index, Supplier<T> reader) {
        return appliedIndex >= index ? reader.get() : null;
    }

    public boolean mayHaveAbandoned() {
        return mayHaveAbandoned;
    }

    public synchronized long mark() {
        return marks.current();
    }

    /** See {@link Marks#lastIndexBefore}. */
    public synchronized OptionalLong lastIndexBefore(long mark) {
        return marks.lastIndexBefore(mark);
    }

    /** Copies references, but no effects. Applier thread only. */
    StateMachine.PinnedState pin() {
        Origin pinnedOrigin = origin;
        long mark = marks.current();
        long returnedCount = returned;
        Map<Long, EffectId> senders = new TreeMap<>(received);
        Map<String, Binding> bindings = new TreeMap<>(outboxes.bindings);
        List<Section> sections = List.of(outboxes.pin(), timers.pin(), keys.pin());
        int version = normalizing
                ? NORMALIZING
                : isRecording() ? WITH_DIGESTS : bindings.isEmpty() ? FIRST_VERSION : WITH_BINDINGS;
        Section pinnedDigests = digests.pin();
        EffectEntry.CloseGroup pinnedClosure = closure;
        return target -> {
            DataOutputStream out = Pieces.writeTo(target);
            out.writeByte(version);
            pinnedOrigin.write(out);
            out.writeLong(mark);
            out.writeLong(returnedCount);
            out.writeInt(senders.size());
            for (Map.Entry<Long, EffectId> sender : senders.entrySet()) {
                out.writeLong(sender.getKey());
                Item.writeId(sender.getValue(), out);
            }
            for (Section section : sections) {
                section.write(out);
            }
            if (version >= WITH_BINDINGS) {
                out.writeInt(bindings.size());
                for (Map.Entry<String, Binding> bound : bindings.entrySet()) {
                    out.writeUTF(bound.getKey());
                    out.writeLong(bound.getValue().cluster());
                    out.writeLong(bound.getValue().group());
                    out.writeLong(bound.getValue().senderCluster());
                }
            }
            if (version >= WITH_DIGESTS) {
                pinnedDigests.write(out);
                out.writeLong(pinnedClosure.untilMillis());
                out.writeLong(pinnedClosure.cluster());
            }
            out.close();
        };
    }

    /** Frees the heap before a snapshot is read. */
    synchronized void clear() {
        outboxes = new Outboxes();
        timers = new Schedule();
        keys = new Schedule();
        received.clear();
        appliedIndex = 0;
    }

    /** Reads a snapshot without this object's lock, since the node's loop needs that lock for the status. */
    void restore(InputStream source) throws IOException {
        DataInputStream in = Pieces.readFrom(source);
        int version = in.readUnsignedByte();
        if (version < FIRST_VERSION || version > NORMALIZING) {
            throw new IOException(
                    "the snapshot's effects have version " + version + ", which is not known here, update this node");
        }
        EffectState read = new EffectState();
        read.normalizing = version >= NORMALIZING;
        read.origin = Origin.read(in);
        read.marks = new Marks(in.readLong());
        read.returned = in.readLong();
        for (int left = in.readInt(); left > 0; left--) {
            read.received.put(in.readLong(), Item.readId(in));
        }
        read.outboxes.read(in);
        read.timers.read(in);
        read.keys.read(in);
        for (int left = version >= WITH_BINDINGS ? in.readInt() : 0; left > 0; left--) {
            read.outboxes.bindings.put(in.readUTF(), new Binding(in.readLong(), in.readLong(), in.readLong()));
        }
        if (version >= WITH_DIGESTS) {
            read.digests.read(in);
            read.closure = new EffectEntry.CloseGroup(in.readLong(), in.readLong());
        }
        if (in.read() >= 0) {
            throw new IOException("bytes follow the end of the snapshot's effects");
        }
        adopt(read);
    }

    private synchronized void adopt(EffectState read) {
        outboxes = read.outboxes;
        timers = read.timers;
        keys = read.keys;
        marks = read.marks;
        digests = read.digests;
        normalizing = read.normalizing;
        closure = read.closure;
        received.putAll(read.received);
        returned = read.returned;
        mayHaveAbandoned = returned > 0 || timers.size() > 0;
        origin = read.origin;
        used = true;
    }
}
