package dev.coracle.scenarios.run;

import dev.coracle.Member;
import dev.coracle.node.NodeView;
import dev.coracle.store.Store;
import dev.coracle.store.internal.access.StoreAccess;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.cluster.StoreCluster;
import dev.coracle.testkit.internal.run.CommonSimulationSteps;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/**
 * Manages the client processes that use the store during a test scenario, and the tasks that those clients run. The
 * clients have a very long request timeout. A request that hangs therefore fails the scenario, instead of being hidden
 * by a timeout and a retry.
 */
final class StoreTestClientManager {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);

    record User(String name, SimProcess process, Store store) {}

    interface Work {
        void run(Store store) throws InterruptedException;
    }

    private final StoreCluster stores;
    private final SimulationEnvironment processes;
    private final SimulatedOperator operator;
    private final Duration ttl;
    private final Invariant onFailure;

    /** Descriptions of the tasks that have started and not yet finished. */
    private final List<String> pending = new ArrayList<>();

    /**
     * Creates an instance that has no client processes yet.
     *
     * @param onFailure the invariant to report as violated if a task throws
     */
    StoreTestClientManager(StoreCluster stores, SimulatedOperator operator, Duration ttl, Invariant onFailure) {
        this.stores = stores;
        this.operator = operator;
        this.ttl = ttl;
        this.onFailure = onFailure;
        processes = stores.cluster().processes();
    }

    /**
     * Returns the host of a voting follower. Returns empty unless the cluster can tolerate the loss of any one voter.
     */
    static OptionalInt follower(StoreCluster stores, SimulatedOperator operator) {
        NodeView view = operator.leader();
        if (view == null
                || view.configuration().isJoint()
                || view.configuration().voters().size() < 3
                || view.configuration().voters().stream()
                        .map(stores.cluster()::hostOf)
                        .anyMatch(host -> host < 0 || stores.cluster().member(host) == null)) {
            return OptionalInt.empty();
        }
        return view.configuration().voters().stream()
                .mapToInt(stores.cluster()::hostOf)
                .filter(host -> host != stores.cluster().leader())
                .findFirst();
    }

    User onMember(int host) {
        return new User("a member", processes.process(host), stores.openBeside(host, ttl, REQUEST_TIMEOUT));
    }

    User connected() {
        SimProcess process = processes.bootClient();
        List<String> addresses =
                operator.members().stream().map(Member::address).toList();
        Store store = StoreAccess.inWorld(
                        Store.builder().leaseTtl(ttl).requestTimeout(REQUEST_TIMEOUT), process.world())
                .connect(client -> client.addresses(addresses));
        return new User("a connected process", process, store);
    }

    void start(User user, String what, Work work) {
        String text = user.name + " " + what;
        pending.add(text);
        user.process.start(() -> {
            try {
                work.run(user.store);
                pending.remove(text);
            } catch (InterruptedException | RuntimeException e) {
                processes.violated(onFailure, text + ", and fails", e);
            }
        });
    }

    /**
     * Runs the simulation until every client task whose description ends with the suffix {@code sort} has finished.
     * Reports a violation of {@code invariant} if that takes longer than {@code limit}.
     */
    void await(Invariant invariant, String sort, Duration limit) {
        boolean ended = processes.runUntil(() -> pending.stream().noneMatch(text -> text.endsWith(sort)), limit);
        CommonSimulationSteps.require(
                invariant, ended, "with a TTL of " + ttl + ", these have not ended within " + limit + ": " + pending);
    }
}
