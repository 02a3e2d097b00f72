package dev.coracle.node.internal.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.NodeConfig;
import dev.coracle.node.RaftNode;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StateMachine;
import dev.coracle.node.Transport;
import dev.coracle.node.storage.MemoryLogStore;
import dev.coracle.node.storage.MemorySnapshotStore;
import dev.coracle.raft.ConfChangeCodec;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SnapshotCoordinatorTest {
    private static final long TICK_NANOS = 100_000_000;

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    @Test
    void aNewMemberWithAnEmptyLogTakesNoSnapshotToMakeRoom() {
        List<String> calls = new ArrayList<>();
        MemorySnapshotStore memory = new MemorySnapshotStore();
        SnapshotStore crowded = proxy(SnapshotStore.class, (proxy, method, arguments) -> {
            calls.add(method.getName());
            return method.getName().equals("takeDemandForRoom") ? true : method.invoke(memory, arguments);
        });
        StateMachine machine = proxy(StateMachine.class, (proxy, method, arguments) -> {
            calls.add(method.getName());
            return method.isDefault() ? InvocationHandler.invokeDefault(proxy, method, arguments) : null;
        });
        RaftNode node = new RaftNode(
                NodeConfig.builder().id(1).tickNanos(TICK_NANOS).build(),
                new MemoryLogStore(memory, 1 << 30),
                crowded,
                proxy(
                        Transport.class,
                        (proxy, method, arguments) -> method.getReturnType() == boolean.class ? true : null),
                machine,
                bound -> 0,
                proxy(ConfChangeCodec.class, (proxy, method, arguments) -> null));

        for (int tick = 0; tick < 5; tick++) {
            long nowNanos = tick * TICK_NANOS;
            node.agents().forEach(agent -> agent.doWork(nowNanos));
        }

        assertThat(calls).contains("takeDemandForRoom").doesNotContain("snapshot");
        assertThat(node.failure()).isNull();
    }
}
