package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Heap;
import dev.coracle.MemberReport;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.store.internal.access.StoreAccess;
import dev.coracle.testsupport.Await;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real members that state heaps of the test's choice. */
@Tag("slow")
@Timeout(120)
class HeapsOfMembersTest {
    private static final Heap SMALL = new Heap(8 << 20, true, 0);
    private static final Heap LARGE = new Heap(1 << 30, true, 0);
    private static final String VALUE = "v".repeat(100_000);

    private final List<Store> stores = new ArrayList<>();

    @TempDir
    Path root;

    @AfterEach
    void close() {
        stores.forEach(Store::close);
    }

    private Store start(String name, Heap heap, Consumer<RaftBuilder<?, ?, ?>> settings) throws Exception {
        World real = World.real();
        World.Threads threads = withHeap(real.threads(), heap);
        Store store = StoreAccess.inWorld(
                        Store.builder().requestTimeout(Duration.ofSeconds(60)),
                        new World(real.clock(), real.disk(), real.random(), threads, real.networks()))
                .start(member ->
                        settings.accept(member.raftAddress("127.0.0.1:0").dataDirectory(root.resolve(name))));
        stores.add(store);
        return store;
    }

    private static World.Threads withHeap(World.Threads real, Heap heap) {
        return (World.Threads) Proxy.newProxyInstance(
                World.class.getClassLoader(), new Class<?>[] {World.Threads.class}, (proxy, method, arguments) -> {
                    Object result = method.invoke(real, arguments);
                    if (result instanceof World.Threads derived) {
                        return withHeap(derived, heap);
                    }
                    return result instanceof Heap ? heap : result;
                });
    }

    private static Raft<?, ?, ?> raft(Store store) {
        return store.member().orElseThrow();
    }

    private static StoreCapacity capacity(Store store) {
        return store.capacity().orElseThrow();
    }

    private static void assertFull(Store store) {
        assertThatThrownBy(() -> store.counter("new").add(1))
                .isInstanceOfSatisfying(
                        StoreException.class,
                        refusal -> assertThat(refusal.kind()).isEqualTo(StoreException.Kind.FULL))
                .hasMessageContainingAll("member 3", "-Xmx");
    }

    @Test
    void theSmallestHeapCountsUntilItGrowsOrItsMemberIsRemoved() throws Exception {
        Store first = start("first", LARGE, member -> {});
        String address = raft(first).raftAddress();
        Store second = start("second", LARGE, member -> member.join(address));
        Consumer<RaftBuilder<?, ?, ?>> learner = member -> member.join(address).learner(true);
        Store small = start("third", SMALL, learner);
        Await.until(() -> capacity(first).heapLimitBytes() < SMALL.maxBytes());
        for (int i = 0; !capacity(first).growthRefused(); i++) {
            first.keys().put(Op.put("k" + i, VALUE)).join();
        }
        Store client = Store.connect(address);
        stores.add(client);
        List.of(first, second, client).forEach(HeapsOfMembersTest::assertFull);
        assertThat(client.counter("new").get()).isZero();
        Await.until(() -> capacity(second).growthRefused());
        assertThat(MemberReport.problems(raft(second).reports().join()))
                .anyMatch(problem -> problem.contains("the store is full: the heap of member 3"));
        assertThat(raft(first).status().isReady()).isTrue();

        // The history is compacted, although it is far below its limit.
        for (int i = 0; i < 20; i++) {
            second.keys().put(Op.put("k0", VALUE)).join();
        }
        assertThat(second.status().compactedRevision()).isPositive();

        small.close();
        raft(first).transferLeadership(raft(second).id()).join();
        assertFull(first);

        Store grown = start("third", LARGE, learner);
        Await.until(() -> !capacity(second).growthRefused());
        assertThat(first.counter("grown").add(1)).isEqualTo(1);

        grown.close();
        start("third", SMALL, learner);
        Await.until(() -> capacity(second).growthRefused());
        assertFull(first);
        raft(second).remove(3).join();
        Await.until(() -> !capacity(second).growthRefused());
        assertThat(first.counter("removed").add(1)).isEqualTo(1);
    }
}
