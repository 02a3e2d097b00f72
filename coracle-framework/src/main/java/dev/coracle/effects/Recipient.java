package dev.coracle.effects;

import dev.coracle.Codec;
import dev.coracle.internal.catalogue.GroupNames;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.ToIntFunction;
import java.util.zip.CRC32C;

/**
 * A group that messages are {@linkplain Effects#send sent} to. Get one from {@code GroupType.recipient}. For a set of shards,
 * {@link #of(String)} chooses the same shard as {@code Shards.of}.
 *
 * @param name the name of a group or of a set of shards
 * @param type the name of its type; a group of another type returns the messages
 * @param commands the codec of that type
 * @param commandVersion the application version that a command needs; its message waits until all hosts have it
 * @param keyHash the unsigned CRC32C of the key that chooses the shard; -1 without a key
 * @param <C> the commands of the recipient
 */
public record Recipient<C>(
        String name, String type, Codec<C> commands, ToIntFunction<? super C> commandVersion, long keyHash) {
    /** Checks the names. */
    public Recipient {
        GroupNames.require("recipient", name);
        GroupNames.require("type", type);
        if (keyHash < -1 || keyHash > 0xffff_ffffL) {
            throw new IllegalArgumentException("keyHash: " + keyHash + " must be -1 or an unsigned number of 32 bits");
        }
    }

    /** The shard of a key, whose bytes are its UTF-8. */
    public Recipient<C> of(String key) {
        return of(key.getBytes(StandardCharsets.UTF_8));
    }

    /** The shard of a key, which has eight bytes, the most significant first. */
    public Recipient<C> of(long key) {
        return of(ByteBuffer.allocate(Long.BYTES).putLong(key).array());
    }

    /** The shard of a key. */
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
