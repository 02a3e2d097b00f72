package dev.coracle.internal.state.effects;

import dev.coracle.effects.EffectId;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.state.machine.EntryEnvelope;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The data of a log entry about effects. It is encoded as the kind {@link EntryEnvelope#EFFECTS}, a type number, and
 * the type's fields.
 */
public sealed interface EffectLogEntry {
    byte[] encode();

    /**
     * Enables effects for a group, and assigns the ID that identifies the group as a sender. A second entry of this
     * type is ignored, unless the group was restored from a backup under another name. The restored copy takes its ID
     * from the second entry, and drops its pending messages, because the original group delivers them.
     */
    record Begin(long identity, String group, boolean active, long cluster) implements EffectLogEntry {
        @Override
        public byte[] encode() {
            return start(1).int64(identity)
                    .text(group)
                    .bool(active)
                    .int64(cluster)
                    .toByteArray();
        }
    }

    /**
     * A command with an idempotency key.
     *
     * @param expiryMillis the key's expiry time, which the leader sets; 0 in a request, and if there is a budget
     * @param budget if not null, the key goes into the {@link ShrinkableKeyTable}, which is then fitted to this budget.
     * Such an entry has its own type, which requires level 11, and has the budget in place of the expiry time
     */
    // Array components are harmless in this record, because equals() is never called.
    @SuppressWarnings("ArrayRecordComponent")
    record Keyed(
            long expiryMillis,
            byte[] key,
            byte[] command,
            @Nullable KeyMemoryBudget budget) implements EffectLogEntry {
        private static final int TYPE = 2;
        private static final int SHRINKABLE_TYPE = 22;
        private static final int EXPIRY_OFFSET = 2;
        private static final int KEY_OFFSET = EXPIRY_OFFSET + Long.BYTES + Integer.BYTES;

        public Keyed(long expiryMillis, byte[] key, byte[] command) {
            this(expiryMillis, key, command, null);
        }

        @Override
        public byte[] encode() {
            return ByteBuffer.allocate(KEY_OFFSET + key.length + command.length)
                    .put((byte) EntryEnvelope.EFFECTS)
                    .put((byte) (budget == null ? TYPE : SHRINKABLE_TYPE))
                    .putLong(budget == null ? expiryMillis : budget.encode())
                    .putInt(key.length)
                    .put(key)
                    .put(command)
                    .array();
        }

        /** Returns a copy of an encoded entry with the given expiry time. */
        public static byte[] withExpiry(byte[] data, long expiryMillis) {
            return ByteBuffer.wrap(data.clone())
                    .putLong(EXPIRY_OFFSET, expiryMillis)
                    .array();
        }

        /** Returns a copy of an encoded entry with the given budget. */
        public static byte[] withBudget(byte[] data, KeyMemoryBudget budget) {
            return ByteBuffer.wrap(data.clone())
                    .put(1, (byte) SHRINKABLE_TYPE)
                    .putLong(EXPIRY_OFFSET, budget.encode())
                    .array();
        }

        /**
         * Extracts the idempotency key from an encoded {@code Keyed} entry, and returns it as a
         * {@link PendingEffect} name.
         */
        public static String nameIn(byte[] data) {
            int length = ByteBuffer.wrap(data).getInt(KEY_OFFSET - Integer.BYTES);
            return PendingEffect.nameOf(Arrays.copyOfRange(data, KEY_OFFSET, KEY_OFFSET + length));
        }

        @Override
        public String toString() {
            return "key " + new String(key, StandardCharsets.UTF_8);
        }
    }

    /**
     * Fires the earliest timer, if it is due at this entry's timestamp. The entry names no timer, so a late or
     * duplicate entry cannot fire a timer twice or out of order.
     */
    record Fire() implements EffectLogEntry {
        @Override
        public byte[] encode() {
            return start(3).toByteArray();
        }
    }

    /**
     * Removes delivered events or messages from each outbox in {@code ids}, up to the ID given for that outbox. Before
     * that, the entry raises the group's latest {@linkplain BackupCutoffCalculator backup number} to {@code mark}.
     */
    record Acknowledge(long mark, Map<OutboxQueueId, EffectId> ids) implements EffectLogEntry {
        @Override
        public byte[] encode() {
            ByteWriter out = start(4).int64(mark).int32(ids.size());
            ids.forEach((address, id) ->
                    PendingEffect.writeId(id, out.int8(address.kind().number()).text(address.name())));
            return out.toByteArray();
        }
    }

    /** Records how many shards a message recipient has, or 0 if the recipient is a single group. */
    record Resolve(String recipient, int shards) implements EffectLogEntry {
        @Override
        public byte[] encode() {
            return start(5).text(recipient).int32(shards).toByteArray();
        }
    }

    /**
     * Applies a {@link MessagePayload} from another group, but only if it directly follows the last message received
     * from that group.
     *
     * @param predecessor the sender's previous message; null if this message may follow any earlier one
     * @param refusal the reason why this group's leader has refused the message; empty if the message was accepted
     */
    // Array components are harmless in this record, because equals() is never called.
    @SuppressWarnings("ArrayRecordComponent")
    record Receive(
            long mark,
            long sender,
            String senderName,
            @Nullable EffectId predecessor,
            EffectId id,
            String refusal,
            byte[] message)
            implements EffectLogEntry {
        @Override
        public byte[] encode() {
            ByteWriter out = start(6).int64(mark).int64(sender).text(senderName).bool(predecessor != null);
            if (predecessor != null) {
                PendingEffect.writeId(predecessor, out);
            }
            return PendingEffect.writeId(id, out).text(refusal).rest(message).toByteArray();
        }

        @Override
        public String toString() {
            return "message " + id + " from " + senderName + (refusal.isEmpty() ? "" : ", refused: " + refusal);
        }
    }

    /**
     * Resumes the event publishing that was suspended by a restore. {@code cluster} is the ID of the restored cluster.
     * If {@code cluster} is {@link EventSourceIdentity#HELD_COPY}, the entry instead suspends all effects, for a group
     * that was restored under another name.
     */
    record Release(long cluster) implements EffectLogEntry {
        @Override
        public byte[] encode() {
            return start(7).int64(cluster).toByteArray();
        }
    }

    /**
     * Resumes message delivery to {@code group} even if messages are missing. That group will accept the next message
     * regardless of which one it received last.
     */
    record AcceptGap(String group) implements EffectLogEntry {
        @Override
        public byte[] encode() {
            return start(8).text(group).toByteArray();
        }
    }

    /**
     * Records which group a recipient's name refers to, and how many shards the recipient has (0 for a single group).
     * If the name is already recorded as referring to a newer group, that record is kept. Requires level 7.
     */
    record Bind(String recipient, int shards, RecipientNameBinding binding) implements EffectLogEntry {
        @Override
        public byte[] encode() {
            return binding.write(start(9).text(recipient).int32(shards)).toByteArray();
        }
    }

    /**
     * Gives up on a recipient that does not exist. Its pending messages go back to this group as undeliverable, and its
     * record is removed. The entry is ignored if the recipient's name no longer refers to the group in {@code binding}.
     * Requires level 7.
     *
     * @param last the ID of the last message to give up on. Used only if the recipient has never been seen to exist.
     *     Later messages stay pending, because the recipient may have been created in the meantime.
     */
    record Abandon(String recipient, RecipientNameBinding binding, EffectId last) implements EffectLogEntry {
        @Override
        public byte[] encode() {
            return PendingEffect.writeId(last, binding.write(start(10).text(recipient)))
                    .toByteArray();
        }
    }

    /**
     * Switches a group to level 8. From then on, the leader writes checksums of the commands' effects to the log. The
     * entry types below this one also require format version 8 or later.
     */
    record StartRecording() implements EffectLogEntry {
        @Override
        public byte[] encode() {
            return start(11).toByteArray();
        }
    }

    /**
     * The leader's {@linkplain EffectDigestBuffer checksum} of the effects that a range of log entries produced. The
     * range is from index {@code after} (exclusive) to {@code last} (inclusive).
     *
     * @param applicationVersion the leader's application version
     */
    record Digest(long after, long last, long digest, int applicationVersion) implements EffectLogEntry {
        @Override
        public byte[] encode() {
            return start(12)
                    .int64(after)
                    .int64(last)
                    .int64(digest)
                    .int32(applicationVersion)
                    .toByteArray();
        }
    }

    /**
     * Fires a named timer, unless the timer was canceled or replaced, or another timer must fire first. The entry's
     * result is whether the timer fired.
     *
     * @param index the index of the entry that scheduled the timer
     * @param dueMillis the timer's due time on the leader
     * @param firstMillis the due time of the leader's earliest timer
     * @param knownIndex the log index up to which the leader had seen all scheduled timers when it proposed this entry
     */
    record FireTimer(String name, long index, long dueMillis, long firstMillis, long knownIndex)
            implements EffectLogEntry {
        @Override
        public byte[] encode() {
            return start(13)
                    .bytes(PendingEffect.bytesOf(name))
                    .int64(index)
                    .int64(dueMillis)
                    .int64(firstMillis)
                    .int64(knownIndex)
                    .toByteArray();
        }

        /**
         * Returns whether the timer {@code earlier}, which is due before this entry's timer, must fire first. It must,
         * unless this entry shows that the leader's state has no such timer, for example because the leader runs
         * different application code. The leader would never fire that timer, so waiting for it would block other
         * timers forever.
         */
        boolean waitsFor(PendingEffect earlier) {
            return earlier.id().index() > knownIndex
                    || (firstMillis <= earlier.timeMillis() && earlier.timeMillis() <= dueMillis);
        }

        @Override
        public String toString() {
            return "timer " + TimerNameCodec.shown(name) + " of entry " + index;
        }
    }

    /** Removes up to {@code limit} idempotency keys that have expired at the entry's time. */
    record ExpireKeys(int limit) implements EffectLogEntry {
        @Override
        public byte[] encode() {
            return start(14).int32(limit).toByteArray();
        }
    }

    /**
     * Resumes message delivery to a recipient that disagrees with this group about the last message delivered. A
     * recipient accepts a message only if the message names the last one received as its predecessor. This entry
     * changes the next message's predecessor from {@code delivered} to {@code received}.
     *
     * @param received the last message that the recipient has received from this group
     */
    record CloseGap(String group, EffectId delivered, DeliveryReceipt received) implements EffectLogEntry {
        @Override
        public byte[] encode() {
            return received.write(PendingEffect.writeId(delivered, start(15).text(group)))
                    .toByteArray();
        }
    }

    /**
     * Makes a group refuse new work before its deletion. Commands, timers and messages are not applied if their log
     * entry's timestamp is before {@code untilMillis}.
     *
     * @param cluster the group's cluster ID when this entry was written. Restoring the group from a backup changes that
     *     ID, which tells the restored group's leader to accept work again.
     */
    record CloseGroup(long untilMillis, long cluster) implements EffectLogEntry {
        public static final CloseGroup OPEN = new CloseGroup(0, 0);

        @Override
        public byte[] encode() {
            return start(16).int64(untilMillis).int64(cluster).toByteArray();
        }
    }

    /** Removes the {@link CloseGroup} that expired at the given time, but no later one. Requires level 11. */
    record ReopenGroup(long untilMillis) implements EffectLogEntry {
        @Override
        public byte[] encode() {
            return start(24).int64(untilMillis).toByteArray();
        }
    }

    /**
     * Switches a group to level 9. From then on, {@link EffectCollector} puts each command's effects in a canonical
     * order. As in version 8, the leader also writes their checksums to the log.
     */
    record StartNormalizing() implements EffectLogEntry {
        @Override
        public byte[] encode() {
            return start(17).toByteArray();
        }
    }

    /**
     * Records level 10 in a group's own log, so that no later leader sees a lower level while its host catches up with
     * the root group. Implies {@link StartNormalizing}.
     */
    record StartLevel10() implements EffectLogEntry {
        @Override
        public byte[] encode() {
            return start(18).toByteArray();
        }
    }

    /** Has no effect. The leader logs it when no other entry's context can carry its record of the commands' outcomes. */
    record RecordOutcomes() implements EffectLogEntry {
        @Override
        public byte[] encode() {
            return start(19).toByteArray();
        }
    }

    /** Fits the {@link ShrinkableKeyTable} to a budget, as a command with a new key does. Requires level 11. */
    record ShrinkKeys(KeyMemoryBudget budget) implements EffectLogEntry {
        @Override
        public byte[] encode() {
            return start(23).int64(budget.encode()).toByteArray();
        }
    }

    private static ByteWriter start(int type) {
        return new ByteWriter().int8(EntryEnvelope.EFFECTS).int8(type);
    }

    static EffectLogEntry decode(byte[] data) throws MalformedException {
        ByteReader in = new ByteReader(data);
        ByteReader.require(in.int8("kind") == EntryEnvelope.EFFECTS, "kind", "must be that of effects");
        int type = in.int8("type");
        EffectLogEntry entry = switch (type) {
            case 1 -> new Begin(in.int64("identity"), in.text("group"), in.bool("active"), in.int64("cluster"));
            case Keyed.TYPE -> new Keyed(in.int64("expiry"), in.bytes("key"), in.rest());
            case 3 -> new Fire();
            case 4 -> new Acknowledge(in.int64("mark"), readIds(in));
            case 5 -> new Resolve(in.text("recipient"), in.int32("shards"));
            case 6 ->
                new Receive(
                        in.int64("mark"),
                        in.int64("sender"),
                        in.text("senderName"),
                        in.bool("hasPredecessor") ? PendingEffect.readId(in) : null,
                        PendingEffect.readId(in),
                        in.text("refusal"),
                        in.rest());
            case 7 -> new Release(in.int64("cluster"));
            case 8 -> new AcceptGap(in.text("group"));
            case 9 -> new Bind(in.text("recipient"), in.int32("shards"), RecipientNameBinding.read(in));
            case 10 -> new Abandon(in.text("recipient"), RecipientNameBinding.read(in), PendingEffect.readId(in));
            case 11 -> new StartRecording();
            case 12 -> new Digest(in.int64("after"), in.int64("last"), in.int64("digest"), in.int32("version"));
            case 13 ->
                new FireTimer(
                        PendingEffect.nameOf(in.bytes("name")),
                        in.int64("index"),
                        in.int64("due"),
                        in.int64("first"),
                        in.int64("known"));
            case 14 -> new ExpireKeys(in.int32("limit"));
            case 15 -> new CloseGap(in.text("group"), PendingEffect.readId(in), DeliveryReceipt.read(in));
            case 16 -> new CloseGroup(in.int64("until"), in.int64("cluster"));
            case 17 -> new StartNormalizing();
            case 18 -> new StartLevel10();
            case 19 -> new RecordOutcomes();
            case Keyed.SHRINKABLE_TYPE -> {
                KeyMemoryBudget budget = KeyMemoryBudget.decode(in.int64("budget"));
                yield new Keyed(0, in.bytes("key"), in.rest(), budget);
            }
            case 23 -> new ShrinkKeys(KeyMemoryBudget.decode(in.int64("budget")));
            case 24 -> new ReopenGroup(in.int64("until"));
            default ->
                throw new MalformedException(
                        "type",
                        type + " is not known here; a newer version of the framework wrote it, so update this node");
        };
        in.end("entry");
        return entry;
    }

    private static Map<OutboxQueueId, EffectId> readIds(ByteReader in) throws MalformedException {
        Map<OutboxQueueId, EffectId> ids = new TreeMap<>();
        for (int left = in.count("ids", 1); left > 0; left--) {
            OutboxQueueId.Kind kind = OutboxQueueId.Kind.of(in.int8("kind"));
            if (kind == null) {
                throw new MalformedException("kind", "unsupported by this version; update this node");
            }
            ids.put(new OutboxQueueId(kind, in.text("name")), PendingEffect.readId(in));
        }
        return ids;
    }
}
