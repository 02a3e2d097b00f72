package dev.coracle.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.codec.CodecException;
import dev.coracle.etcd.internal.wire.EtcdRequestParsers;
import dev.coracle.etcd.internal.wire.KvRequest;
import dev.coracle.etcd.internal.wire.RequestParser;
import dev.coracle.testsupport.Mutations;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Damaged requests are parsed or refused, within bounded memory, and the server answers each of them as a client's mistake. */
@Tag("slow")
class ParserFuzzTest extends Served {
    private static final long SEED = Long.getLong("coracle.seed", 1);
    private static final long MAX_ALLOCATED_BYTES = 256 << 10;

    private record Sample(String method, RequestParser<?> parser, Fields request) {}

    private static List<Sample> samples() {
        Fields range = Fields.of(1, "a", 2, "b", 3, 5, 4, 1, 5, 2, 6, 3, 7, true, 8, true, 10, 1, 13, 9);
        Fields put = Fields.of(1, "c", 2, "value", 3, 7, 4, true);
        Fields delete = Fields.of(1, "d", 2, "e", 3, true);
        Fields inner = Fields.of(1, Fields.of(1, 1, 2, 3, 3, "a", 7, "v", 64, "b"), 2, Fields.of(3, delete));
        Fields txn = Fields.of(2, Fields.of(1, range), 2, Fields.of(4, inner), 3, Fields.of(2, put));
        Fields create = Fields.of(1, "a", 2, "b", 3, 1, 4, true, 5, 1, 5, "\0\1", 6, true, 7, 3, 8, true);
        Fields leader = Fields.of(1, Fields.of(1, "e", 2, "e/7", 3, 2, 4, 7), 2, "value");
        return List.of(
                new Sample(RawClient.RANGE, KvRequest::parseRange, range),
                new Sample(RawClient.PUT, KvRequest::parsePut, put),
                new Sample(RawClient.DELETE, KvRequest::parseDelete, delete),
                new Sample(RawClient.TXN, KvRequest::parseTxn, txn),
                new Sample(
                        RawClient.COMPACT,
                        EtcdRequestParsers.number("CompactionRequest", "revision"),
                        Fields.of(1, 1, 2, true)),
                new Sample(RawClient.GRANT, EtcdRequestParsers::grant, Fields.of(1, 600, 2, 7)),
                new Sample("etcdserverpb.Lease/LeaseTimeToLive", EtcdRequestParsers::inspect, Fields.of(1, 7, 2, true)),
                new Sample("v3electionpb.Election/Proclaim", EtcdRequestParsers::proclamation, leader),
                new Sample(
                        "v3lockpb.Lock/Unlock", EtcdRequestParsers.bytes("UnlockRequest", "key"), Fields.of(1, "l/7")),
                new Sample(RawClient.LOCK, EtcdRequestParsers::queueRequest, Fields.of(1, "l", 2, 7, 3, "value")),
                new Sample(RawClient.WATCH, EtcdRequestParsers::watch, Fields.of(1, create)),
                new Sample(RawClient.WATCH, EtcdRequestParsers::watch, Fields.of(2, Fields.of(1, 3))));
    }

    @Test
    void parsersReadOrRefuse() {
        Mutations mutations = new Mutations("etcd's requests", SEED);
        for (Sample sample : samples()) {
            mutations.read(sample.request.bytes(), 1_000, MAX_ALLOCATED_BYTES, bytes -> {
                try {
                    return sample.parser.parse(bytes) != null;
                } catch (CodecException e) {
                    return false;
                }
            });
        }
    }

    @Test
    void theServerAnswersOrRefuses() {
        Mutations mutations = new Mutations("calls of etcd's API", SEED);
        for (Sample sample : samples()) {
            boolean mayWait = sample.method.equals(RawClient.LOCK) || sample.method.equals(RawClient.WATCH);
            for (int round = 0; round < 30; round++) {
                byte[] bytes = mutations.mutated(sample.request.bytes());
                RawClient.Exchange call =
                        client.open(sample.method).sendBytes(bytes).halfClose();
                if (mayWait) {
                    call.cancel();
                } else {
                    assertThat(call.end())
                            .as(sample.method + Arrays.toString(bytes))
                            .doesNotMatch("(INTERNAL|UNAVAILABLE).*");
                }
            }
        }
        assertThat(put("alive", "yes")).isPositive();
    }
}
