package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftException;
import dev.coracle.StopReason;
import dev.coracle.ValueStateMachine;
import dev.coracle.ValueStateMachine.Next;
import dev.coracle.testsupport.Ports;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/** The rolling upgrade of an application whose commands gain a component and a type. */
@Tag("long")
class UpgradeLongTest {
    /** Counts its commands. */
    @ImportAutoConfiguration(RaftAutoConfiguration.class)
    static class FirstRelease {
        sealed interface Command {}

        record Order(String item) implements Command {}

        @Bean
        ValueStateMachine<Command, Long, Long> shop() {
            return counter();
        }
    }

    @ImportAutoConfiguration(RaftAutoConfiguration.class)
    static class SecondRelease {
        sealed interface Command {}

        record Order(String item, String coupon) implements Command {}

        record Cancel(String item) implements Command {}

        @Bean
        ValueStateMachine<Command, Long, Long> shop() {
            return counter();
        }

        @Bean
        CommandVersions<Command> versions() {
            return command -> command instanceof Order order && order.coupon() == null ? 0 : 2;
        }
    }

    private static <C> ValueStateMachine<C, Long, Long> counter() {
        return new ValueStateMachine<>(0L, Codec.int64(), (count, command) -> new Next<>(count + 1, count + 1));
    }

    private record Instance(
            ConfigurableApplicationContext context,
            Raft<Object, Long, ValueStateMachine<Object, Long, Long>> raft,
            List<?> commands) {}

    private static final Object OLD_ORDER = new FirstRelease.Order("nail");
    private static final Object ORDER = new SecondRelease.Order("nail", null);
    private static final Object COUPON = new SecondRelease.Order("nail", "X");
    private static final Object CANCEL = new SecondRelease.Cancel("nail");

    private record Outcome(Object command, String name) {}

    @TempDir
    Path folder;

    private final List<String> addresses =
            Stream.generate(Ports::address).limit(3).toList();
    private final Map<Long, Instance> instances = new ConcurrentHashMap<>();
    private final Map<Outcome, Semaphore> outcomes = new ConcurrentHashMap<>();
    private final AtomicLong applied = new AtomicLong();
    private final AtomicLong unknown = new AtomicLong();
    private volatile boolean loading = true;

    @AfterEach
    void stopAll() {
        loading = false;
        instances.values().forEach(instance -> instance.context().close());
    }

    @Test
    void noMemberStopsThoughTheLeaderGoesFirstAndNewCommandsArrive() throws Exception {
        for (long id = 1; id <= 3; id++) {
            start(id, 1);
        }
        CompletableFuture<Void> load = CompletableFuture.runAsync(this::load);
        awaitNext(OLD_ORDER, "applied");
        long leader = instances.get(1L).raft().awaitLeader().join().id();
        long second = leader % 3 + 1;
        long third = second % 3 + 1;

        upgrade(leader);
        // Stopping handed leadership to an old member. Only a new leader could put new commands into the log.
        awaitMixedService();
        makeLeader(instances.get(leader).raft());
        awaitMixedService();
        upgrade(second);
        awaitMixedService();
        upgrade(third);
        awaitNext(COUPON, "applied");
        awaitNext(CANCEL, "applied");

        loading = false;
        load.get(60, TimeUnit.SECONDS);
        assertThat(outcomes.keySet()).noneMatch(outcome -> outcome.name().endsWith("NOT_DONE"));
        for (Instance instance : instances.values()) {
            assertThat(instance.raft().read(ValueStateMachine::value).join())
                    .isBetween(applied.get(), applied.get() + unknown.get());
        }
        stop(third);
        assertThatThrownBy(() -> start(third, 1)).rootCause().hasMessageContaining("application version 2");
    }

    /** A transfer is abandoned after one election timeout, which a busy machine can exceed. */
    private static void makeLeader(Raft<?, ?, ?> raft) {
        boolean done = false;
        for (int tries = 0; tries < 10 && !done; tries++) {
            done = raft.transferLeadership(raft.id())
                    .handle((result, failure) -> failure == null)
                    .join();
        }
        assertThat(done).isTrue();
    }

    private void awaitMixedService() throws InterruptedException {
        awaitNext(OLD_ORDER, "applied");
        awaitNext(ORDER, "applied");
        for (Object command : List.of(COUPON, CANCEL)) {
            awaitNext(command, "REFUSED RETRY");
            assertThat(outcomes).doesNotContainKey(new Outcome(command, "applied"));
        }
    }

    private void load() {
        while (loading) {
            instances.values().forEach(instance -> instance.commands().forEach(command -> propose(instance, command)));
        }
    }

    private void propose(Instance instance, Object command) {
        try {
            instance.raft().propose(command).join();
            applied.incrementAndGet();
            count(command, "applied").release();
        } catch (CompletionException e) {
            RaftException failure = RaftException.of(e);
            if (failure.certainty() == RaftException.Certainty.UNKNOWN) {
                unknown.incrementAndGet();
            }
            count(command, failure.kind() + " " + failure.certainty()).release();
        }
    }

    private Semaphore count(Object command, String outcome) {
        return outcomes.computeIfAbsent(new Outcome(command, outcome), key -> new Semaphore(0));
    }

    private void awaitNext(Object command, String outcome) throws InterruptedException {
        Semaphore count = count(command, outcome);
        count.drainPermits();
        assertThat(count.tryAcquire(5, 60, TimeUnit.SECONDS))
                .as("%s is %s: %s", command, outcome, outcomes)
                .isTrue();
    }

    private void upgrade(long id) {
        stop(id);
        start(id, 2);
        instances.get(id).raft().read(ValueStateMachine::value).join();
    }

    private void stop(long id) {
        Instance instance = instances.remove(id);
        instance.context().close();
        assertThat(instance.raft().stopped()).isCompletedWithValueMatching(why -> why.kind() == StopReason.Kind.CLOSED);
    }

    @SuppressWarnings("unchecked")
    private void start(long id, int version) {
        ConfigurableApplicationContext context = new SpringApplicationBuilder(
                        version == 1 ? FirstRelease.class : SecondRelease.class)
                .web(WebApplicationType.NONE)
                .bannerMode(Banner.Mode.OFF)
                .run(
                        "--coracle.application-version=" + version,
                        "--coracle.raft-address=" + addresses.get((int) id - 1),
                        "--coracle.data-directory=" + folder.resolve("member" + id),
                        "--coracle.members.1=" + addresses.get(0),
                        "--coracle.members.2=" + addresses.get(1),
                        "--coracle.members.3=" + addresses.get(2),
                        "--coracle.request-timeout=30s",
                        "--coracle.segment-bytes=1MB",
                        "--coracle.snapshot-entries=100");
        instances.put(
                id,
                new Instance(
                        context,
                        context.getBean(Raft.class),
                        version == 1 ? List.of(OLD_ORDER) : List.of(ORDER, COUPON, CANCEL)));
    }
}
