package dev.coracle.store.internal.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.coracle.store.Compare;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreLimits;
import dev.coracle.store.internal.wire.StoreSnapshotFormat;
import dev.coracle.store.internal.wire.Wire;
import java.io.OutputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The rules of apply are replicated. Members that differ in them have different states, and nothing stops them. */
@Tag("slow")
class RulesTest {
    private static final long SEED = 86_047;

    private final Random random = new Random(SEED);
    private final Applying store = new Applying();

    /** The digest was computed with the jars of that release. The texts of refusals count, since sessions store their size. */
    @Test
    void untilALevelIsRequiredTheyAreThoseOfRelease86047c16() throws Exception {
        System.out.println("rules of the store, seed " + SEED);
        MessageDigest digest = MessageDigest.getInstance("SHA-256");
        for (int step = 1; step <= 20_000; step++) {
            digest.update(Wire.REPLIES.encode(store.apply(command())));
            if (step % 100 == 0) {
                StoreSnapshotFormat.write(store.state, new DigestOutputStream(OutputStream.nullOutputStream(), digest));
            }
        }
        assertThat(HexFormat.of().formatHex(digest.digest()))
                .as("a new rule may hold only where EntryInfo.requiredLevel() has reached its level; see Levels")
                .isEqualTo("af503be8759f452d97dbead7808e4f050706c23c069819bff6fd1a5c7cc58ac8");
    }

    private Request command() {
        return switch (random.nextInt(24)) {
            case 0, 1 -> new Request.Grant(random.nextInt(6), random.nextInt(10) * 100L);
            case 2 -> new Request.Renew(lease());
            case 3 -> new Request.Revoke(lease());
            case 4, 5 -> new Request.Age(some(this::aging));
            case 6 -> new Request.Compact(revision());
            case 7 -> new Request.SetLimits(new StoreLimits(random.nextInt(12_000), random.nextInt(12_000)));
            case 8 -> new Request.Begin(random.nextInt(20) == 0 ? 8 : 7);
            case 9 ->
                new Request.Advertise(
                        random.nextInt(3), "at " + random.nextInt(), some(() -> (long) random.nextInt(3)));
            default -> new Request.Write(txn());
        };
    }

    private Request.Aging aging() {
        long id = lease();
        LeaseState lease = store.state.leases().get(id);
        return new Request.Aging(id, lease == null || rarely() ? 1 : lease.stamp(), random.nextInt(900));
    }

    private Op.Txn txn() {
        return new Op.Txn(random.nextBoolean() ? List.of() : some(this::condition), some(this::op), some(this::op));
    }

    private Compare condition() {
        return new Compare(
                span(), pick(Compare.Target.values()), pick(Compare.Relation.values()), random.nextInt(3), value());
    }

    private Op op() {
        return switch (random.nextInt(10)) {
            case 0 -> txn();
            case 1 -> new Op.Delete(span(), random.nextBoolean());
            case 2 -> new Op.Add(key(), rarely() ? Long.MAX_VALUE : random.nextInt(9) - 4);
            case 3, 4 ->
                new Op.Get(
                        span(),
                        rarely() ? revision() : 0,
                        random.nextInt(4),
                        pick(Op.Get.Sort.values()),
                        random.nextBoolean(),
                        pick(Op.Get.Content.values()),
                        new Op.Get.Bounds(rarely() ? revision() : 0, 0),
                        new Op.Get.Bounds(0, rarely() ? revision() : 0));
            default ->
                new Op.Put(key(), value(), rarely() ? lease() : 0, rarely() ? 500 : 0, rarely(), rarely(), rarely());
        };
    }

    private long lease() {
        List<Long> ids = store.state.leases().keySet().stream().sorted().toList();
        return ids.isEmpty() || rarely() ? random.nextInt(6) : ids.get(random.nextInt(ids.size()));
    }

    private long revision() {
        return store.state.revision() + 1 - random.nextInt(12);
    }

    private Span span() {
        return random.nextBoolean() ? Span.of(key()) : new Span(key(), key());
    }

    private ByteString key() {
        return Applying.bytes(random.nextInt(100) == 0 ? "" : "k" + random.nextInt(30));
    }

    private ByteString value() {
        return Applying.bytes("1".repeat(rarely() ? random.nextInt(900) : random.nextInt(3)));
    }

    private boolean rarely() {
        return random.nextInt(8) == 0;
    }

    private <T> T pick(T[] values) {
        return values[random.nextInt(values.length)];
    }

    private <T> List<T> some(Supplier<T> element) {
        return Stream.generate(element).limit(random.nextInt(4)).toList();
    }
}
