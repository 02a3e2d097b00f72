package dev.coracle.race.entities;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.rocksdb.RocksDbStateMachine;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.rocksdb.Options;

/**
 * A minimal hand-written state machine for account balances. Each deposit is one RocksDB get and one put, without a
 * codec.
 */
final class HandWrittenAccountStateMachine extends RocksDbStateMachine<byte[], Long> {
    static final String SHARDS = "plain";
    static final GroupType<byte[], Long, HandWrittenAccountStateMachine> TYPE = GroupType.of(
                    SHARDS, group -> new HandWrittenAccountStateMachine(), Codec.bytes(), Codec.int64())
            .replicas(3);

    static byte[] deposit(String account, long cents) {
        byte[] key = account.getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(Long.BYTES + key.length)
                .putLong(cents)
                .put(key)
                .array();
    }

    /** Applies the RocksDB options that Coracle's entities use, so that the comparison is fair. */
    @Override
    protected void configure(Options options) {
        options.setMemtableWholeKeyFiltering(true).setMemtablePrefixBloomSizeRatio(0.005);
    }

    @Override
    public Long apply(byte[] command) {
        byte[] key = Arrays.copyOfRange(command, Long.BYTES, command.length);
        byte[] before = get(key);
        long cents = ByteBuffer.wrap(command).getLong()
                + (before == null ? 0 : ByteBuffer.wrap(before).getLong());
        put(key, ByteBuffer.allocate(Long.BYTES).putLong(cents).array());
        return cents;
    }
}
