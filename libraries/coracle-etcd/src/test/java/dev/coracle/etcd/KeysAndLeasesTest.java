package dev.coracle.etcd;

import static dev.coracle.etcd.RawClient.COMPACT;
import static dev.coracle.etcd.RawClient.DELETE;
import static dev.coracle.etcd.RawClient.GRANT;
import static dev.coracle.etcd.RawClient.PUT;
import static dev.coracle.etcd.RawClient.RANGE;
import static dev.coracle.etcd.RawClient.REVOKE;
import static dev.coracle.etcd.RawClient.TXN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Raft;
import dev.coracle.store.StoreLimits;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class KeysAndLeasesTest extends Served {
    private static final String INVALID = "INVALID_ARGUMENT: etcdserver: ";
    private static final String TIME_TO_LIVE = "etcdserverpb.Lease/LeaseTimeToLive";

    @Test
    void keysAreWrittenReadAndDeleted() {
        long first = put("k", "one");
        assertThat(client.call(PUT, 1, "k", 2, "two", 4, true).message(2).text(5))
                .isEqualTo("one");
        assertThat(client.call(RANGE, 1, "k").message(2))
                .isEqualTo(Fields.of(1, "k", 2, first, 3, first + 1, 4, 2, 5, "two"));
        assertThat(client.call(RANGE, 1, "k", 4, first, 7, true).message(2).text(5))
                .isEqualTo("one");
        assertThat(client.call(DELETE, 1, "k").number(2)).isEqualTo(1);
        assertThat(client.call(RANGE, 1, "k").messages(2)).isEmpty();
    }

    @Test
    void headersNameTheClusterTheMemberAndTheTerm() {
        Raft<?, ?, ?> raft = store.member().orElseThrow();
        assertThat(client.call(RANGE, 1, "k").message(1))
                .isEqualTo(Fields.of(
                        1,
                        raft.clusterId(),
                        2,
                        raft.id(),
                        3,
                        store.status().revision(),
                        4,
                        raft.status().term()));
    }

    @Test
    void aTransactionRunsOneOfItsBranches() {
        Object[] putIfAbsent = {
            1,
            Fields.of(2, 1, 3, "t", 5, 0),
            2,
            Fields.of(2, Fields.of(1, "t", 2, "v")),
            3,
            Fields.of(1, Fields.of(1, "t"))
        };
        assertThat(client.call(TXN, putIfAbsent).flag(2)).isTrue();
        Fields second = client.call(TXN, putIfAbsent);
        assertThat(second.flag(2)).isFalse();
        assertThat(second.message(3).message(1).message(2).text(5)).isEqualTo("v");
    }

    @Test
    void errorsHaveEtcdsCodesAndTexts() {
        Fields write = Fields.of(2, Fields.of(1, "e"));
        long revision = put("e", "");
        client.call(COMPACT, 1, revision);
        assertThat(client.failure(PUT)).isEqualTo(INVALID + "key is not provided");
        assertThat(client.failure(PUT, 1, "absent", 5, true)).isEqualTo(INVALID + "key not found");
        assertThat(client.failure(PUT, 1, "e", 2, "v", 5, true)).isEqualTo(INVALID + "value is provided");
        assertThat(client.failure(PUT, 1, "e", 3, 1, 6, true)).isEqualTo(INVALID + "lease is provided");
        assertThat(client.failure(PUT, 1, "e", 2, "v".repeat(1_580_000))).isEqualTo(INVALID + "request is too large");
        assertThat(client.failure(PUT, 1, "e", 2, "v".repeat(3 << 20))).startsWith("RESOURCE_EXHAUSTED");
        assertThat(client.failure(RANGE, 1, "e", 5, 9)).isEqualTo(INVALID + "invalid sort option");
        assertThat(client.failure(TXN, 2, write, 2, write)).isEqualTo(INVALID + "duplicate key given in txn request");
        assertThat(client.failure(RANGE, 1, "e", 4, revision - 1))
                .isEqualTo("OUT_OF_RANGE: etcdserver: mvcc: required revision has been compacted");
        assertThat(client.failure(RANGE, 1, "e", 4, revision + 1))
                .isEqualTo("OUT_OF_RANGE: etcdserver: mvcc: required revision is a future revision");
        assertThat(client.failure(REVOKE, 1, 99)).isEqualTo("NOT_FOUND: etcdserver: requested lease not found");
        assertThat(client.failure(GRANT, 1, Long.MAX_VALUE)).isEqualTo("OUT_OF_RANGE: etcdserver: too large lease TTL");
        assertThat(client.failure(GRANT, 1, 5, 2, grant()))
                .isEqualTo("FAILED_PRECONDITION: etcdserver: lease already exists");
    }

    @Test
    void deepNestingIsRefused() {
        Fields txn = Fields.of();
        for (int depth = 0; depth < 5_000; depth++) {
            txn = Fields.of(2, Fields.of(4, txn));
        }
        assertThat(client.open(TXN).sendBytes(txn.bytes()).halfClose().end())
                .isEqualTo(INVALID + "too many operations in txn request");
    }

    @Test
    void malformedAndMissingRequestsAreRefused() {
        assertThat(client.failure(PUT, 1, 7)).startsWith("INVALID_ARGUMENT").contains("PutRequest.key");
        assertThat(client.open(PUT).halfClose().end())
                .startsWith("INVALID_ARGUMENT")
                .contains("missing");
        assertThat(client.failure(RawClient.WATCH, 1, 7))
                .startsWith("INVALID_ARGUMENT")
                .contains("create_request");
    }

    @Test
    void aFullStoreStillDeletes() {
        put("full", "v");
        store.setLimits(new StoreLimits(0, StoreLimits.DEFAULTS.historyBytes()));
        try {
            assertThat(client.failure(PUT, 1, "more"))
                    .isEqualTo("RESOURCE_EXHAUSTED: etcdserver: mvcc: database space exceeded");
            assertThat(client.call(DELETE, 1, "full").number(2)).isEqualTo(1);
        } finally {
            store.setLimits(StoreLimits.DEFAULTS);
        }
    }

    @Test
    void aLeaseIsListedWithItsKeysUntilItIsRevoked() {
        long id = grant();
        client.call(PUT, 1, "leased/1", 3, id);
        Fields lease = client.call(TIME_TO_LIVE, 1, id, 2, true);
        assertThat(lease.number(4)).isEqualTo(600);
        assertThat(lease.text(5)).isEqualTo("leased/1");
        assertThat(client.call("etcdserverpb.Lease/LeaseLeases").messages(2)).contains(Fields.of(1, id));
        client.call(REVOKE, 1, id);
        assertThat(client.call(TIME_TO_LIVE, 1, id).number(3)).isEqualTo(-1);
        assertThat(count("leased")).isZero();
        assertThat(client.call(GRANT, 1, -3).number(3)).as("the shortest TTL").isEqualTo(2);
    }

    @Test
    @Tag("slow")
    void renewalsAreAnsweredInOrderAlsoAfterTheHalfClose() {
        long id = grant();
        RawClient.Exchange renewals = client.open("etcdserverpb.Lease/LeaseKeepAlive");
        for (int i = 0; i < 300; i++) {
            renewals.send(1, id + i % 2);
        }
        renewals.halfClose();
        for (int i = 0; i < 300; i++) {
            Fields renewed = renewals.next();
            assertThat(List.of(renewed.number(2), renewed.number(3)))
                    .containsExactly(id + i % 2, i % 2 == 0 ? 600L : 0L);
        }
        assertThat(renewals.end()).startsWith("OK");
    }

    @Test
    void leasesAreListedByTheTimeThatTheyHaveLeft() {
        client.call(RawClient.GRANT, 1, 9000, 2, 7001);
        client.call(RawClient.GRANT, 1, 1000, 2, 7002);
        client.call(RawClient.GRANT, 1, 5000, 2, 7003);

        assertThat(client.call("etcdserverpb.Lease/LeaseLeases").messages(2))
                .map(lease -> lease.number(1))
                .containsSubsequence(7002L, 7003L, 7001L);
    }
}
