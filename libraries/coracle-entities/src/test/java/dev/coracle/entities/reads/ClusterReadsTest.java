package dev.coracle.entities.reads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Consistency;
import dev.coracle.RaftException;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityRef;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.reads.Orders.Data;
import dev.coracle.entities.reads.Orders.Status;
import dev.coracle.entities.reads.Orders.Stored;
import dev.coracle.internal.foundation.extension.EntityReadCounters;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The limits and failures of waits, and the consistency levels, on simulated hosts. */
@Tag("slow")
class ClusterReadsTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final EntityType<Stored> TYPE = Orders.type(1);

    private final OrderCluster cluster = new OrderCluster(1, 3, 1, TYPE);
    private final Entities<Stored> orders = cluster.operate(() -> Entities.of(cluster.client, TYPE));

    @AfterEach
    void close() {
        cluster.close();
    }

    private CompletableFuture<Void> put(String key) {
        return orders.of(key).call(Orders.put(1, Data.of(Status.PAYING, 1)));
    }

    private RaftException.Kind failureOf(CompletableFuture<?> future) {
        return cluster.join(
                future.handle((result, failure) -> RaftException.of(failure).kind()));
    }

    @Test
    void anIsolatedLeaderServesLeaseReadsBrieflyAndStaleReadsIndefinitely() {
        put("a").join();
        int leader = cluster.leaderOf("a");
        Entities<Stored> local = Entities.of(cluster.hosts[leader], TYPE);
        EntityRef<Stored> leased = local.withConsistency(Consistency.LEASE).of("a");
        leased.find().join();
        leased.find().join();
        cluster.processes.isolate(leader);

        assertThat(leased.find().join()).isPresent();
        assertThat(cluster.succeeds(local.of("a").find())).isFalse();
        assertThat(cluster.succeeds(leased.find())).isFalse();
        Entities<Stored> stale = local.withConsistency(Consistency.STALE).withTimeout(HOUR);
        assertThat(stale.list("", 5).join().keys()).containsExactly("a");
        assertThat(stale.where("amount", 1).list("", 5).join().keys()).containsExactly("a");
    }

    @Test
    void aReplicaWithUnrecordedSchemasAsksTheLeader() {
        put("a").join();
        int follower = (cluster.leaderOf("a") + 1) % 3;
        cluster.restart(follower, Orders.type(2), false);
        EntityRef<Stored> stale = Entities.of(cluster.hosts[follower], Orders.type(2))
                .withConsistency(Consistency.STALE)
                .of("a");

        assertThat(stale.find().join()).isPresent();
        cluster.processes.isolate(follower);
        assertThat(cluster.succeeds(stale.find())).isFalse();
    }

    @Test
    void aRestartedReplicaAsksTheLeaderUntilItHasCaughtUp() {
        put("a").join();
        int follower = (cluster.leaderOf("a") + 1) % 3;
        cluster.close(follower);
        cluster.processes.crash(follower);
        put("b").join();
        Entities<Stored> stale =
                Entities.of(cluster.join(cluster.start(follower, TYPE)), TYPE).withConsistency(Consistency.STALE);

        for (int i = 0; i < 200; i++) {
            assertThat(stale.of("b").find().join()).isPresent();
            cluster.processes.run(Duration.ofMillis(10));
        }
        cluster.processes.isolate(follower);
        assertThat(stale.withTimeout(Duration.ofMillis(100)).of("b").find().join())
                .isPresent();
    }

    @Test
    void aRestartedReplicaServesStaleReadsIfNoLeaderIsReachable() {
        put("a").join();
        cluster.processes.run(Duration.ofSeconds(1));
        IntStream.range(0, 3).forEach(cluster::close);
        IntStream.range(0, 3).forEach(cluster.processes::crash);
        Entities<Stored> stale =
                Entities.of(cluster.join(cluster.start(0, TYPE)), TYPE).withConsistency(Consistency.STALE);

        assertThat(stale.of("a").find().join()).isPresent();
    }

    @Test
    void aNewWaitDoesNotTestTheOtherWaitsAgain() {
        put("a").join();
        AtomicInteger tests = new AtomicInteger();
        long before = EntityReadCounters.PENDING_WAITS.sum();
        var first = orders.of("a")
                .await(order -> tests.incrementAndGet() > 0 && order.data().euros() == 2, HOUR);
        IntStream.range(0, 5)
                .forEach(i -> orders.of("a").await(order -> true, HOUR).join());
        assertThat(tests).hasValue(1);
        assertThat(EntityReadCounters.PENDING_WAITS.sum()).isEqualTo(before + 1);

        orders.of("a").call(Orders.put(1, Data.of(Status.PAYING, 2))).join();
        assertThat(first.join().data().euros()).isEqualTo(2);
        assertThat(EntityReadCounters.PENDING_WAITS.sum()).isEqualTo(before);
    }

    @Test
    void aTimedOutWaitSaysWhetherTheEntityExists() {
        put("a").join();
        assertThatThrownBy(orders.of("a").await(order -> false, Duration.ofSeconds(1))::join)
                .hasMessageContaining("did not satisfy the condition");
        assertThatThrownBy(orders.of("b").await(order -> true, Duration.ofSeconds(1))::join)
                .hasMessageContaining("does not exist");
    }

    @Test
    void waitsAreLimitedAndCancellingFreesCapacity() {
        var waits = IntStream.range(0, 10_000)
                .mapToObj(i -> orders.of("k" + i % 5000).await(order -> true, HOUR))
                .toList();
        assertThat(failureOf(orders.of("a").await(order -> true, HOUR))).isEqualTo(RaftException.Kind.OVERLOADED);
        Entities<Stored> second = cluster.operate(() -> Entities.of(cluster.client, TYPE));
        assertThat(failureOf(second.of("a").await(order -> true, Duration.ofSeconds(1))))
                .as("all users of a client share its waits")
                .isEqualTo(RaftException.Kind.OVERLOADED);

        waits.get(0).cancel(false);
        assertThat(failureOf(orders.of("a").await(order -> true, Duration.ofSeconds(15))))
                .isEqualTo(RaftException.Kind.TIMED_OUT);

        IntStream.range(0, 5000).mapToObj(i -> put("k" + i)).toList().forEach(cluster::join);
        assertThat(waits.subList(1, waits.size())).allMatch(wait -> cluster.join(wait) != null);
    }

    @Test
    void aLongWaitOnABusyShardStillNoticesItsChangeSoon() {
        var wait = orders.of("a").await(order -> true, HOUR);
        cluster.processes.run(Duration.ofSeconds(20));
        IntStream.range(0, 20).forEach(i -> put("k" + i).join());
        put("a").join();
        assertThat(cluster.processes.runUntilDone(wait, Duration.ofMillis(600))).isTrue();
    }

    @Test
    void waitsForUnreadableStatesDoNotDelayOtherWaits() {
        Data data = Data.of(Status.PAYING, 1);
        deploy(2).of("a").call(Orders.put(2, data)).join();
        Entities<Stored> newer = deploy(3);
        IntStream.range(0, 200)
                .forEach(i -> newer.of("k" + i).call(Orders.put(3, data)).join());
        Entities<Stored> older = cluster.operate(() -> Entities.of(cluster.client, Orders.type(2)));
        var unreadable = IntStream.range(0, 200)
                .mapToObj(i -> older.of("k" + i).await(order -> true, HOUR))
                .toList();
        cluster.processes.run(Duration.ofSeconds(2));

        var wait = older.of("a").await(order -> true, HOUR);

        assertThat(cluster.processes.runUntilDone(wait, Duration.ofMillis(600))).isTrue();
        assertThat(unreadable).noneMatch(CompletableFuture::isDone);
    }

    private Entities<Stored> deploy(int release) {
        IntStream.range(0, 3).forEach(host -> cluster.restart(host, Orders.type(release), false));
        return Entities.of(cluster.hosts[0], Orders.type(release));
    }

    @Test
    void aThrowingConditionFailsOnlyItsOwnWait() {
        var broken = orders.of("a")
                .await(
                        order -> {
                            throw new IllegalStateException("broken");
                        },
                        HOUR);
        var other = orders.of("a").await(order -> true, ChronoUnit.FOREVER.getDuration());
        put("a").join();

        assertThatThrownBy(broken::join).hasRootCauseMessage("broken");
        assertThat(other.join().data().euros()).isOne();
    }

    @Test
    void closingAClientOrHostEndsItsWaits() {
        var remote = orders.of("a").await(order -> true, HOUR);
        var local = Entities.of(cluster.hosts[0], TYPE).of("a").await(order -> true, HOUR);
        cluster.processes.run(Duration.ofSeconds(1));
        cluster.operate(() -> {
            cluster.client.close();
            return true;
        });
        cluster.close(0);

        assertThat(List.of(remote, local, orders.of("a").await(order -> true, HOUR)))
                .allSatisfy(wait -> assertThat(failureOf(wait)).isEqualTo(RaftException.Kind.STOPPED));
    }
}
