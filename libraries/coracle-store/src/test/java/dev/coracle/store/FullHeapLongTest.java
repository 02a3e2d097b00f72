package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Raft;
import dev.coracle.store.internal.facade.DefaultStore;
import dev.coracle.store.internal.model.Request;
import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Fills members with small heaps, which exit at their first {@link OutOfMemoryError}. */
@Tag("long")
@Timeout(600)
class FullHeapLongTest {
    private static final String SERIAL = "-XX:+UseSerialGC";
    private static final String G1 = "-XX:+UseG1GC -XX:-UseCompressedOops";
    private static final Store.Builder PATIENT =
            Store.builder().requestTimeout(Duration.ofSeconds(60)).leaseTtl(Duration.ofMinutes(10));

    private final List<MemberProcess> members = new ArrayList<>();

    @TempDir
    Path root;

    @AfterEach
    void end() {
        members.forEach(MemberProcess::close);
    }

    /** Returns the member's address. */
    private String start(String options, String... arguments) throws IOException {
        MemberProcess member = MemberProcess.start(options + " -Xmx96m", arguments);
        members.add(member);
        return member.address();
    }

    /** Keeps several requests under way until one is refused as full. Returns how many have certainly passed. */
    private static int fill(int atOnce, IntFunction<CompletableFuture<?>> request) {
        Deque<CompletableFuture<?>> pending = new ArrayDeque<>();
        int passed = 0;
        try {
            for (int i = 0; ; i++) {
                pending.add(request.apply(i));
                if (pending.size() == atOnce) {
                    pending.remove().join();
                    passed++;
                }
            }
        } catch (CompletionException failure) {
            assertThat(failure).cause().isInstanceOf(StoreException.class).hasMessageContaining("-Xmx");
        }
        pending.forEach(rest -> rest.handle((result, failure) -> true).join());
        return passed;
    }

    private static int fill(Store store, Shape shape, long lease) {
        return fill(8, i -> store.keys().txn(shape.batch(i, lease)));
    }

    @ParameterizedTest
    @ValueSource(strings = {SERIAL, G1})
    void aMemberThatIsAloneRefusesEachShapeInTime(String options) throws Exception {
        String address = start(options, root.toString());
        try (Store store = PATIENT.connect(client -> client.addresses(address))) {
            long lease = store.keys().grant(Duration.ofHours(1)).join().id();
            for (Shape shape : options.equals(SERIAL)
                    ? List.of(Shape.TINY, Shape.LONG_KEYS, Shape.QUEUED)
                    : List.of(Shape.WITH_TTL, Shape.LARGE, Shape.HUMONGOUS)) {
                int batches = fill(store, shape, lease);
                System.out.println(shape + ": " + store.status());
                assertThat(store.status().liveBytes()).isGreaterThan(8 << 20);
                store.keys().renew(lease).join();
                for (int i = 0; i < Math.min(batches, 60); i++) {
                    store.keys().txn(shape.batch(i, lease)).join();
                }
                assertThat(store.keys().delete(Op.delete(Span.all())).join().count())
                        .isPositive();
            }
            if (options.equals(SERIAL)) {
                assertThat(fill(512, i -> store.keys().grant(Duration.ofHours(1))))
                        .isGreaterThan(50_000);
            }
            store.keys().revoke(lease).join();
        }
    }

    /** The next test does this with many small keys, under the other collector. */
    @Test
    void aFollowerThatIsFullOfLargeValuesReceivesASnapshot() throws Exception {
        Shape shape = Shape.HUMONGOUS;
        try (Store store = PATIENT.start(member -> member.raftAddress("127.0.0.1:0")
                .dataDirectory(root.resolve("leader"))
                .catchUpEntries(1))) {
            Raft<?, ?, ?> leader = store.member().orElseThrow();
            String[] follower = {root.resolve("follower").toString(), leader.raftAddress()};
            start(G1, follower);
            int batches = fill(store, shape, 0);
            stopFollowerThatHasCaughtUp(leader);
            for (int i = 0; i < batches; i++) {
                store.keys().txn(shape.batch(i, 0)).join();
            }
            long snapshot = leader.snapshot().join();
            start(G1, follower);
            awaitFollower(leader);
            assertThat(leader.reports().join().get(1).snapshotIndex()).isGreaterThanOrEqualTo(snapshot);
            assertThat(store.capacity().orElseThrow().growthRefused()).isTrue();
        }
    }

    /** The members keep the results of writes for clients that may repeat them, and every snapshot has those too. */
    @Test
    void aFullFollowerRestoresSnapshotsWithAllTheResultsThatSessionsKeep() throws Exception {
        try (Store store = PATIENT.start(member -> member.raftAddress("127.0.0.1:0")
                .dataDirectory(root.resolve("leader"))
                .catchUpEntries(1))) {
            Raft<?, ?, ?> leader = store.member().orElseThrow();
            String[] follower = {root.resolve("follower").toString(), leader.raftAddress()};
            members.add(MemberProcess.start(SERIAL + " -Xmx128m", follower));
            store.keys().put(Op.put("large", "x".repeat(60_000))).join();
            fill(store, Shape.WITH_TTL, 0);
            Request write = new Request.Write(Op.all(Op.delete(Span.of("absent")), Op.get(Span.of("large"))));
            for (int i = 0; i < 600; i++) {
                ((DefaultStore) store)
                        .cluster()
                        .openSession()
                        .join()
                        .propose(write)
                        .join();
            }
            assertThat(leader.reports().join().get(0).sessionBytes()).isGreaterThan(30 << 20);

            stopFollowerThatHasCaughtUp(leader);
            for (int i = 0; i < 3; i++) {
                store.keys().delete(Op.delete(Span.of("absent"))).join();
            }
            long snapshot = leader.snapshot().join();
            // First the follower receives the snapshot beside its old state, then it starts from that snapshot.
            for (int start = 0; start < 2; start++) {
                members.add(MemberProcess.start(SERIAL + " -Xmx128m", follower));
                store.keys().delete(Op.delete(Span.of("absent"))).join();
                awaitFollower(leader);
                assertThat(leader.reports().join().get(1).snapshotIndex()).isGreaterThanOrEqualTo(snapshot);
                stopFollower();
            }
        }
    }

    /** The leader keeps its log for a new member until a snapshot finds that member caught up. */
    private void stopFollowerThatHasCaughtUp(Raft<?, ?, ?> leader) throws Exception {
        awaitFollower(leader);
        leader.snapshot().join();
        stopFollower();
    }

    private void stopFollower() throws Exception {
        Process process = members.get(members.size() - 1).process();
        process.getOutputStream().close();
        assertThat(process.waitFor()).isZero();
    }

    private void awaitFollower(Raft<?, ?, ?> leader) {
        long commit = leader.status().commit();
        Await.until("the follower catches up", () -> {
            assertThat(members.get(members.size() - 1).process().isAlive()).isTrue();
            return leader.reports().join().get(1).applied() >= commit;
        });
    }
}
