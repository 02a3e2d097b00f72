package dev.coracle.internal.state.effects;

import dev.coracle.StateMachine;
import dev.coracle.effects.EffectId;
import dev.coracle.internal.state.machine.ChunkedSnapshotSection;
import dev.coracle.node.text.LogText;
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
 * The replicated state of a group's effects: its pending events, messages and timers, and its idempotency keys. Only
 * {@link EffectEntryApplier} modifies it, on the state machine's thread and under this object's lock. That lock
 * is never held while application code runs. The public methods may be called from any thread.
 */
public final class EffectState {
    /** The error message with which a group refuses commands while it is being deleted. */
    public static final String CLOSED = "the group is being deleted";

    private static final int FIRST_VERSION = 1;

    /**
     * The snapshot format version that also records which group each recipient name refers to. It is written only if
     * there is at least one such record.
     */
    private static final int WITH_BINDINGS = 2;

    /**
     * The snapshot format version that adds two fields: the digests (checksums) of the group's effects, and whether the
     * group is being deleted and so refuses input. This version is written once the group has applied an {@link
     * EffectLogEntry.StartRecording} entry.
     */
    private static final int WITH_DIGESTS = 3;

    /**
     * The snapshot format version of a group that sorts each command's effects into a canonical order; see {@link
     * EffectLogEntry.StartNormalizing}. The layout is the same as in version 3.
     */
    private static final int NORMALIZING = 4;

    /**
     * The snapshot format version that adds the state of level 11. It is written only if there is such state. A flag
     * records whether the group normalizes its effects.
     */
    private static final int LEVEL_11 = 5;

    private static final int MAX_DESCRIBED = 5;

    /**
     * The estimated heap usage, in bytes, of the undelivered events and messages, of the timers and of the idempotency
     * keys.
     *
     * @param keys the keys whose memory cannot be freed before they expire or become old; see {@link #ageKeys}
     * @param fixedKeys the keys with a fixed lifetime
     * @param shrinkableKeys the keys in the {@link ShrinkableKeyTable}
     */
    public record Sizes(long backlog, long timers, long keys, long fixedKeys, long shrinkableKeys) {
        public static final Sizes NONE = new Sizes(0, 0, 0, 0, 0);

        public long allKeys() {
            return fixedKeys + shrinkableKeys;
        }
    }

    /**
     * A batch of the oldest unsent events or messages in an outbox.
     *
     * @param predecessor the ID of the event or message that precedes the first item
     * @param acceptsGap whether the receiver should accept the first item even if it has not received that predecessor
     * @param mark the sequence number of the sending group's latest
     *     {@linkplain BackupCutoffCalculator consistent backup}
     * @param items the events or messages; never empty
     */
    public record Batch(
            OutboxQueueId address,
            EventSourceIdentity origin,
            EffectId predecessor,
            boolean acceptsGap,
            long mark,
            List<PendingEffect> items) {
        public EffectId last() {
            return items.get(items.size() - 1).id();
        }
    }

    /** Describes the undelivered events or messages in one outbox. Created only for outboxes that are not empty. */
    public record Pending(OutboxQueueId address, int count, long bytes, PendingEffect oldest, EffectId newest) {}

    /**
     * The counters that an {@code EffectsStatus} reports. {@code firstTimerMillis} is {@link Long#MAX_VALUE} if there
     * are no timers, and so is {@code firstExpiryMillis} if there are no idempotency keys.
     */
    public record Counts(
            int timers,
            long firstTimerMillis,
            int keys,
            long firstExpiryMillis,
            long returned,
            long refusedTimers,
            long dropped) {}

    GroupOutboxRegistry outboxes = new GroupOutboxRegistry();
    DueTimeOrderedSet timers = new DueTimeOrderedSet();

    /** The idempotency keys with a fixed lifetime. */
    DueTimeOrderedSet keys = new DueTimeOrderedSet();

    ShrinkableKeyTable shrinkableKeys = new ShrinkableKeyTable();
    BackupCutoffCalculator marks = new BackupCutoffCalculator(0);
    volatile EffectDigestBuffer digests = new EffectDigestBuffer();

    volatile EffectLogEntry.CloseGroup closure = EffectLogEntry.CloseGroup.OPEN;

    /**
     * The number of fired timers whose command the state machine has refused since this member started. Not replicated.
     */
    long refusedTimers;

    /** The number of returned messages that no command has compensated since this member started. Not replicated. */
    long dropped;

    /**
     * The ID of the last message received from each sending group. The key is the number that identifies the sending
     * group.
     */
    final NavigableMap<Long, EffectId> received = new TreeMap<>();

    long returned;

    /**
     * Whether this group may have stopped delivering some messages because their recipient was deleted. Such messages
     * are returned to this group's state machine. Snapshots do not store this flag, so it is only an estimate after a
     * snapshot is restored.
     */
    volatile boolean mayHaveAbandoned;

    /**
     * The index of the last applied log entry. It is 0 until the group starts to use effects, and is also 0 directly
     * after a snapshot has been restored.
     */
    volatile long appliedIndex;

    volatile EventSourceIdentity origin = EventSourceIdentity.NONE;

    /**
     * Whether the group has used effects or idempotency keys. Until then, its snapshots keep the format of earlier
     * releases.
     */
    volatile boolean used;

    volatile boolean normalizing;

    private volatile Sizes sizes = Sizes.NONE;
    private LongConsumer onChange = growthBytes -> {};
    Runnable onUnrecorded = () -> {};

    /**
     * Sets the listener that is called on the state machine's thread after each change, with the number of bytes added.
     * Must be called before the state machine's thread starts.
     */
    public void onChange(LongConsumer listener) {
        onChange = listener;
    }

    /**
     * Sets the listener that is called on the state machine's thread when there are new effects whose digest (checksum)
     * must be written to the log; see {@link #nextDigest}. Must be called before the state machine's thread starts.
     */
    public void onUnrecorded(Runnable listener) {
        onUnrecorded = listener;
    }

    /**
     * Recomputes the memory usage after a change, and calls the {@code onChange} listener. Called without this object's
     * lock.
     */
    void changed() {
        Sizes before = sizes;
        Sizes after = measure();
        onChange.accept(Math.max(0, after.backlog - before.backlog)
                + Math.max(0, after.timers - before.timers)
                + Math.max(0, after.keys - before.keys));
    }

    /**
     * Recomputes the memory usage after a snapshot was restored, and calls the {@code onChange} listener. The listener
     * is told that 0 bytes were added, because the restored data does not come from a single command.
     */
    void replaced() {
        measure();
        onChange.accept(0);
    }

    private synchronized Sizes measure() {
        Sizes measured = new Sizes(
                outboxes.bytes(),
                timers.bytes(),
                keys.bytes() + shrinkableKeys.recentBytes(),
                keys.bytes(),
                shrinkableKeys.bytes());
        sizes = measured;
        return measured;
    }

    public boolean isUsed() {
        return used;
    }

    /**
     * Returns whether the group logs checksums of the effects that its commands produce. It does so from format version
     * 8 on.
     */
    public boolean isRecording() {
        return digests.isOn();
    }

    /** Returns whether the group sorts each command's effects into a canonical order, as it does from level 9 on. */
    public boolean isNormalizing() {
        return normalizing;
    }

    /** Returns the log index up to which a digest (checksum) of the emitted effects has been recorded in the log. */
    public long recordedIndex() {
        return digests.recorded();
    }

    /**
     * Returns a log entry with the digest (checksum) of the effects that no logged digest covers yet, or null if there
     * are none.
     */
    public synchronized EffectLogEntry.@Nullable Digest nextDigest(int applicationVersion) {
        return digests.next(applicationVersion);
    }

    public boolean isClosed(long nowMillis) {
        long untilMillis = closure.untilMillis();
        return untilMillis != 0 && nowMillis < untilMillis;
    }

    public EffectLogEntry.CloseGroup closure() {
        return closure;
    }

    public EventSourceIdentity origin() {
        return origin;
    }

    public Sizes sizes() {
        return sizes;
    }

    public synchronized Counts counts() {
        return new Counts(
                timers.size(),
                timers.firstMillis(),
                keys.size() + shrinkableKeys.size(),
                Math.min(keys.firstMillis(), shrinkableKeys.firstExpiryMillis()),
                returned,
                refusedTimers,
                dropped);
    }

    public synchronized List<OutboxQueueId> pendingAddresses() {
        List<OutboxQueueId> found = new ArrayList<>();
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

    /**
     * Returns a short description of pending effects, for an error message. It covers those created by log entries with
     * an index greater than {@code after} and at most {@code last}.
     */
    synchronized String describePending(long after, long last) {
        Predicate<PendingEffect> isInRange =
                item -> after < item.id().index() && item.id().index() <= last;
        List<String> found = new ArrayList<>();
        outboxes.all().forEach((address, outbox) -> {
            long count = IntStream.range(0, outbox.size())
                    .mapToObj(outbox::get)
                    .filter(isInRange)
                    .count();
            if (count > 0) {
                found.add(count
                        + (address.kind() == OutboxQueueId.Kind.TOPIC ? " event(s) of " : " message(s) to ")
                        + address.name());
            }
        });
        timers.stream()
                .filter(isInRange)
                .limit(MAX_DESCRIBED)
                .forEach(timer -> found.add("timer " + TimerNameCodec.shown(timer.name()) + " at "
                        + Instant.ofEpochMilli(timer.timeMillis())));
        String text = String.join(", ", found.subList(0, Math.min(found.size(), MAX_DESCRIBED)));
        return found.isEmpty() ? "nothing" : LogText.oneLine(MessagePayload.shortened(text));
    }

    /**
     * Returns the next batch of events or messages to send from an outbox, or null if there is nothing to send. The
     * batch starts after the ID {@code sent}, and ends as soon as its size reaches {@code maxBytes}. It includes only
     * items whose digest (checksum) has been recorded in the log.
     */
    public synchronized @Nullable Batch batchAfter(OutboxQueueId address, EffectId sent, long maxBytes) {
        OutboxQueue outbox = outboxes.all().get(address);
        if (outbox == null) {
            return null;
        }
        int first = outbox.placeAfter(sent);
        List<PendingEffect> items = new ArrayList<>();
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

    /**
     * Returns the names of the message recipients that this group has resolved. A recipient is resolved once the log
     * records whether it is a single group or a set of shards, and how many shards it has.
     */
    public synchronized List<String> recipients() {
        return List.copyOf(outboxes.recipients().keySet());
    }

    /**
     * Returns the names of all groups and shard sets to which this group has addressed messages, whether or not those
     * recipients exist. From level 7 on, the result also includes the groups and shard sets that have sent messages to
     * this group.
     */
    public synchronized Set<String> partners() {
        Set<String> names = new TreeSet<>(outboxes.recipients().keySet());
        outboxes.all().keySet().stream()
                .filter(address -> address.kind() == OutboxQueueId.Kind.UNRESOLVED)
                .forEach(address -> names.add(address.name()));
        return names;
    }

    /**
     * Returns the record that ties a message recipient's name to a particular group, or null if this group has not
     * looked up the name yet.
     */
    public synchronized @Nullable RecipientNameBinding bindingOf(String recipient) {
        return outboxes.recipients().containsKey(recipient) ? outboxes.bindingOf(recipient) : null;
    }

    public synchronized boolean hasPending(OutboxQueueId address) {
        return outboxes.size(address) > 0;
    }

    public synchronized boolean hasPendingMessages(String recipient) {
        return outboxes.hasPending(recipient);
    }

    /**
     * Returns the number of messages from {@code sender} that this group has refused but not yet sent back. The sender
     * is a group or a set of shards.
     */
    public synchronized long countReturns(String sender) {
        return outboxes.countReturns(sender);
    }

    /** Returns the timers that may fire now, in firing order. */
    public synchronized List<PendingEffect> dueTimers(long nowMillis, int limit) {
        return timers.first(limit, timer -> timer.timeMillis() <= nowMillis && digests.covers(timer));
    }

    public synchronized List<PendingEffect> firstTimers(int limit) {
        return timers.first(limit, timer -> true);
    }

    public synchronized long countUpTo(OutboxQueueId address, EffectId id) {
        OutboxQueue outbox = outboxes.all().get(address);
        return outbox == null ? 0 : outbox.placeAfter(id);
    }

    /**
     * Returns the ID of the last message to {@code group} whose ID does not exceed {@code id}. If {@code group} has
     * already acknowledged a later message, returns the ID of the last acknowledged message instead. Passing
     * {@link EffectId#NONE} therefore always returns the last acknowledged ID.
     */
    public synchronized EffectId lastMessageUpTo(String group, EffectId id) {
        OutboxQueue outbox = outboxes.all().get(OutboxQueueId.ofGroup(group));
        return outbox == null ? EffectId.NONE : outbox.lastUpTo(id);
    }

    public synchronized boolean acceptsGap(String group) {
        OutboxQueue outbox = outboxes.all().get(OutboxQueueId.ofGroup(group));
        return outbox != null && outbox.acceptsGap();
    }

    public synchronized MessageDeliveryPositions positions() {
        Map<String, EffectId> delivered = new TreeMap<>();
        outboxes.all().forEach((address, outbox) -> {
            if (address.kind() == OutboxQueueId.Kind.GROUP) {
                delivered.put(address.name(), outbox.before(0));
            }
        });
        return new MessageDeliveryPositions(origin.identity(), delivered, new TreeMap<>(received));
    }

    public synchronized long expiredKeyBytes(long nowMillis) {
        return keys.bytesDue(nowMillis);
    }

    /** Removes the shrinkable keys that have become old from {@link Sizes#keys}. */
    public synchronized void ageKeys(long nowMillis) {
        if (shrinkableKeys.size() > 0) {
            shrinkableKeys.age(nowMillis);
            measure();
        }
    }

    /** Returns whether an idempotency key is stored and has not expired. */
    public boolean hasKey(String name, long nowMillis) {
        return findKey(name, nowMillis) != null;
    }

    synchronized @Nullable KeyOutcome findKey(String name, long nowMillis) {
        PendingEffect key = keys.get(name);
        return key != null && key.timeMillis() > nowMillis
                ? new KeyOutcome.Whole(key)
                : shrinkableKeys.find(name, nowMillis);
    }

    /** Returns whether a {@link EffectLogEntry.ShrinkKeys} entry would free memory. */
    public synchronized boolean canShrinkKeys(KeyMemoryBudget budget, long nowMillis) {
        return shrinkableKeys.canFree(budget, nowMillis);
    }

    /** Returns the age up to which shrinkable keys are remembered. */
    public synchronized long keyRetentionMillis(long nowMillis) {
        return shrinkableKeys.retentionMillis(nowMillis);
    }

    /**
     * Returns an acknowledgment for the given sending group. It contains the ID of the last message that this group has
     * received from that sender.
     */
    public synchronized DeliveryReceipt receiptFor(long sender) {
        return new DeliveryReceipt(received.getOrDefault(sender, EffectId.NONE), marks.current());
    }

    /**
     * Calls {@code reader} under this object's lock and returns its result, provided that this member has applied the
     * log entry at {@code index}. Returns null if it has not.
     */
    public synchronized <T> @Nullable T ifApplied(long index, Supplier<T> reader) {
        return appliedIndex >= index ? reader.get() : null;
    }

    public boolean mayHaveAbandoned() {
        return mayHaveAbandoned;
    }

    public synchronized long mark() {
        return marks.current();
    }

    /**
     * Returns the index of this group's last log entry that belongs in the cluster-wide backup with sequence number
     * {@code mark}. See {@link BackupCutoffCalculator#lastIndexBefore}.
     */
    public synchronized OptionalLong lastIndexBefore(long mark) {
        return marks.lastIndexBefore(mark);
    }

    /**
     * Captures the state for a snapshot by copying references to the immutable effects. Used only on the state
     * machine's thread.
     */
    StateMachine.PinnedState pin() {
        EventSourceIdentity pinnedOrigin = origin;
        long mark = marks.current();
        long returnedCount = returned;
        Map<Long, EffectId> senders = new TreeMap<>(received);
        Map<String, RecipientNameBinding> bindings = new TreeMap<>(outboxes.bindings);
        List<EffectSnapshotSection> sections = List.of(outboxes.pin(), timers.pin(), keys.pin());
        EffectSnapshotSection pinnedShrinkableKeys = shrinkableKeys.pin();
        boolean isNormalizing = normalizing;
        int version = shrinkableKeys.hasContent()
                ? LEVEL_11
                : normalizing
                        ? NORMALIZING
                        : isRecording() ? WITH_DIGESTS : bindings.isEmpty() ? FIRST_VERSION : WITH_BINDINGS;
        EffectSnapshotSection pinnedDigests = digests.pin();
        EffectLogEntry.CloseGroup pinnedClosure = closure;
        return target -> {
            DataOutputStream out = ChunkedSnapshotSection.writeTo(target);
            out.writeByte(version);
            pinnedOrigin.write(out);
            out.writeLong(mark);
            out.writeLong(returnedCount);
            out.writeInt(senders.size());
            for (Map.Entry<Long, EffectId> sender : senders.entrySet()) {
                out.writeLong(sender.getKey());
                PendingEffect.writeId(sender.getValue(), out);
            }
            for (EffectSnapshotSection section : sections) {
                section.write(out);
            }
            if (version >= WITH_BINDINGS) {
                out.writeInt(bindings.size());
                for (Map.Entry<String, RecipientNameBinding> bound : bindings.entrySet()) {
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
            if (version >= LEVEL_11) {
                out.writeBoolean(isNormalizing);
                pinnedShrinkableKeys.write(out);
            }
            out.close();
        };
    }

    /** Discards all events, messages, timers and idempotency keys to free memory for a snapshot restore. */
    synchronized void clear() {
        outboxes = new GroupOutboxRegistry();
        timers = new DueTimeOrderedSet();
        keys = new DueTimeOrderedSet();
        shrinkableKeys = new ShrinkableKeyTable();
        received.clear();
        appliedIndex = 0;
    }

    /**
     * Restores this state from a snapshot. The read does not hold this object's lock, because the node's event loop
     * needs the lock to report the status.
     */
    void restore(InputStream source) throws IOException {
        DataInputStream in = ChunkedSnapshotSection.readFrom(source);
        int version = in.readUnsignedByte();
        if (version < FIRST_VERSION || version > LEVEL_11) {
            throw new IOException(
                    "the snapshot's effects have version " + version + ", which is not known here, update this node");
        }
        EffectState read = new EffectState();
        read.normalizing = version >= NORMALIZING;
        read.origin = EventSourceIdentity.read(in);
        read.marks = new BackupCutoffCalculator(in.readLong());
        read.returned = in.readLong();
        for (int left = in.readInt(); left > 0; left--) {
            read.received.put(in.readLong(), PendingEffect.readId(in));
        }
        read.outboxes.read(in);
        read.timers.read(in);
        read.keys.read(in);
        for (int left = version >= WITH_BINDINGS ? in.readInt() : 0; left > 0; left--) {
            read.outboxes.bindings.put(
                    in.readUTF(), new RecipientNameBinding(in.readLong(), in.readLong(), in.readLong()));
        }
        if (version >= WITH_DIGESTS) {
            read.digests.read(in);
            read.closure = new EffectLogEntry.CloseGroup(in.readLong(), in.readLong());
        }
        if (version >= LEVEL_11) {
            read.normalizing = in.readBoolean();
            read.shrinkableKeys.read(in);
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
        shrinkableKeys = read.shrinkableKeys;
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
