package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.ValueStateMachine;
import dev.coracle.effects.ActiveValueStateMachine;
import dev.coracle.effects.Topic;
import dev.coracle.internal.access.FrameworkAccess;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A deletion, which waits for about 15 seconds, meets a publisher that takes as many seconds as its event says. */
@Tag("slow")
class SlowPublisherTest {
    private static final Topic<Long> SECONDS = Topic.of("seconds", Codec.int64());
    private static final GroupType<Long, Long, ?> TYPE = GroupType.of(
            "emitter",
            group -> new ActiveValueStateMachine<Long, Long, Long>(0L, Codec.int64(), (value, command, effects) -> {
                effects.emit(SECONDS, command);
                return new ValueStateMachine.Next<>(value, value);
            }),
            Codec.int64(),
            Codec.int64());

    private final ScriptedMachines machines = new ScriptedMachines(1);

    SlowPublisherTest() {
        start(builder -> builder.shards("set", TYPE, 2));
        start(builder -> builder.type(TYPE));
    }

    private void start(UnaryOperator<RaftHostBuilder> groups) {
        machines.boot(0, world -> {
            var timer = world.threads().worker("receiver");
            return FrameworkAccess.get()
                    .start(
                            groups.apply(RaftHost.builder())
                                    .raftAddress(machines.address(0))
                                    .dataDirectory(Path.of("/data"))
                                    .segmentBytes(1 << 18)
                                    .publisher(SECONDS, events -> {
                                        CompletableFuture<Void> stored = new CompletableFuture<>();
                                        timer.schedule(
                                                () -> stored.complete(null),
                                                TimeUnit.SECONDS.toNanos(
                                                        events.get(0).value()));
                                        return stored;
                                    }),
                            world);
        });
    }

    @AfterEach
    void close() {
        machines.close();
    }

    private void emit(String group, long seconds) {
        machines.ask(client -> client.client(group, TYPE).propose(seconds));
    }

    private List<String> delete() {
        return machines.ask(client -> client.deleteAndReport("set")).lines();
    }

    @ParameterizedTest
    @CsvSource({"set/0, 8", "set/1, 15"})
    void anyFinishedBatchShowsThatThePublisherWorks(String group, long seconds) {
        emit(group, seconds);
        emit("set/0", 22);
        assertThatThrownBy(this::delete).hasMessageContaining("still being delivered");
        assertThat(delete()).isEmpty();
    }

    @Test
    void aPlainDeletionWaitsForAPublisherThatHasConfirmedNothing() {
        emit("set/0", 22);
        assertThatThrownBy(() -> machines.ask(client -> client.delete("set")))
                .hasMessageContaining("could not deliver events of seconds")
                .hasMessageContaining("deleteAndReport");
        boolean existed = machines.ask(client -> client.delete("set"));
        assertThat(existed).isTrue();
    }

    @Test
    void aPublisherThatHangsPreventsNoDeletion() {
        emit("set/0", 1_000_000);
        assertThat(delete().toString()).contains("dropped events of seconds: 1");
    }
}
