package dev.coracle.store.internal.model;

import static dev.coracle.store.internal.model.Applying.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.coracle.store.Compare;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException.Kind;
import dev.coracle.store.StoreLimits;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Puts, reads, transactions and compactions. */
class KeysModelTest {
    private final Applying store = new Applying();

    private KeyValue entry(String key) {
        return store.state.keys().get(bytes(key));
    }

    @Test
    void onlyARequestThatChangesKeysRaisesTheRevisionAndByOne() {
        assertThat(store.state.revision()).isEqualTo(1);
        assertThat(store.write(Op.put("a", "1"), Op.put("b", "1")).revision()).isEqualTo(2);
        assertThat(store.write(Op.delete(Span.of("none"))).revision()).isEqualTo(2);
        store.grant(1000);
        store.write(Op.put("a", "2"));

        assertThat(entry("a")).isEqualTo(new KeyValue(bytes("a"), bytes("2"), 2, 3, 2, 0));
    }

    @Test
    void keysAreInUnsignedOrderAndPrefixesMayEndInTheHighestByte() {
        for (String key : List.of("\u00ff\u00ff", "\u0080", "a", "a\u00ff", "a\u00ff1", "b", "\u00ff")) {
            store.write(Op.put(bytes(key), ByteString.EMPTY));
        }

        assertThat(store.keys(Op.get(Span.all())))
                .containsExactly("a", "a\u00ff", "a\u00ff1", "b", "\u0080", "\u00ff", "\u00ff\u00ff");
        assertThat(store.keys(Op.get(Span.prefix(bytes("a\u00ff"))))).containsExactly("a\u00ff", "a\u00ff1");
        assertThat(store.keys(Op.get(Span.prefix(bytes("\u00ff"))))).containsExactly("\u00ff", "\u00ff\u00ff");
        assertThat(store.keys(Op.get(new Span(bytes("b"), bytes("a"))))).isEmpty();
    }

    @Test
    void aReadCountsThenFiltersThenSortsThenLimits() {
        store.write(Op.put("old", "9"));
        store.write(Op.put("a", "1"), Op.put("c", "2"), Op.put("b", "2"));
        Op.Get get = new Op.Get(
                Span.all(),
                0,
                2,
                Op.Get.Sort.VALUE,
                true,
                Op.Get.Content.KEYS,
                new Op.Get.Bounds(3, 0),
                Op.Get.Bounds.NONE);

        assertThat(store.keys(get)).containsExactly("b", "c");
        assertThat(store.get(get).count()).isEqualTo(4);
        assertThat(store.get(get).more()).isTrue();
        assertThat(store.get(get.withLimit(3)).more()).isFalse();
        assertThat(store.get(get).entries()).allMatch(entry -> entry.value().isEmpty());
        assertThat(store.keys(Op.get(Span.all()).sortedBy(Op.Get.Sort.KEY, true).withLimit(2)))
                .containsExactly("old", "c");
    }

    @Test
    void conditionsSeeTheStateBeforeAndOperationsSeeEarlierOnes() {
        Result.Txn result = store.write(
                Op.get(Span.of("a")),
                Op.put("a", "1"),
                Op.when(Compare.absent(Span.of("a"))).then(Op.get(Span.of("a"))));

        Result.Txn nested = (Result.Txn) result.results().get(2);
        assertThat(result.results().get(0).revision()).isEqualTo(1);
        assertThat(nested.succeeded()).isTrue();
        assertThat(nested.results()).containsExactly(new Result.Get(2, List.of(entry("a")), 1, false));
    }

    @Test
    void everyKeyOfASpanMustPassAndNoValueEqualsAnAbsentOne() {
        store.write(Op.put("a", "x"), Op.put("b", "y"));
        Compare differs = new Compare(Span.of("none"), Compare.Target.VALUE, Compare.Relation.NOT_EQUAL, 0, bytes("x"));

        assertThat(store.run(Op.when(Compare.modRevision(Span.all(), 2))).succeeded())
                .isTrue();
        assertThat(store.run(Op.when(Compare.value(Span.all(), bytes("x")))).succeeded())
                .isFalse();
        assertThat(store.run(Op.when(differs)).succeeded()).isFalse();
    }

    @Test
    void anErrorInALaterOperationUndoesTheEarlierOnes() {
        Op.Put keepsValue = new Op.Put(bytes("b"), ByteString.EMPTY, 0, 0, true, false, false);

        assertThat(store.refusal(Op.put("a", "1"), keepsValue)).isEqualTo(Kind.KEY_NOT_FOUND);
        assertThat(store.refusal(keepsValue.withLease(5))).isEqualTo(Kind.LEASE_NOT_FOUND);
        assertThat(store.refusal(Op.put("a", "1"), Op.get(Span.all()).atRevision(2)))
                .isEqualTo(Kind.FUTURE_REVISION);
    }

    @Test
    void aKeyMustNotBePutAndChangedAgainInOneRun() {
        Op put = Op.put("a", "1");

        assertThat(store.refusal(put, put)).isEqualTo(Kind.DUPLICATE_KEY);
        assertThat(store.refusal(Op.delete(Span.all()), put)).isEqualTo(Kind.DUPLICATE_KEY);
        assertThat(store.refusal(Op.all(put), Op.when().otherwise(new Op.Add(bytes("a"), 1))))
                .isEqualTo(Kind.DUPLICATE_KEY);
        assertThat(store.refusal(Op.when().otherwise(put, Op.delete(Span.of("a")))))
                .isEqualTo(Kind.DUPLICATE_KEY);
        assertThat(store.write(Op.all(put).otherwise(put), Op.delete(Span.of("b")), Op.delete(Span.of("b")))
                        .revision())
                .isEqualTo(2);
    }

    @Test
    void listsAndNestingShareOneLimit() {
        Op get = Op.get(Span.of("a"));
        Op.Txn wide = new Op.Txn(List.of(), Collections.nCopies(128, get), List.of());
        Op deep = get;
        for (int i = 0; i < 100_000; i++) {
            deep = Op.all(deep);
        }

        assertThat(store.run(wide).results()).hasSize(128);
        assertThat(store.refusal(wide)).isEqualTo(Kind.TOO_MANY_OPERATIONS);
        assertThat(store.refusal(deep)).isEqualTo(Kind.TOO_MANY_OPERATIONS);
        assertThat(store.refusal(Op.put("", "1"))).isEqualTo(Kind.EMPTY_KEY);
        assertThat(store.refusal(new Request.Status())).isEqualTo(Kind.INVALID);
    }

    @Test
    void addingRefusesOverflowsAndValuesThatAreNoNumbers() {
        store.write(new Op.Add(bytes("n"), Long.MAX_VALUE), Op.put("text", "x"), Op.put("arabic", "\u0661"));

        assertThat(store.refusal(new Op.Add(bytes("n"), 1))).isEqualTo(Kind.NOT_A_NUMBER);
        assertThat(store.refusal(new Op.Add(bytes("text"), 1))).isEqualTo(Kind.NOT_A_NUMBER);
        assertThat(store.refusal(new Op.Add(bytes("arabic"), 1))).isEqualTo(Kind.NOT_A_NUMBER);
        assertThat(store.write(new Op.Add(bytes("n"), Long.MIN_VALUE)).results())
                .containsExactly(new Result.Add(3, -1));
    }

    @Test
    void aCompactionKeepsTheStateAndTheEventsOfItsRevision() {
        store.write(Op.put("a", "1"), Op.put("b", "1"));
        store.write(Op.delete(Span.of("a")));
        store.write(Op.put("b", "2"));
        store.apply(new Request.Compact(3));

        assertThat(store.keys(Op.get(Span.all()).atRevision(3))).containsExactly("b");
        assertThat(WatchEventPageReader.read(store.state, Span.all(), new Request.Cursor(0, 3, 0), true)
                        .events())
                .map(event -> event.isDeletion() + " " + (event.previous() != null))
                .containsExactly("true false", "false true");
        assertThat(store.refusal(Op.get(Span.all()).atRevision(2))).isEqualTo(Kind.COMPACTED);
        assertThat(store.refusal(new Request.Compact(3))).isEqualTo(Kind.COMPACTED);
        assertThat(store.refusal(new Request.Compact(5))).isEqualTo(Kind.FUTURE_REVISION);
    }

    @Test
    void theHistoryCompactsItselfButKeepsTheNewestRevision() {
        store.apply(new Request.SetLimits(new StoreLimits(1 << 20, 10 * 603)));
        for (int i = 0; i < 100; i++) {
            store.write(Op.put("k", "v"));
        }
        assertThat(store.state.history().compacted()).isEqualTo(91);

        store.write(Op.put("k", "v".repeat(10_000)));
        assertThat(store.state.history().compacted()).isEqualTo(102);
        assertThat(store.state.history().eventsAt(102)).hasSize(1);
    }

    @Test
    void anOlderStateIsUntouchedByLaterCommands() {
        store.write(Op.put("k", "first"));
        StoreState old = store.state;
        for (int i = 0; i < 100; i++) {
            store.apply(new Request.Compact(store.write(Op.put("k", "later")).revision()));
        }

        assertThat(old.keys().get(bytes("k")).value()).isEqualTo(bytes("first"));
        assertThat(WatchEventPageReader.read(old, Span.all(), new Request.Cursor(0, 1, 0), false)
                        .events())
                .hasSize(1);
    }

    @Test
    void aFullStoreStillDeletesShrinksAndRenews() {
        long lease = store.grant(1000);
        store.write(Op.put("a", "long value"), Op.put("b", "1"));
        store.apply(new Request.SetLimits(new StoreLimits(0, 0)));

        assertThat(store.refusal(Op.put("c", ""))).isEqualTo(Kind.FULL);
        assertThat(store.refusal(new Request.Grant(0, 1000))).isEqualTo(Kind.FULL);
        assertThat(store.apply(new Request.Renew(lease))).isInstanceOf(StoreResponse.OfLease.class);
        store.write(Op.put("a", "short"));
        store.write(Op.delete(Span.all()));
        store.apply(new Request.Revoke(lease));
        assertThat(store.state.liveBytes()).isZero();
    }

    @Test
    void aWriteWithTooLargeAResultIsRefused() {
        for (int i = 0; i < 9; i++) {
            store.write(Op.put(bytes("k" + i), ByteString.copyFrom(new byte[1 << 20])));
        }

        assertThat(store.refusal(new Op.Delete(Span.all(), true))).isEqualTo(Kind.RESULT_TOO_LARGE);
        assertThat(store.write(Op.delete(Span.all())).results()).containsExactly(new Result.Delete(11, 9, List.of()));
    }

    @Test
    void comparingLongValuesCountsAgainstTheWorkOfARequest() {
        for (int i = 0; i < 20; i++) {
            store.write(Op.put(bytes("k" + i), ByteString.copyFrom(new byte[1 << 20])));
        }
        Op sorted = Op.get(Span.all()).sortedBy(Op.Get.Sort.VALUE, false).withContent(Op.Get.Content.KEYS);

        assertThat(store.write(sorted).results()).hasSize(1);
        assertThat(store.refusal(Collections.nCopies(10, sorted).toArray(Op[]::new)))
                .isEqualTo(Kind.RESULT_TOO_LARGE);
        assertThat(store.refusal(Op.put("k".repeat((1 << 20) + 1), ""))).isEqualTo(Kind.REQUEST_TOO_LARGE);
    }

    @Test
    void longKeysAreOrderedLikeShortOnes() {
        for (int length : new int[] {0, 63, 64, 65, 1000}) {
            String same = "x".repeat(length);
            List<ByteString> keys = List.of(bytes(same), bytes(same + "a"), bytes(same + "ab"), bytes(same + "\u0080"));
            for (int i = 0; i < keys.size(); i++) {
                for (int j = 0; j < keys.size(); j++) {
                    assertThat(Integer.signum(Span.ORDER.compare(keys.get(i), keys.get(j))))
                            .isEqualTo(Integer.compare(i, j));
                }
            }
        }
    }

    @Test
    void anotherClusterContinuesAboveTheCalendarAndAboveItsOwnRevision() {
        store.write(Op.put("a", "1"));
        store.apply(new Request.Begin(7));
        assertThat(store.state.revision()).isEqualTo(2);

        store.time = Instant.ofEpochMilli(5);
        store.apply(new Request.Begin(8));
        assertThat(store.state.revision()).isEqualTo(5000);
        assertThat(store.state.history().compacted()).isEqualTo(5000);
        assertThat(entry("a").modRevision()).isEqualTo(2);

        store.time = Instant.EPOCH;
        store.apply(new Request.Begin(9));
        assertThat(store.state.revision()).isEqualTo(5001);
        assertThatThrownBy(
                        () -> WatchEventPageReader.read(store.state, Span.all(), new Request.Cursor(8, 6000, 0), false))
                .hasMessageContaining("compacted");
    }
}
