package dev.coracle.node.internal.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.internal.base.AbstractNodeWorker;
import dev.coracle.node.internal.base.NodeLifecycle;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** A node stops at once when it runs out of memory, and retries the callbacks that could not run. */
class OutOfMemoryTest {
    private static final int WITHOUT_MEMORY = 3;

    private final NodeLifecycle lifecycle = new NodeLifecycle(1, "");
    private final OutOfMemoryError error = new OutOfMemoryError("of this test");
    private final List<Object> told = new ArrayList<>();
    private int attempts;

    private void tell(Object event) {
        if (attempts++ < WITHOUT_MEMORY) {
            throw new OutOfMemoryError("still");
        }
        told.add(event);
    }

    private final AbstractNodeWorker agent = new AbstractNodeWorker("test", lifecycle) {
        @Override
        protected int turn(long nowNanos) {
            throw error;
        }
    };

    @Test
    void theFailureListenerIsCalledAgainAfterItRanOutOfMemory() {
        lifecycle.onFailure(this::tell);
        agent.doWork(0);
        assertThat(lifecycle.hasStopped()).isTrue();
        assertThat(lifecycle.failure()).isSameAs(error);
        for (int i = 0; i < 2 * WITHOUT_MEMORY; i++) {
            agent.doWork(0);
        }
        assertThat(told).containsExactly(error);
    }

    @Test
    void aRequestStaysOpenWhileItsReplyRunsOutOfMemory() {
        NodeRequest.Proposal request = new NodeRequest.Proposal(new byte[1], null, 0, new Reply<@Nullable Object>() {
            @Override
            public void done(@Nullable Object result) {
                tell("done");
            }

            @Override
            public void failed(Failure failure) {
                tell(failure.kind());
            }
        });
        AbstractNodeWorker ending = new AbstractNodeWorker("test", lifecycle) {
            @Override
            protected int turn(long nowNanos) {
                request.done("result");
                return 1;
            }

            @Override
            protected int afterStop() {
                request.fail(lifecycle.stoppedFailure());
                return 0;
            }
        };
        for (int i = 0; i < 2 * WITHOUT_MEMORY; i++) {
            ending.doWork(0);
        }
        assertThat(told).containsExactly(Failure.Kind.STOPPED);
    }
}
