package dev.coracle.internal.effects.state;

import dev.coracle.effects.EffectId;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.state.Envelope;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The data of an entry that concerns effects: the kind {@link Envelope#EFFECTS}, a type, and its fields. */
public sealed interface EffectEntry {
    byte[] encode();

    /**
     * Gives a group its {@link Origin}. A repetition changes nothing, except that a copy under another name gets the new identity.
     * It also drops that copy's messages, which the original delivers.
     */
    record Begin(long identity, String group, boolean active, long cluster) implements EffectEntry {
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
     * A command with a key.
     *
     * @param expiryMillis the leader's choice; 0 in a request
     */
    @SuppressWarnings("ArrayRecordComponent") // Entries are never compared.
    record Keyed(long expiryMillis, byte[] key, byte[] command) implements EffectEntry {
        private static final int TYPE = 2;
        private static final int EXPIRY_OFFSET = 2;
        private static final int KEY_OFFSET = EXPIRY_OFFSET + Long.BYTES + Integer.BYTES;

        @Override
        public byte[] encode() {
            return ByteBuffer.allocate(KEY_OFFSET + key.length + command.length)
                    .put((byte) Envelope.EFFECTS)
                    .put((byte) TYPE)
                    .putLong(expiryMillis)
                    .putInt(key.length)
                    .put(key)
                    .put(command)
                    .array();
        }

        /** Copies an encoded entry. */
        public static byte[] withExpiry(byte[] data, long expiryMillis) {
            return ByteBuffer.wrap(data.clone())
                    .putLong(EXPIRY_OFFSET, expiryMillis)
                    .array();
        }

        /** The key of an encoded entry, as the name of an {@link Item}. */
        public static String nameIn(byte[] data) {
            int length = ByteBuffer.wrap(data).getInt(KEY_OFFSET - Integer.BYTES);
            return Item.nameOf(Arrays.copyOfRange(data, KEY_OFFSET, KEY_OFFSET + length));
        }

        @Override
        public String toString() {
            return "key " + new String(key, StandardCharsets.UTF_8);
        }
    }

    /** Fires the first timer, if it is due at the entry's time. So late or repeated entries can neither reorder nor repeat one. */
    record Fire() implements EffectEntry {
        @Override
        public byte[] encode() {
            return start(3).toByteArray();
        }
    }

    /** Removes the effects up to an id from each of some outboxes. It first raises the {@linkplain Marks mark}. */
    record Acknowledge(long mark, Map<Address, EffectId> ids) implements EffectEntry {
        @Override
        public byte[] encode() {
            ByteWriter out = start(4).int64(mark).int32(ids.size());
            ids.forEach((address, id) ->
                    Item.writeId(id, out.int8(address.kind().number()).text(address.name())));
            return out.toByteArray();
        }
    }

    /** Records how many shards a recipient has; 0 for a single group. */
    record Resolve(String recipient, int shards) implements EffectEntry {
        @Override
        public byte[] encode() {
            return start(5).text(recipient).int32(shards).toByteArray();
        }
    }

    /**
     * A {@link Message} from another group. It counts only if it is the next one of its sender.
     *
     * @param predecessor null if it may follow any earlier message
     * @param refusal why this group's leader has refused it; empty if it has not
     */
    @SuppressWarnings("ArrayRecordComponent") // Entries are never compared.
    record Receive(
            long mark,
            long sender,
            String senderName,
            @Nullable EffectId predecessor,
            EffectId id,
            String refusal,
            byte[] message)
            implements EffectEntry {
        @Override
        public byte[] encode() {
            ByteWriter out = start(6).int64(mark).int64(sender).text(senderName).bool(predecessor != null);
            if (predecessor != null) {
                Item.writeId(predecessor, out);
            }
            return Item.writeId(id, out).text(refusal).rest(message).toByteArray();
        }

        @Override
        public String toString() {
            return "message " + id + " from " + senderName + (refusal.isEmpty() ? "" : ", refused: " + refusal);
        }
    }

    /** Lets a restored cluster publish. With {@link Origin#HELD_COPY} it holds the effects of a copy. */
    record Release(long cluster) implements EffectEntry {
        @Override
        public byte[] encode() {
            return start(7).int64(cluster).toByteArray();
        }
    }

    /** Lets the next message to a group follow any earlier one. */
    record AcceptGap(String group) implements EffectEntry {
        @Override
        public byte[] encode() {
            return start(8).text(group).toByteArray();
        }
    }

    /** Like {@link Resolve}, and binds the recipient unless it is bound to a later group. Needs the level of placement, like the next. */
    record Bind(String recipient, int shards, Binding binding) implements EffectEntry {
        @Override
        public byte[] encode() {
            return binding.write(start(9).text(recipient).int32(shards)).toByteArray();
        }
    }

    /**
     * Returns the messages to a recipient that does not exist, and forgets it, if it still has this binding.
     *
     * @param last for a recipient that is not resolved: later messages stay, since it may have been created for them
     */
    record Abandon(String recipient, Binding binding, EffectId last) implements EffectEntry {
        @Override
        public byte[] encode() {
            return Item.writeId(last, binding.write(start(10).text(recipient))).toByteArray();
        }
    }

    /** Switches a group to the rules of level 8. The types from here on need that level, and follow this entry. */
    record StartRecording() implements EffectEntry {
        @Override
        public byte[] encode() {
            return start(11).toByteArray();
        }
    }

    /**
     * The {@linkplain EffectDigests digest} of the effects that the entries after {@code after}, up to {@code last}, had on the leader.
     *
     * @param applicationVersion that of the leader
     */
    record Digest(long after, long last, long digest, int applicationVersion) implements EffectEntry {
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
     * Fires a timer, unless it was cancelled or replaced, or another one must fire first. The result tells whether it has.
     *
     * @param index that of the entry which has scheduled it
     * @param dueMillis its time on the leader
     * @param firstMillis the time of the leader's first timer
     * @param knownIndex the leader knew the timers of all entries up to this one
     */
    record FireTimer(String name, long index, long dueMillis, long firstMillis, long knownIndex)
            implements EffectEntry {
        @Override
        public byte[] encode() {
            return start(13)
                    .bytes(Item.bytesOf(name))
                    .int64(index)
                    .int64(dueMillis)
                    .int64(firstMillis)
                    .int64(knownIndex)
                    .toByteArray();
        }

        /** True of every earlier timer if the members agree. One that a changed leader does not have holds up no other. */
        boolean waitsFor(Item earlier) {
            return earlier.id().index() > knownIndex
                    || (firstMillis <= earlier.timeMillis() && earlier.timeMillis() <= dueMillis);
        }

        @Override
        public String toString() {
            return "timer " + TimerNames.shown(name) + " of entry " + index;
        }
    }

    /** Removes up to a number of keys that have expired at the entry's time. */
    record ExpireKeys(int limit) implements EffectEntry {
        @Override
        public byte[] encode() {
            return start(14).int32(limit).toByteArray();
        }
    }

    /**
     * Accepts exactly one gap: the next message to a group follows {@code received} in place of {@code delivered}.
     *
     * @param received the recipient's last message from this group
     */
    record CloseGap(String group, EffectId delivered, Receipt received) implements EffectEntry {
        @Override
        public byte[] encode() {
            return received.write(Item.writeId(delivered, start(15).text(group)))
                    .toByteArray();
        }
    }

    /**
     * Closes a group for its deletion: commands, timers and messages whose entries are before a time are not applied.
     *
     * @param cluster the group's cluster id. The leader of a restored group, which has another one, opens it
     */
    record CloseGroup(long untilMillis, long cluster) implements EffectEntry {
        public static final CloseGroup OPEN = new CloseGroup(0, 0);

        @Override
        public byte[] encode() {
            return start(16).int64(untilMillis).int64(cluster).toByteArray();
        }
    }

    /** Switches a group to the rules of level 9, which include those of level 8. See {@link Recorder}. */
    record StartNormalizing() implements EffectEntry {
        @Override
        public byte[] encode() {
            return start(17).toByteArray();
        }
    }

    private static ByteWriter start(int type) {
        return new ByteWriter().int8(Envelope.EFFECTS).int8(type);
    }

    static EffectEntry decode(byte[] data) throws MalformedException {
        ByteReader in = new ByteReader(data);
        ByteReader.require(in.int8("kind") == Envelope.EFFECTS, "kind", "must be that of effects");
        int type = in.int8("type");
        EffectEntry entry = switch (type) {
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
                        in.bool("hasPredecessor") ? Item.readId(in) : null,
                        Item.readId(in),
                        in.text("refusal"),
                        in.rest());
            case 7 -> new Release(in.int64("cluster"));
            case 8 -> new AcceptGap(in.text("group"));
            case 9 -> new Bind(in.text("recipient"), in.int32("shards"), Binding.read(in));
            case 10 -> new Abandon(in.text("recipient"), Binding.read(in), Item.readId(in));
            case 11 -> new StartRecording();
            case 12 -> new Digest(in.int64("after"), in.int64("last"), in.int64("digest"), in.int32("version"));
            case 13 ->
                new FireTimer(
                        Item.nameOf(in.bytes("name")),
                        in.int64("index"),
                        in.int64("due"),
                        in.int64("first"),
                        in.int64("known"));
            case 14 -> new ExpireKeys(in.int32("limit"));
            case 15 -> new CloseGap(in.text("group"), Item.readId(in), Receipt.read(in));
            case 16 -> new CloseGroup(in.int64("until"), in.int64("cluster"));
            case 17 -> new StartNormalizing();
            default ->
                throw new MalformedException(
                        "type",
                        type + " is not known here; a newer version of the framework wrote it, so update this node");
        };
        in.end("entry");
        return entry;
    }

    private static Map<Address, EffectId> readIds(ByteReader in) throws MalformedException {
        Map<Address, EffectId> ids = new TreeMap<>();
        for (int left = in.count("ids", 1); left > 0; left--) {
            Address.Kind kind = Address.Kind.of(in.int8("kind"));
            if (kind == null) {
                throw new MalformedException("kind", "it is not known here, update this node");
            }
            ids.put(new Address(kind, in.text("name")), Item.readId(in));
        }
        return ids;
    }
}
