package dev.coracle.entities.tasks;

import static dev.coracle.entities.tasks.Booking.CHARGE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.HostClient;
import dev.coracle.Member;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.effects.Once;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityHost;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.tasks.Booking.Note;
import dev.coracle.entities.tasks.Booking.Pay;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Changes a shard's leader on purpose while it runs a task that outlasts the request timeout. */
@Tag("slow")
class TaskHandoverTest {
    private static final String SHARD = "bookings/0";
    private static final Duration LONG = Duration.ofMinutes(5);

    /** A request timeout within which even a slow machine starts a new replica. */
    private static final Duration MOVE_TIMEOUT = Duration.ofSeconds(10);

    @TempDir
    Path directory;

    private final Map<Long, RaftHost> hosts = new ConcurrentHashMap<>();

    /** The host of each attempt at the current task. */
    private final List<Long> starts = new CopyOnWriteArrayList<>();

    private volatile CompletableFuture<Command<Booking, ?>> response = new CompletableFuture<>();
    private Duration requestTimeout = Duration.ofSeconds(5);
    private int electionTicks = 10;
    private boolean applicationRunning = true;
    private HostClient client;
    private Entities<Booking> bookings;

    private void start(int count, int replicas, Duration handoverTimeout) throws Exception {
        EntityType<Booking> type = Booking.with(CHARGE.timeout(LONG)).replicas(replicas);
        List<String> addresses = Ports.addresses(count);
        List<Member> members = IntStream.range(0, count)
                .mapToObj(i -> new Member(i + 1, addresses.get(i), Member.Role.VOTER))
                .toList();
        for (Member member : members) {
            long id = member.id();
            RaftHostBuilder builder = type.addTo(RaftHost.builder(), 1);
            EntityHost.of(builder)
                    .service(Booking.PriceList.class, () -> id)
                    .taskHandoverTimeout(handoverTimeout)
                    .handler(CHARGE, (cents, attempt) -> {
                        CompletableFuture<Command<Booking, ?>> outcome = response;
                        starts.add(id);
                        return outcome.get();
                    });
            hosts.put(
                    id,
                    builder.id(id)
                            .members(members)
                            .electionTicks(electionTicks)
                            .applicationRunning(applicationRunning)
                            .raftAddress(member.address())
                            .dataDirectory(directory.resolve("host-" + id))
                            .requestTimeout(requestTimeout)
                            .start());
        }
        client = HostClient.builder()
                .addresses(addresses)
                .requestTimeout(requestTimeout)
                .open();
        bookings = Entities.of(client, type).withTimeout(Await.TIMEOUT);
    }

    @AfterEach
    void close() {
        response.complete(null);
        client.close();
        hosts.values().forEach(RaftHost::close);
    }

    /** Starts a task, and returns the host that runs it. */
    private long startTask(String key) {
        starts.clear();
        response = new CompletableFuture<>();
        bookings.of(key).call(new Pay(1), Once.key("pay")).join();
        Await.until(() -> !starts.isEmpty());
        return starts.get(0);
    }

    private void assertRunsOnce(String key, CompletableFuture<?> operation) {
        bookings.of(key).call(new Note("served"), Once.key("note")).join();
        response.completeOnTimeout(new Note("paid"), requestTimeout.toSeconds() + 1, TimeUnit.SECONDS);
        assertThat(operation).succeedsWithin(Await.TIMEOUT);
        Await.untilAsserted(() ->
                assertThat(bookings.of(key).find().join().orElseThrow().notes()).containsExactly("served", "paid"));
        assertThat(starts).hasSize(1);
    }

    @Test
    void transferringBalancingAndClosingLetATaskFinish() throws Exception {
        start(3, 3, LONG);
        long preferred = startTask("transfer");
        assertRunsOnce("transfer", client.transferLeadership(SHARD, preferred % 3 + 1));
        startTask("balance");
        assertRunsOnce("balance", client.balanceLeaders());
        assertRunsOnce("close", CompletableFuture.runAsync(hosts.get(startTask("close"))::close));
    }

    @Test
    void aStoppingApplicationLetsATaskFinishOnlyIfAnotherHostIsRunning() throws Exception {
        start(3, 3, LONG);
        assertRunsOnce("stop", hosts.get(startTask("stop")).setApplicationRunning(false));

        RaftHost last = hosts.get(startTask("stop-all"));
        hosts.values().stream()
                .filter(host -> host.id() != last.id())
                .forEach(host -> host.setApplicationRunning(false).join());
        assertThat(last.setApplicationRunning(false)).succeedsWithin(Await.TIMEOUT);
        assertThat(CompletableFuture.runAsync(last::close)).succeedsWithin(Await.TIMEOUT);
    }

    @Test
    void aStartingHostThatBecomesTheLeaderRunsNothing() throws Exception {
        // The search for a successor gets half an election timeout, which must be enough on a slow machine.
        electionTicks = 40;
        // The first election may then take longer than the usual request timeout.
        requestTimeout = Await.TIMEOUT;
        start(3, 3, Duration.ofMillis(1));
        long starting = startTask("pending") % 3 + 1;
        hosts.get(starting).setApplicationRunning(false).join();

        client.transferLeadership(SHARD, starting).join();

        Await.until(() -> starts.size() > 1);
        assertThat(starts).doesNotContain(starting);
    }

    /** Starts a task on a cluster that is starting, and returns a follower that has caught up. */
    private long startClusterWithTask() throws Exception {
        electionTicks = 40;
        requestTimeout = Await.TIMEOUT;
        applicationRunning = false;
        start(3, 3, LONG);
        long follower = startTask("startup") % 3 + 1;
        // Verification waits until every replica has caught up.
        client.verify(SHARD, Await.TIMEOUT).join();
        return follower;
    }

    @Test
    void aStartingLeaderRunsNoQueryOnceAnotherHostIsRunning() throws Exception {
        long running = startClusterWithTask();
        assertThat(bookings.of("startup").query(new Booking.Price()).join()).isEqualTo(starts.get(0));
        hosts.get(running).setApplicationRunning(true).join();

        assertThat(bookings.of("startup").query(new Booking.Price()).join()).isEqualTo(running);
    }

    @Test
    void aStartingLeaderFinishesItsTaskButRunsNoTimerOnceAnotherHostIsRunning() throws Exception {
        long running = startClusterWithTask();
        CompletableFuture<Command<Booking, ?>> first = response;
        response = new CompletableFuture<>();
        bookings.of("second").call(new Pay(1), Once.key("pay")).join();
        Await.until(() -> starts.size() == 2);
        client.verify(SHARD, Await.TIMEOUT).join();
        hosts.get(running).setApplicationRunning(true).join();

        // The first outcome becomes a timer, while the second task delays the handover.
        first.complete(new Booking.NotePrice());
        Await.until(
                () -> hosts.get(running).replicas().get(SHARD).effectsStatus().tasks() == 1);
        response.complete(null);

        Await.until(
                () -> hosts.get(running).replicas().get(SHARD).effectsStatus().tasks() == 0);
        Await.untilAsserted(() -> assertThat(
                        bookings.of("startup").find().join().orElseThrow().notes())
                .containsExactly("price " + running));
        assertThat(starts).hasSize(2);
    }

    @Test
    void aStartingLeaderRunsNoCommandOnceAnotherHostIsRunning() throws Exception {
        long running = startClusterWithTask();
        hosts.get(running).setApplicationRunning(true).join();

        bookings.of("order").call(new Booking.NotePrice(), Once.key("order")).join();

        assertThat(bookings.of("order").find().join().orElseThrow().notes()).containsExactly("price " + running);
    }

    @Test
    void drainingLetsATaskFinish() throws Exception {
        requestTimeout = MOVE_TIMEOUT;
        start(4, 3, LONG);
        long leader = startTask("drain");
        assertRunsOnce("drain", hosts.get(leader % 4 + 1).drain(leader));
    }

    @Test
    void theHostOfTheOnlyReplicaLetsATaskFinishBeforeItLeaves() throws Exception {
        requestTimeout = MOVE_TIMEOUT;
        start(3, 1, LONG);
        assertRunsOnce("leave", hosts.get(startTask("leave")).leave());
    }

    @Test
    void aTaskThatExceedsTheLimitRunsAgainOnTheNextLeader() throws Exception {
        start(3, 3, Duration.ofMillis(200));
        long leader = startTask("slow");
        hosts.get(leader).close();
        Await.until(() -> starts.stream().anyMatch(host -> host != leader));
    }
}
