package dev.coracle.store.internal.wire;

import static dev.coracle.store.internal.model.Applying.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.coracle.store.Compare;
import dev.coracle.store.Lease;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.StoreLimits;
import dev.coracle.store.internal.model.Applying;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import dev.coracle.store.internal.model.StoreState;
import dev.coracle.store.internal.model.WatchEventPageReader;
import dev.coracle.testsupport.Mutations;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The bytes of requests, replies and snapshots. {@code format-1.txt} has what the first version wrote for these samples. */
@Tag("slow")
class WireTest {
    private static final long SEED = 20_261_225;
    private static final HexFormat HEX = HexFormat.of();

    private static final List<Request> COMMANDS = List.of(
            new Request.Begin(7),
            new Request.SetLimits(new StoreLimits(100_000, 50_000)),
            new Request.Grant(-3, 10_000),
            new Request.Grant(0, 20_000),
            new Request.Write(
                    Op.all(Op.put("a", "1").withLease(-3), Op.put("b", "").withTtl(Duration.ofHours(1)))),
            new Request.Write(
                    Op.all(Op.put("a", "2").withLease(-3).withPrevious(), Op.put("c", "3"), Op.put("d", "4"))),
            new Request.Write(Op.when(Compare.value(Span.of("a"), bytes("2")), Compare.absent(Span.prefix("x")))
                    .then(
                            new Op.Add(bytes("n"), -4),
                            Op.all(new Op.Delete(Span.of("c"), true)),
                            new Op.Put(bytes("a"), ByteString.EMPTY, 0, 0, true, true, false),
                            new Op.Get(
                                    Span.all(),
                                    3,
                                    1,
                                    Op.Get.Sort.MOD_REVISION,
                                    true,
                                    Op.Get.Content.KEYS,
                                    new Op.Get.Bounds(1, 8),
                                    new Op.Get.Bounds(2, 9)))
                    .otherwise(Op.get(Span.of("a")).withContent(Op.Get.Content.COUNT))),
            new Request.Renew(-3),
            new Request.Age(List.of(new Request.Aging(-3, 8, 100), new Request.Aging(1, 2, 3))),
            new Request.Compact(3),
            new Request.Advertise(2, "http://a:2379", List.of(1L, 2L)),
            new Request.Revoke(99));

    private static final List<Request> QUESTIONS = List.of(
            new Request.Read(Op.all(Op.get(Span.of("a")))),
            new Request.Page(Op.get(Span.all())),
            new Request.Inspect(5, true),
            new Request.Status(),
            new Request.AwaitTurn(Span.prefix("l/"), bytes("l/1"), 4),
            new Request.AwaitChanges(Span.of("a"), new Request.Cursor(7, 2, 1)));

    private final Applying store = new Applying(StoreState.empty(), 0);
    private final List<Request> requests =
            Stream.concat(COMMANDS.stream(), QUESTIONS.stream()).toList();
    private final List<StoreResponse> replies = new ArrayList<>();

    WireTest() {
        COMMANDS.forEach(command -> replies.add(store.apply(command)));
        replies.add(new StoreResponse.Status(store.state.status()));
        replies.addAll(List.of(StoreResponse.Turn.values()));
        replies.add(WatchEventPageReader.read(store.state, Span.all(), new Request.Cursor(0, 3, 1), true));
        replies.add(new StoreResponse.OfLease(
                7, 4, new Lease(5, Duration.ofSeconds(2), Duration.ZERO, List.of(bytes("a")))));
    }

    private static byte[] snapshot(StoreState state) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        StoreSnapshotFormat.write(state, out);
        return out.toByteArray();
    }

    private static Request known(byte[] bytes) {
        Request request = Wire.REQUESTS.decode(bytes);
        return request instanceof Request.Partial partial ? partial.known() : request;
    }

    private static StoreState restore(byte[] snapshot) throws IOException {
        return StoreSnapshotFormat.read(new ByteArrayInputStream(snapshot));
    }

    @Test
    void theBytesAreThoseOfTheFirstVersion() throws IOException {
        List<String> lines = new ArrayList<>();
        requests.forEach(request -> lines.add("request " + HEX.formatHex(Wire.REQUESTS.encode(request))));
        replies.forEach(reply -> lines.add("reply " + HEX.formatHex(Wire.REPLIES.encode(reply))));
        lines.add("snapshot " + HEX.formatHex(snapshot(store.state)));
        for (Enum<?>[] constants : List.<Enum<?>[]>of(
                StoreException.Kind.values(),
                Op.Get.Sort.values(),
                Compare.Target.values(),
                Compare.Relation.values())) {
            lines.add("numbers " + Arrays.toString(constants));
        }

        try (InputStream fixture = WireTest.class.getResourceAsStream("/format-1.txt")) {
            assertThat(lines)
                    .isEqualTo(new String(fixture.readAllBytes(), StandardCharsets.US_ASCII)
                            .lines()
                            .toList());
        }
    }

    @Test
    void requestsAndRepliesRoundTrip() {
        assertThat(requests)
                .map(request -> Wire.REQUESTS.decode(Wire.REQUESTS.encode(request)))
                .isEqualTo(requests);
        assertThat(replies)
                .map(reply -> Wire.REPLIES.decode(Wire.REPLIES.encode(reply)))
                .isEqualTo(replies);
    }

    /** Whatever a client sends is refused by the codec or answered, and a restored member answers the same. */
    @Test
    void damagedRequestsNeverStopAMemberOrMakeTwoDiffer() throws IOException {
        Mutations mutations = new Mutations("requests of the store", SEED);
        for (int round = 0; round < 300; round++) {
            Applying original = new Applying(StoreState.empty(), 0);
            Applying restored = new Applying(StoreState.empty(), 0);
            for (int step = 0; step < 60; step++) {
                byte[] sound = Wire.REQUESTS.encode(requests.get(step % requests.size()));
                Request request;
                try {
                    request = known(mutations.random().nextBoolean() ? sound : mutations.mutated(sound));
                } catch (IllegalArgumentException refused) {
                    continue;
                }
                restored.state = restore(snapshot(restored.state));
                StoreResponse reply = original.apply(request);
                assertThat(Wire.REPLIES.decode(Wire.REPLIES.encode(restored.apply(request))))
                        .isEqualTo(reply);
                assertThat(restored.state.status()).isEqualTo(original.state.status());
                assertThat(restored.state.leases().equals(original.state.leases()))
                        .isTrue();
            }
            assertThat(snapshot(restored.state)).isEqualTo(snapshot(original.state));
        }
    }

    @Test
    void damagedRepliesAndSnapshotsAreRefused() throws IOException {
        Mutations mutations = new Mutations("replies and snapshots of the store", SEED);
        for (StoreResponse reply : replies) {
            mutations.read(Wire.REPLIES.encode(reply), 300, 1 << 20, bytes -> {
                try {
                    return Wire.REPLIES.decode(bytes) != null;
                } catch (IllegalArgumentException refused) {
                    return false;
                }
            });
        }
        mutations.read(snapshot(store.state), 2000, 4 << 20, bytes -> {
            try {
                return restore(bytes) != null;
            } catch (IOException refused) {
                return false;
            }
        });
    }

    @Test
    void theSizeLimitIsExactAlsoForSingleOperationsWithAllOptions() {
        Op.Get.Bounds bounds = new Op.Get.Bounds(-1, -1);
        ByteString key = ByteString.copyFrom(new byte[1 << 20]);
        for (int rest = 130; rest >= 0; rest--) {
            ByteString end = key.substring(0, Wire.MAX_REQUEST_BYTES - key.size() - rest);
            for (Op op : List.of(
                    new Op.Put(key, end, -1, 0, false, false, true),
                    new Op.Get(
                            new Span(key, end),
                            -1,
                            -1,
                            Op.Get.Sort.VALUE,
                            true,
                            Op.Get.Content.KEYS,
                            bounds,
                            bounds))) {
                Request request = new Request.Write(Op.all(op));
                int size = EtcdOperationCodec.TXN.sizeOf(Op.all(op));
                if (size <= Wire.MAX_REQUEST_BYTES) {
                    assertThat(Wire.check(request)).isBetween(size, Wire.MAX_REQUEST_BYTES);
                } else {
                    assertThatThrownBy(() -> Wire.check(request)).hasMessageContaining(size + " bytes");
                }
            }
        }
    }

    @Test
    void nestingIsReadOnlyAsDeepAsItIsAllowed() {
        Op.Txn txn = Op.all(Op.put("deep", ""));
        for (int depth = 2; depth <= 300; depth++) {
            txn = Op.all(txn);
            StoreResponse reply = store.apply(known(Wire.REQUESTS.encode(new Request.Write(txn))));
            assertThat(Wire.REPLIES.decode(Wire.REPLIES.encode(reply)))
                    .isInstanceOf(depth <= 128 ? StoreResponse.Ran.class : StoreResponse.Refused.class);
        }
    }

    @Test
    void aSnapshotOfAnotherApplicationOrVersionSaysSo() throws IOException {
        byte[] newer = snapshot(store.state);
        newer[4] = 2;

        assertThatThrownBy(() -> restore(new byte[8])).hasMessageContaining("another application");
        assertThatThrownBy(() -> restore(newer)).hasMessageContaining("update this member");
    }

    @Test
    void theShortCutForTheReplyToAPutGivesTheBytesOfItsEnvelope() {
        for (int bits = 0; bits < Long.SIZE; bits++) {
            for (long revision : new long[] {1L << bits, (1L << bits) - 1}) {
                StoreResponse reply = new StoreResponse.Ran(
                        Long.reverse(revision),
                        new Result.Txn(revision, true, List.of(new Result.Put(revision, null))));
                assertThat(Wire.REPLIES.encode(reply))
                        .isEqualTo(ReplyCodec.wrap(reply).encode());
            }
        }
    }
}
