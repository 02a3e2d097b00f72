package dev.coracle.entities.tasks;

import static dev.coracle.entities.tasks.Booking.CHARGE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityHost;
import dev.coracle.entities.Task;
import dev.coracle.entities.TaskHandler;
import dev.coracle.entities.tasks.Booking.Note;
import dev.coracle.entities.tasks.Booking.Pay;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs tasks on real threads, and services that a container is still creating. */
@Tag("slow")
class TasksOnAHostTest {
    @TempDir
    Path directory;

    private final String address = Ports.addresses(1).get(0);
    private final CompletableFuture<Void> never = new CompletableFuture<>();
    private RaftHost host;
    private Entities<Booking> bookings;

    private void start(Task<Booking, Long> task, int shards, Consumer<EntityHost> registration) throws Exception {
        RaftHostBuilder builder = Booking.with(task).addTo(RaftHost.builder(), shards);
        registration.accept(EntityHost.of(builder));
        host = builder.raftAddress(address)
                .dataDirectory(directory)
                .tickInterval(Duration.ofMillis(20))
                .requestTimeout(Await.TIMEOUT)
                .start();
        bookings = Entities.of(host, Booking.with(task));
    }

    @AfterEach
    void close() {
        never.complete(null);
        host.close();
    }

    private void pay(String prefix, int count, long cents) {
        IntStream.range(0, count)
                .mapToObj(i -> bookings.of(prefix + i).call(new Pay(cents)))
                .toList()
                .forEach(CompletableFuture::join);
    }

    private long sum(ToLongFunction<EffectsStatus> count) {
        return host.replicas().values().stream()
                .mapToLong(replica -> count.applyAsLong(replica.effectsStatus()))
                .sum();
    }

    private List<String> notes(String key) {
        return bookings.of(key).find().join().map(Booking::notes).orElse(List.of());
    }

    private String warnings() {
        return host.status().groups().stream()
                .flatMap(group -> group.warnings().stream())
                .toList()
                .toString();
    }

    @Test
    void tasksWaitOnDiskForAHandlerAndDrainWithinTheLimitOfTheHost() throws Exception {
        Task<Booking, Long> task = CHARGE.concurrency(3);
        start(task, 4, none -> {});
        pay("k", 200, 1);
        assertThat(sum(EffectsStatus::tasks)).isEqualTo(200);
        Await.untilAsserted(() -> assertThat(warnings()).contains("charge", "has no handler"));
        host.close();

        AtomicInteger running = new AtomicInteger();
        AtomicInteger most = new AtomicInteger();
        CountDownLatch allSlotsUsed = new CountDownLatch(3);
        start(
                task,
                4,
                registry -> registry.handler(CHARGE, (cents, attempt) -> {
                    most.accumulateAndGet(running.incrementAndGet(), Math::max);
                    allSlotsUsed.countDown();
                    allSlotsUsed.await();
                    running.decrementAndGet();
                    return new Note("paid");
                }));
        Await.untilAsserted(() -> assertThat(bookings.list("", 1000).join().values())
                .hasSize(200)
                .containsOnly(new Booking(List.of("paid"))));
        assertThat(most).hasValue(3);
        assertThat(sum(EffectsStatus::tasks)).isZero();
        assertThat(warnings()).doesNotContain("charge");
    }

    @Test
    void attemptsThatHangAreInterruptedHoldUpNoOthersAndUseBoundedThreads() throws Exception {
        AtomicInteger hanging = new AtomicInteger();
        CountDownLatch interrupted = new CountDownLatch(1);
        start(
                CHARGE.concurrency(2).timeout(Duration.ofMillis(20)),
                2,
                registry -> registry.handler(CHARGE, (cents, attempt) -> {
                    if (cents == 0 && !never.isDone()) {
                        hanging.incrementAndGet();
                        try {
                            never.get();
                        } catch (InterruptedException e) {
                            interrupted.countDown();
                            never.join();
                        }
                    }
                    return new Note("paid");
                }));
        pay("bad", 10, 0);
        interrupted.await();
        pay("good", 20, 1);
        Await.untilAsserted(() -> IntStream.range(0, 20)
                .forEach(i -> assertThat(notes("good" + i)).containsExactly("paid")));

        pay("worse", 40, 0);
        Await.untilAsserted(() -> assertThat(warnings()).contains("32 attempts ignore their interrupt"));
        bookings.of("ann").call(new Note("served")).join();
        assertThat(hanging.get()).isLessThanOrEqualTo(32);
        never.complete(null);
        Await.until(() -> sum(EffectsStatus::tasks) == 0);
        Await.untilAsserted(() -> assertThat(notes("bad0")).containsExactly("paid"));
    }

    @Test
    void plannedRestartsOfTheOnlyHostNeverSuspendATask() throws Exception {
        AtomicInteger starts = new AtomicInteger();
        for (int run = 1; run <= 5; run++) {
            start(
                    CHARGE,
                    1,
                    registry -> registry.handler(CHARGE, (cents, attempt) -> {
                        starts.incrementAndGet();
                        never.get();
                        return null;
                    }));
            if (run == 1) {
                pay("k", 1, 1);
            }
            int expected = run;
            Await.until(() -> starts.get() >= expected);
            host.close();
        }
    }

    @Test
    void onlyTheWorkThatAsksForAnUnfinishedServiceWaits() throws Exception {
        AtomicBoolean isReady = new AtomicBoolean();
        start(
                CHARGE,
                1,
                registry -> registry.container(new EntityHost.Container() {
                    @Override
                    public boolean isReady(Class<?> type) {
                        return isReady.get();
                    }

                    @Override
                    public <T> T service(Class<T> type) {
                        return type.cast((Booking.PriceList) () -> 7);
                    }

                    @Override
                    public boolean isRunning() {
                        return isReady.get();
                    }

                    @Override
                    public <S, I> TaskHandler<S, I> handler(Task<S, I> task) {
                        return (input, attempt) -> null;
                    }
                }));
        CompletableFuture<?> call = bookings.of("cat").call(new Booking.NotePrice());
        CompletableFuture<Long> query = bookings.of("cat").query(new Booking.Price());
        pay("k", 1, 1);
        bookings.of("ann").call(new Booking.Later()).join();
        Await.untilAsserted(() ->
                assertThat(List.of(notes("ann"), notes("eve"))).containsExactly(List.of("timer"), List.of("message")));
        assertThat(notes("bob")).isEmpty();
        assertThat(List.of(call, query)).noneMatch(CompletableFuture::isDone);
        assertThat(sum(EffectsStatus::parked)).isZero();
        assertThat(warnings()).doesNotContain("charge");

        isReady.set(true);
        assertThat(query.join()).isEqualTo(7);
        call.join();
        Await.untilAsserted(() -> assertThat(List.of(notes("ann"), notes("bob"), notes("cat")))
                .containsExactly(List.of("timer", "price 7"), List.of("price 7", "second"), List.of("price 7")));
        Await.until(() -> sum(EffectsStatus::tasks) == 0);
    }
}
