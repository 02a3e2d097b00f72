package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.coracle.Codec;
import dev.coracle.RaftException;
import dev.coracle.store.internal.client.LongPollSender;
import dev.coracle.store.internal.facade.DefaultStore;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each row of the guide's table of limits, from beyond it, at a member with a small heap and beside a {@link Bystander}. */
@Tag("long")
@Timeout(300)
class LimitsLongTest {
    private static final int MIB = 1 << 20;

    private final List<AutoCloseable> opened = new ArrayList<>();
    private MemberProcess member;
    private Store store;
    private Keys keys;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        member = keep(MemberProcess.start("-Xmx128m -XX:+UseSerialGC", directory.toString()));
        store = connect();
        keys = store.keys();
        assertThat(store.status().keys()).isZero();
        keep(new Bystander(member.address()));
    }

    @AfterEach
    void close() throws Exception {
        try (MemberProcess last = member) {
            for (int i = opened.size() - 1; i > 0; i--) {
                opened.get(i).close();
            }
            assertThat(last.process().isAlive()).isTrue();
        }
    }

    private <T extends AutoCloseable> T keep(T closeable) {
        opened.add(closeable);
        return closeable;
    }

    private Store connect() {
        return keep(Store.builder()
                .requestTimeout(Duration.ofMinutes(1))
                .connect(client -> client.addresses(member.address())));
    }

    /** Runs the operations in transactions of a hundred, and returns the revision of each. */
    private long[] runAll(int count, IntFunction<Op> operation) {
        long[] revisions = new long[count];
        for (int first = 0; first < count; first += 100) {
            int end = Math.min(count, first + 100);
            Op[] batch = IntStream.range(first, end).mapToObj(operation).toArray(Op[]::new);
            Arrays.fill(revisions, first, end, keys.txn(Op.all(batch)).join().revision());
        }
        return revisions;
    }

    private static Throwable failureOf(CompletableFuture<?> request) {
        return request.handle(
                        (result, failure) -> failure instanceof CompletionException ? failure.getCause() : failure)
                .join();
    }

    private static void assertRefused(CompletableFuture<?> request, StoreException.Kind kind) {
        assertThat(failureOf(request))
                .isInstanceOfSatisfying(
                        StoreException.class,
                        refusal -> assertThat(refusal.kind()).isEqualTo(kind));
    }

    @Test
    void aFullStoreRefusesGrowthAndNewLocksButDeletesAndRenews() throws Exception {
        long lease = keys.grant(Duration.ofHours(1)).join().id();
        runAll(1000, i -> Op.put("key/" + i, "x".repeat(1000)));
        store.setLimits(new StoreLimits(store.status().liveBytes(), 64 * MIB));

        assertRefused(keys.put(Op.put("another", "")), StoreException.Kind.FULL);
        assertThatThrownBy(store.lock("new")::acquire)
                .isInstanceOfSatisfying(
                        StoreException.class,
                        refusal -> assertThat(refusal.kind()).isEqualTo(StoreException.Kind.FULL));
        assertThat(keys.renew(lease).join().id()).isEqualTo(lease);
        assertThat(keys.delete(Op.delete(Span.prefix("key/1"))).join().count()).isEqualTo(111);
        store.lock("new").acquire().close();
    }

    @Test
    void aListenerThatIsBehindTheHistoryGetsTheContentAnew() throws Exception {
        store.setLimits(new StoreLimits(128 * MIB, 8 * MIB));
        StoreMap<String> map = store.map("map", Codec.utf8());
        BlockingQueue<Map<String, String>> contents = new LinkedBlockingQueue<>();
        CompletableFuture<Boolean> overtaken = new CompletableFuture<>();
        keep(map.watch(new StoreMap.Listener<>() {
            @Override
            public void onContent(Map<String, String> content) {
                contents.add(content);
                overtaken.join();
            }

            @Override
            public void onChange(String key, Optional<String> value) {}
        }));
        assertThat(contents.take()).isEmpty();

        // More than the member's heap passes through the history.
        for (int i = 0; i < 2000; i++) {
            map.put("key", "x".repeat(80_000));
        }
        map.put("key", "last");
        overtaken.complete(true);
        assertThat(contents.take()).isEqualTo(Map.of("key", "last"));
        assertThat(store.status().historyBytes()).isLessThanOrEqualTo(8 * MIB);
    }

    @Test
    void largeRequestsLongKeysAndLongListsAreRefused() {
        keys.put(Op.put("value", "x".repeat(3 * MIB / 2 - 100))).join();
        assertRefused(keys.put(Op.put("value", "x".repeat(3 * MIB / 2))), StoreException.Kind.REQUEST_TOO_LARGE);
        keys.put(Op.put("k".repeat(MIB), "")).join();
        assertRefused(keys.put(Op.put("k".repeat(MIB + 1), "")), StoreException.Kind.REQUEST_TOO_LARGE);
        keys.txn(puts(128)).join();
        assertRefused(keys.txn(puts(129)), StoreException.Kind.TOO_MANY_OPERATIONS);
        assertRefused(keys.txn(Op.all(puts(128))), StoreException.Kind.TOO_MANY_OPERATIONS);
    }

    private static Op.Txn puts(int count) {
        return Op.all(
                IntStream.range(0, count).mapToObj(i -> Op.put("key/" + i, "")).toArray(Op[]::new));
    }

    @ParameterizedTest(name = "values of {0} bytes")
    @CsvSource({"1, 4096", "100000, 330"})
    void pendingRequestsBeyondTheLimitAreRefusedAtOnce(int valueBytes, int atLeast) {
        Op.Put put = Op.put("key", "x".repeat(valueBytes));
        keys.put(put).join();
        List<CompletableFuture<?>> accepted = new ArrayList<>();
        CompletableFuture<?> last = keys.put(put);
        // The member has to sync, so it falls behind this loop.
        for (; !last.isCompletedExceptionally(); last = keys.put(put)) {
            accepted.add(last);
        }
        assertThat(failureOf(last)).isInstanceOfSatisfying(RaftException.class, failure -> {
            assertThat(failure.kind()).isEqualTo(RaftException.Kind.OVERLOADED);
            assertThat(failure.certainty()).isEqualTo(RaftException.Certainty.RETRY);
        });
        assertThat(accepted).hasSizeGreaterThanOrEqualTo(atLeast);
        // The member's small heap has room for fewer bytes of requests than this process allows.
        assertThat(accepted.stream()
                        .map(LimitsLongTest::failureOf)
                        .filter(Objects::nonNull)
                        .map(failure -> RaftException.of(failure).kind()))
                .isSubsetOf(RaftException.Kind.OVERLOADED);
        keys.put(put).join();
    }

    @Test
    void listenersBeyondTheLimitWait() throws Exception {
        Semaphore running = new Semaphore(0);
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        long revision = keys.put(Op.put("key", "")).join().revision();
        for (int i = 0; i < 100; i++) {
            keys.watch(Span.of("key"), revision, events -> {
                running.release();
                done.join();
            });
        }
        running.acquire(64);
        store.lock("free").acquire().close();
        assertThat(running.availablePermits()).isZero();
        done.complete(true);
        running.acquire(100 - 64);
    }

    @Test
    void aLargeResultIsRefusedUnlessItIsInKeyOrder() {
        runAll(1000, i -> Op.put("key/" + i, "x".repeat(10_000)));
        Op.Get all = Op.get(Span.prefix("key/"));
        assertRefused(keys.get(all.sortedBy(Op.Get.Sort.VERSION, false)), StoreException.Kind.RESULT_TOO_LARGE);
        assertThat(keys.get(all).join().entries()).hasSize(1000);
    }

    /** Asks as waiters in as many processes do. Through a lock, each would need a thread, and only the oldest would ask. */
    @Test
    void waitersBeyondTheLimitGetTheirTurn() {
        int count = 20_000;
        runAll(count, i -> Op.put(i + "/holder", ""));
        long[] created = runAll(count, i -> Op.put(i + "/waiter", ""));
        LongPollSender polls = ((DefaultStore) store).requests().polls();
        List<CompletableFuture<StoreResponse>> turns = IntStream.range(0, count)
                .mapToObj(i -> awaitTurn(
                        polls,
                        new Request.AwaitTurn(
                                Span.prefix(i + "/"), ByteString.copyFromUtf8(i + "/waiter"), created[i])))
                .toList();

        keys.delete(Op.delete(Span.of((count - 1) + "/holder"))).join();
        assertThat(turns.get(count - 1).join()).isEqualTo(StoreResponse.Turn.FIRST);
        assertThat(turns.stream().filter(CompletableFuture::isDone)).hasSize(1);
        runAll(count, i -> Op.delete(Span.of(i + "/holder")));
        assertThat(turns.stream().map(CompletableFuture::join).distinct()).containsExactly(StoreResponse.Turn.FIRST);
    }

    private static CompletableFuture<StoreResponse> awaitTurn(LongPollSender polls, Request.AwaitTurn question) {
        return polls.poll(question)
                .thenCompose(turn -> turn == StoreResponse.Turn.WAITING
                        ? awaitTurn(polls, question)
                        : CompletableFuture.completedFuture(turn));
    }

    @Test
    void watchesBeyondTheLimitLoseNoEvent() throws Exception {
        int count = 16_000;
        long from = store.status().revision() + 1;
        Semaphore heard = new Semaphore(0);
        List<Watch> watches = IntStream.range(0, count)
                .mapToObj(i -> keys.watch(Span.of("key/" + i), from, events -> heard.release()))
                .toList();

        keys.put(Op.put("key/" + (count - 1), "")).join();
        heard.acquire();
        runAll(count, i -> Op.put("key/" + i, ""));
        heard.acquire(count);
        assertThat(watches).noneMatch(watch -> watch.ended().isDone());
    }

    @Test
    void readsBeyondTheQueueAreRefusedAsOverloaded() throws Exception {
        runAll(20_000, i -> Op.put("key/" + i, ""));
        Op.Get slow =
                Op.get(Span.prefix("key/")).sortedBy(Op.Get.Sort.VERSION, false).withLimit(1);
        CompletableFuture<Throwable> first = new CompletableFuture<>();
        List<Store> readers = List.of(connect(), connect(), connect(), connect(), connect());
        for (Store reader : readers) {
            for (int i = 0; i < 4000; i++) {
                var unused = reader.keys().get(slow).exceptionally(failure -> {
                    first.complete(failure instanceof CompletionException ? failure.getCause() : failure);
                    return null;
                });
            }
        }
        assertThat(first.join())
                .isInstanceOfSatisfying(
                        StoreException.class,
                        refusal -> assertThat(refusal.kind()).isEqualTo(StoreException.Kind.OVERLOADED));
    }
}
