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

    /** Lets a restored cluster publish. */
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
