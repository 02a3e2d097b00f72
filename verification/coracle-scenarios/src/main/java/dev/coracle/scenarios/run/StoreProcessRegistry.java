package dev.coracle.scenarios.run;

import dev.coracle.Member;
import dev.coracle.scenarios.store.SimulatedClientProcess;
import dev.coracle.store.Store;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.SingleGroupCluster;
import dev.coracle.testkit.internal.cluster.StoreCluster;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Keeps track of the simulated processes that have opened a {@code Store}. Each process either runs a cluster member or
 * is a remote client. This class also starts new client processes to replace those that have ended.
 */
public final class StoreProcessRegistry {
    /**
     * The time limit for {@code Store.close}. That call may wait two seconds for an answer from the cluster, and two
     * more seconds for the member in its own process to shut down.
     */
    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(4);

    private final StoreCluster stores;
    private final SingleGroupCluster<?, ?> cluster;
    private final SimulationEnvironment processes;
    private final int connections;
    private final Consumer<SimulatedClientProcess> onStart;
    private final List<StoreProcess> all = new ArrayList<>();

    /** For each remote client process, the member addresses that the client was configured with. */
    private final Map<StoreProcess, List<String>> connected = new LinkedHashMap<>();

    public StoreProcessRegistry(StoreCluster stores, int connections, Consumer<SimulatedClientProcess> onStart) {
        this.stores = stores;
        this.connections = connections;
        this.onStart = onStart;
        cluster = stores.cluster();
        processes = cluster.processes();
        stores.setAfterStart(this::add);
    }

    private StoreProcess add(SimProcess process, Store store) {
        StoreProcess added = new StoreProcess(process, store, cluster.calls());
        all.add(added);
        onStart.accept(added);
        return added;
    }

    public List<StoreProcess> running() {
        all.removeIf(StoreProcess::hasEnded);
        return List.copyOf(all);
    }

    public List<StoreProcess> connected() {
        return running().stream().filter(connected::containsKey).toList();
    }

    /** Calls {@code action} with the process that runs the member on a host. Does nothing if no member runs there. */
    public void onMember(int host, Consumer<SimulatedClientProcess> action) {
        running().stream()
                .filter(each -> each.process().host().equals(processes.host(host)))
                .forEach(action);
    }

    /**
     * Starts new remote client processes to replace those that have ended. Also kills and replaces each client that was
     * configured with none of the current members' addresses, because it can no longer reach the cluster.
     */
    public void replaceConnected(List<Member> members) {
        List<String> addresses = members.stream().map(Member::address).toList();
        connected.forEach((process, given) -> {
            if (!addresses.isEmpty() && Collections.disjoint(given, addresses)) {
                kill(process);
            }
        });
        connected.keySet().removeIf(StoreProcess::hasEnded);
        while (connected.size() < connections) {
            SimProcess process = processes.bootClient();
            connected.put(add(process, stores.connect(process)), processes.addresses());
        }
    }

    /**
     * Kills the client processes that have never received a response from the cluster. Such a client does not know the
     * cluster's ID yet. If it stayed alive and a different cluster took over a member's address, it would use the wrong
     * cluster without noticing.
     */
    public void killUnanswered() {
        connected().stream().filter(process -> !process.wasAnswered()).forEach(this::kill);
    }

    /** Kills a remote client process. */
    public void kill(StoreProcess victim) {
        victim.process().host().kill();
    }

    /**
     * Calls {@code Store.close} in a process while other threads of that process may still be using the store. The
     * process ends after the store has closed.
     */
    public void close(StoreProcess victim) {
        var unused = cluster.calls().block(victim.process(), "Store.close/0", CLOSE_LIMIT, () -> {
            victim.close();
            if (connected.containsKey(victim)) {
                processes.after(SimulationTimeouts.TICK, () -> kill(victim));
            }
            return true;
        });
    }
}
