package dev.coracle.store;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.stream.IntStream;

/** Kinds of data that take a heap in different ways. */
public enum Shape {
    TINY(100),
    WITH_TTL(100),
    /** Keys like those of waiters for locks, all on one lease. */
    QUEUED(100),
    LONG_KEYS(10),
    /** Two fit a region of G1, and leave a third of it empty. */
    LARGE(1),
    /** Each takes a whole region of G1, and leaves half of it empty. */
    HUMONGOUS(1);

    private final int batch;

    Shape(int batch) {
        this.batch = batch;
    }

    /** The put of one key. Successive numbers are scattered over the keys. */
    public Op.Put put(int number, long lease) {
        String key = Integer.toHexString(number * 0x9e3779b1);
        return switch (this) {
            case TINY -> Op.put(key, "1");
            case WITH_TTL -> Op.put(key, "1").withTtl(Duration.ofHours(1));
            case QUEUED ->
                Op.put(key + "/" + Long.toHexString(lease) + "-1", "").withLease(lease);
            case LONG_KEYS -> Op.put(key + "k".repeat(20_000), "");
            case LARGE -> Op.put(ByteString.copyFromUtf8(key), ByteString.copyFrom(new byte[350_000]));
            case HUMONGOUS -> Op.put(ByteString.copyFromUtf8(key), ByteString.copyFrom(new byte[525_000]));
        };
    }

    /** The transaction of a number, with as many new keys as fill a store quickly. */
    public Op.Txn batch(int number, long lease) {
        return Op.all(IntStream.range(0, batch)
                .mapToObj(i -> put(number * batch + i, lease))
                .toArray(Op[]::new));
    }
}
