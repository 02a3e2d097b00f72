package dev.coracle.testkit.internal.cluster;

import dev.coracle.Member;
import dev.coracle.store.Store;
import dev.coracle.testkit.internal.base.Timing;
import dev.coracle.testkit.internal.store.UserProcess;
import dev.coracle.testkit.internal.world.Processes;
import dev.coracle.testkit.internal.world.SimProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The processes that use a simulated store: its members, and some remote clients. A client process that ends is
 * replaced by a new one.
 */
public final class StoreProcesses {
    /**
     * How long closing a store may take: two seconds to wait for the cluster's answer, and two more to close the
     * process's member.
     */
    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(4);

    private final StoreCluster stores;
    private final Cluster<?, ?> cluster;
    private final Processes processes;
    private final int connections;
    private final Consumer<UserProcess> onStart;
    private final List<StoreProcess> all = new ArrayList<>();

    /** For each remote client process, the member addresses that it was given at its start. */
    private final Map<StoreProcess, List<String>> connected = new LinkedHashMap<>();

    public StoreProcesses(StoreCluster stores, int connections, Consumer<UserProcess> onStart) {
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

    /** Passes the process of the member on a host to an action. Does nothing if no member runs there. */
    public void onMember(int host, Consumer<UserProcess> action) {
        running().stream()
                .filter(each -> each.process().host().equals(processes.host(host)))
                .forEach(action);
    }

    /**
     * Replaces the remote client processes that have ended or can no longer reach the cluster. A client counts as
     * unable to reach it, and is killed, if it was given the address of none of the {@code members}.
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
     * Kills the client processes that have never had an answer. They do not know their cluster's id yet, so they would
     * accept another cluster that takes over an address.
     */
    public void killUnanswered() {
        connected().stream().filter(process -> !process.wasAnswered()).forEach(this::kill);
    }

    /** Kills a remote client process. */
    public void kill(StoreProcess victim) {
        victim.process().host().kill();
    }

    /** Closes a process's store while its threads still use it. The process ends afterwards. */
    public void close(StoreProcess victim) {
        var unused = cluster.calls().block(victim.process(), "Store.close/0", CLOSE_LIMIT, () -> {
            victim.close();
            if (connected.containsKey(victim)) {
                processes.after(Timing.TICK, () -> kill(victim));
            }
            return true;
        });
    }
}
