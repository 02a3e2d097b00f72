package dev.coracle.effects;

import dev.coracle.Codec;
import dev.coracle.internal.foundation.base.GroupNames;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.ToIntFunction;
import java.util.zip.CRC32C;

/**
 * The address of a group to which messages can be {@linkplain Effects#send sent}. Obtain one from
 * {@code GroupType.recipient}. For a set of shards, call {@link #of(String)} to address the shard that owns a key.
 *
 * @param name the name of a group or of a set of shards
 * @param type the name of the expected group type; if the group has another type, messages are returned to the sender
 * @param commands the codec for the recipient's commands
 * @param commandVersion returns the minimum application version needed to apply a command; a message is not delivered
 *     until all hosts run that version
 * @param keyHash the unsigned CRC32C of the key that selects the shard, or -1 if there is no key
 * @param <C> the type of the recipient's commands
 */
public record Recipient<C>(
        String name, String type, Codec<C> commands, ToIntFunction<? super C> commandVersion, long keyHash) {
    /**
     * Creates a recipient.
     *
     * @throws IllegalArgumentException if a name is invalid, or {@code keyHash} is neither -1 nor an unsigned 32-bit
     *     number
     */
    public Recipient {
        GroupNames.require("recipient", name);
        GroupNames.require("type", type);
        if (keyHash < -1 || keyHash > 0xffff_ffffL) {
            throw new IllegalArgumentException("keyHash: " + keyHash + " must be -1 or an unsigned number of 32 bits");
        }
    }

    /** Returns the recipient for the shard that owns the given key. The key is hashed as UTF-8. */
    public Recipient<C> of(String key) {
        return of(key.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Returns the recipient for the shard that owns the given key. The key is hashed as eight bytes in big-endian
     * order.
     */
    public Recipient<C> of(long key) {
        return of(ByteBuffer.allocate(Long.BYTES).putLong(key).array());
    }

    /** Returns the recipient for the shard that owns the given binary key. */
    public Recipient<C> of(byte[] key) {
        CRC32C checksum = new CRC32C();
        checksum.update(key);
        return new Recipient<>(name, type, commands, commandVersion, checksum.getValue());
    }

    @Override
    public String toString() {
        return keyHash < 0 ? name : name + " for the key with the hash " + keyHash;
    }
}
