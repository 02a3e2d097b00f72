package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.RequestObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The store handles some responses on network threads and the applier, but the application's code never runs there. */
@Tag("slow")
@Timeout(120)
class CallbackThreadsTest {
    @RegisterExtension
    static final OneMember STORE = new OneMember();

    private final Set<String> threads = ConcurrentHashMap.newKeySet();
    private final String caller = Thread.currentThread().getName();

    private void recordThread() {
        threads.add(Thread.currentThread().getName());
    }

    /** Makes reads, writes and refused writes, first one at a time and then concurrently. */
    private void makeRequests(Store store) {
        List<CompletableFuture<?>> callbacks = new ArrayList<>();
        for (int i = 0; i < 240; i++) {
            CompletableFuture<?> request = switch (i % 4) {
                case 0 -> store.keys().put(Op.put("key", "value"));
                case 1 -> store.keys().get(Op.get(Span.of("key")));
                case 2 -> store.keys().get(Op.get(Span.prefix("k")));
                default -> store.keys().revoke(404);
            };
            callbacks.add(request.handle((value, failure) -> {
                recordThread();
                return true;
            }));
            if (i < 40) {
                callbacks.get(i).join();
            }
        }
        callbacks.forEach(CompletableFuture::join);
    }

    @Test
    void callbacksRunOnCallbackThreads() {
        makeRequests(STORE.client());
        makeRequests(STORE.member());
        assertThat(threads).allMatch(name -> name.startsWith("coracle-callback") || name.equals(caller));
    }

    @Test
    void tracesDoNotEndOnNetworkThreads() {
        RequestObserver observer = (kind, group) -> new RequestObserver.Trace() {
            @Override
            public void onLeader(long id) {}

            @Override
            public void onRetry(String reason) {}

            @Override
            public void onEnd(String outcome) {
                recordThread();
            }
        };
        String address = STORE.member().member().orElseThrow().raftAddress();
        try (Store traced =
                OneMember.patient().connect(client -> client.addresses(address).requestObserver(observer))) {
            makeRequests(traced);
        }
        assertThat(threads)
                .anyMatch(name -> name.startsWith("coracle-step"))
                .noneMatch(name -> name.startsWith("coracle-net"));
    }

    @Test
    void callbacksOfOneBatchMayWaitForEachOtherAndForFurtherRequests() {
        for (Store store : List.of(STORE.client(), STORE.member())) {
            CountDownLatch begun = new CountDownLatch(40);
            List<CompletableFuture<Result.Put>> puts = IntStream.range(0, 40)
                    .mapToObj(i -> store.keys().put(Op.put("batch/" + i, "")))
                    .toList();
            List<CompletableFuture<Long>> counts = new ArrayList<>();
            for (CompletableFuture<Result.Put> put : puts) {
                counts.add(put.thenApply(result -> {
                    begun.countDown();
                    // A callback runs on the caller if its future is complete already.
                    if (!Thread.currentThread().getName().equals(caller)) {
                        await(begun);
                    }
                    return store.counter("batch").add(1);
                }));
            }
            assertThat(counts.stream().map(CompletableFuture::join)).doesNotHaveDuplicates();
        }
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
