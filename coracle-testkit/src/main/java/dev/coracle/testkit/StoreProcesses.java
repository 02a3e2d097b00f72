package dev.coracle.testkit;

import dev.coracle.Member;
import dev.coracle.store.Store;
import dev.coracle.testkit.store.Participant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** The processes of a simulated store: its members, and some that connect and are replaced when they end. */
final class StoreProcesses {
    /** Two seconds for the cluster's confirmation, and as long for closing a member. */
    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(4);

    private final SimulatedStore world;
    private final SimulatedCluster<?, ?> cluster;
    private final int connections;
    private final Consumer<Participant> onStart;
    private final List<StoreProcess> all = new ArrayList<>();

    /** The addresses that each connected process was given. */
    private final Map<StoreProcess, List<String>> connected = new LinkedHashMap<>();

    StoreProcesses(SimulatedStore world, int connections, Consumer<Participant> onStart) {
        this.world = world;
        this.connections = connections;
        this.onStart = onStart;
        cluster = world.cluster();
        world.setAfterStart(this::add);
    }

    private StoreProcess add(SimProcess process, Store store) {
        StoreProcess added = new StoreProcess(process, store, cluster.calls());
        all.add(added);
        onStart.accept(added);
        return added;
    }

    List<StoreProcess> running() {
        all.removeIf(StoreProcess::hasEnded);
        return List.copyOf(all);
    }

    List<StoreProcess> connected() {
        return running().stream().filter(connected::containsKey).toList();
    }

    /** Does something with the member on a host, if one runs. */
    void onMember(int host, Consumer<Participant> action) {
        running().stream()
                .filter(each -> each.process().host().equals(cluster.host(host)))
                .forEach(action);
    }

    /** Starts processes in place of those that have ended, or that were given the address of none of these members. */
    void replaceConnected(List<Member> members) {
        List<String> addresses = members.stream().map(Member::address).toList();
        connected.forEach((process, given) -> {
            if (!addresses.isEmpty() && Collections.disjoint(given, addresses)) {
                kill(process);
            }
        });
        connected.keySet().removeIf(StoreProcess::hasEnded);
        while (connected.size() < connections) {
            SimProcess process = cluster.bootClient();
            connected.put(add(process, world.connect(process)), cluster.addresses());
        }
    }

    /** Another cluster is about to take an address. A process without a first answer could not tell the two apart. */
    void killUnanswered() {
        connected().stream().filter(process -> !process.wasAnswered()).forEach(this::kill);
    }

    /** Ends a connected process. */
    void kill(StoreProcess victim) {
        victim.process().host().kill();
    }

    /** Closes a process's store while its threads use it. The process ends afterwards. */
    void close(StoreProcess victim) {
        var unused = cluster.calls().block(victim.process(), "Store.close/0", CLOSE_LIMIT, () -> {
            victim.close();
            if (connected.containsKey(victim)) {
                cluster.after(SimulatedCluster.TICK, () -> kill(victim));
            }
            return true;
        });
    }
}
