package dev.coracle.node.internal.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.internal.base.NodeLifecycle;
import dev.coracle.node.transport.ByteBudget;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RequestQueueTest {
    private final NodeLifecycle lifecycle = new NodeLifecycle(1, "");
    private final RecordingReply reply = new RecordingReply();

    @Test
    void aRequestCountsItsDataAndAnOverheadUntilItIsReleased() {
        RequestQueue queue = new RequestQueue(8, 300, ByteBudget.Share.UNLIMITED, lifecycle);
        queue.submit(reply.proposal(0));
        queue.submit(reply.proposal(0));
        assertThat(queue.openBytes()).isEqualTo(2 * 138);
        queue.submit(reply.proposal(0));
        assertThat(reply.failures).singleElement().satisfies(failure -> {
            assertThat(failure.kind()).isEqualTo(Failure.Kind.OVERLOADED);
            assertThat(failure.text()).isEqualTo("requests of 276 bytes are pending, 300 are allowed");
        });
        NodeRequest<?> first = queue.poll();
        assertThat(first).isNotNull();
        queue.release(first.sizeBytes);
        queue.submit(reply.proposal(0));
        assertThat(reply.failures).hasSize(1);
        assertThat(queue.openBytes()).isEqualTo(2 * 138);
    }

    @Test
    void everyRequestEndsOnceWhenTheNodeStopsMeanwhile() throws InterruptedException {
        for (int round = 0; round < 200; round++) {
            NodeLifecycle stopping = new NodeLifecycle(1, "");
            RequestQueue queue = new RequestQueue(1024, 1 << 20, ByteBudget.Share.UNLIMITED, stopping);
            AtomicInteger ends = new AtomicInteger();
            Reply<@Nullable Object> counting = new Reply<>() {
                @Override
                public void done(@Nullable Object result) {
                    ends.incrementAndGet();
                }

                @Override
                public void failed(Failure failure) {
                    ends.incrementAndGet();
                }
            };
            CountDownLatch begun = new CountDownLatch(1);
            Thread client = new Thread(() -> {
                for (int i = 0; i < 500; i++) {
                    queue.submit(new NodeRequest.Proposal(new byte[1], null, 0, counting));
                    if (i == 50) {
                        begun.countDown();
                    }
                }
            });
            client.start();
            begun.await();
            stopping.stop();
            for (NodeRequest<?> request = queue.poll(); request != null; request = queue.poll()) {
                request.fail(stopping.stoppedFailure());
            }
            client.join();
            assertThat(ends.get()).isEqualTo(500);
        }
    }
}
