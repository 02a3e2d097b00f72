package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.RaftException;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.Clock;
import dev.coracle.store.Hold;
import dev.coracle.store.Lease;
import dev.coracle.store.Store;
import dev.coracle.store.internal.client.StoreConnection;
import dev.coracle.store.internal.facade.DefaultStore;
import dev.coracle.store.internal.model.Request;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.StoreCluster;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Lets each use that a store makes of its clock, its timer, its threads and its cluster throw an {@link Error}, one after the
 * other, while a task is elected, renews its lease, and then resigns or loses it.
 */
class LeaseErrorsTest {
    private static final Duration TTL = Duration.ofSeconds(1);
    private static final Set<String> FAILING =
            Set.of("nanoTime", "schedule", "execute", "propose", "openSession", "poll");

    private final SimulationEnvironment processes = new SimulationEnvironment(1);
    private final StoreCluster stores = new StoreCluster(processes, TTL, builder -> builder);
    private final Store member;
    private final World world;

    private int usesUntilError = -1;
    private Duration errorsLast = Duration.ZERO;
    private Duration errorsUntil = Duration.ZERO;

    /** Whether commands outside of sessions get no answer, as from a leader that hangs. */
    private boolean renewalsHang;

    private final List<Duration> renewalTimes = new ArrayList<>();

    LeaseErrorsTest() {
        stores.cluster().startFirst(processes.addHost(), 1);
        member = stores.member(0);
        world = processes.process(0).world();
    }

    @AfterEach
    void close() {
        stores.cluster().close();
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"false, 0", "true, 0", "false, 900", "true, 900"})
    void aHoldIsStillRenewedOrReportedLost(boolean losesLease, long errorMillis) throws Exception {
        errorsLast = Duration.ofMillis(errorMillis);
        int uses = 0;
        while (leadWithErrorAfter(uses, losesLease)) {
            uses++;
        }
        assertThat(uses).isGreaterThan(40);
    }

    /** Returns false if the election was over before the error. */
    private boolean leadWithErrorAfter(int uses, boolean losesLease) throws Exception {
        String name = "election " + uses;
        Store store = open(TTL);
        Leader leader = new Leader(store, name);
        usesUntilError = uses;
        processes.process(0).start(leader::run);
        await(name, () -> leader.ended.isDone() || !leader.holds.isEmpty());
        processes.run(TTL.dividedBy(3));
        if (losesLease) {
            renewalsHang = true;
            await(name, () -> leader.ended.isDone() || leader.interrupts > 0);
            renewalsHang = false;
        }
        leader.resign.complete(true);
        await(name, leader.ended::isDone);
        boolean failed = usesUntilError < 0;
        usesUntilError = -1;
        await(name, () -> processes.time().compareTo(errorsUntil) >= 0);

        // This hold keeps the lease alive, if it still is, with any key that was forgotten on it.
        Hold next = store.lock(name).tryAcquire(TTL.multipliedBy(3)).orElseThrow(() -> new AssertionError(name));
        assertThat(leader.holds).noneMatch(Hold::isValid);
        next.close();
        store.close();
        return failed;
    }

    private void await(String name, BooleanSupplier condition) {
        assertThat(processes.runUntil(condition, TTL.multipliedBy(10))).as(name).isTrue();
    }

    private final class Leader {
        final CompletableFuture<Boolean> resign = new CompletableFuture<>();
        final CompletableFuture<Boolean> ended = new CompletableFuture<>();
        final List<Hold> holds = new ArrayList<>();
        int interrupts;

        private final Store store;
        private final String name;

        Leader(Store store, String name) {
            this.store = store;
            this.name = name;
        }

        void run() {
            try {
                store.election(name).runWhileLeader(this::lead);
            } catch (InterruptedException | RaftException | OutOfMemoryError e) {
                assertThat(isInjected(e) || e instanceof RaftException)
                        .as("%s", e)
                        .isTrue();
            }
            ended.complete(true);
        }

        private void lead(Hold hold) throws InterruptedException {
            holds.add(hold);
            CompletableFuture<Hold> lost = hold.lost();
            try {
                world.threads().await(resign);
            } catch (InterruptedException e) {
                world.threads().await(lost);
                interrupts++;
                throw e;
            }
        }
    }

    @Test
    void anUnansweredRenewalIsSoonFollowedByAnotherWhateverTheTtl() throws Exception {
        Hold hold = open(Duration.ofMinutes(1)).lock("long").acquire();
        renewalsHang = true;

        processes.runUntil(() -> renewalTimes.size() == 2, Duration.ofMinutes(1));

        assertThat(renewalTimes.get(1).minus(renewalTimes.get(0))).isLessThan(Duration.ofMillis(1100));
        assertThat(hold.isValid()).isTrue();
    }

    @Test
    void aCommandThatDoesNoHarmTwiceIsSentAgainBeforeItsDeadline() {
        CompletableFuture<Lease> lease = member.keys().grant(Duration.ofHours(1));
        processes.runUntilDone(lease, SimulationTimeouts.RECOVERY_LIMIT);
        renewalsHang = true;
        CompletableFuture<?> renewed =
                open(TTL).requests().repeat(new Request.Renew(lease.join().id()), Duration.ofSeconds(2));
        renewalsHang = false;

        processes.run(Duration.ofSeconds(2));

        assertThat(renewed).isCompleted();
        assertThat(renewalTimes).hasSize(2);
    }

    // ---- a second store on the member, whose collaborators fail

    private DefaultStore open(Duration ttl) {
        return new DefaultStore(
                failing(StoreConnection.class, ((DefaultStore) member).cluster()),
                new World(
                        failing(Clock.class, world.clock()),
                        world.disk(),
                        world.random(),
                        failing(World.Threads.class, world.threads()),
                        world.networks()),
                ttl,
                SimulationTimeouts.REQUEST_TIMEOUT);
    }

    private <T> T failing(Class<T> type, T target) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> call(target, method, arguments == null ? new Object[0] : arguments)));
    }

    private @Nullable Object call(Object target, Method method, Object[] arguments) throws Throwable {
        if (FAILING.contains(method.getName())) {
            use();
        }
        if (target instanceof StoreConnection && method.getName().equals("close")) {
            return null;
        }
        if (arguments.length > 0 && arguments[0] instanceof Request.Renew) {
            renewalTimes.add(processes.time());
            if (renewalsHang) {
                return new CompletableFuture<>();
            }
        }
        if (arguments.length > 0 && arguments[0] instanceof Runnable task) {
            arguments[0] = (Runnable) () -> outlast(task);
        }
        Object result;
        try {
            result = method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
        return result instanceof World.Threads threads
                ? failing(World.Threads.class, threads)
                : result instanceof World.Worker worker
                        ? failing(World.Worker.class, worker)
                        : result instanceof Executor executor ? failing(Executor.class, executor) : result;
    }

    private void use() {
        boolean first = usesUntilError >= 0 && usesUntilError-- == 0;
        if (first) {
            errorsUntil = processes.time().plus(errorsLast);
        }
        if (first || processes.time().compareTo(errorsUntil) < 0) {
            throw new OutOfMemoryError("injected");
        }
    }

    /** Real threads only log what a task throws. */
    private static void outlast(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | OutOfMemoryError thrown) {
            if (!isInjected(thrown)) {
                throw thrown;
            }
        }
    }

    private static boolean isInjected(@Nullable Throwable thrown) {
        return thrown != null && (thrown instanceof OutOfMemoryError || isInjected(thrown.getCause()));
    }
}
