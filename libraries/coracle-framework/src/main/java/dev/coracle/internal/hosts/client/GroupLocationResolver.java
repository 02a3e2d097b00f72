package dev.coracle.internal.hosts.client;

import dev.coracle.Member;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.client.ClientClusterMembershipTracker;
import dev.coracle.internal.management.client.ClientClusterMembershipTracker.MembersReply;
import dev.coracle.internal.management.client.ClientLeaderSearch;
import dev.coracle.internal.requests.route.MonitoredPeer;
import dev.coracle.internal.requests.route.MonitoredPeerRegistry;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.node.Clock;
import dev.coracle.node.Failure;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Looks up the locations of hosted groups for a client. Only one lookup runs at a time, and it covers all waiting
 * groups: it searches for any responsive host, and asks that host. Thread-safe.
 */
public final class GroupLocationResolver {
    /** The minimum time between two lookups, unless the second includes a group that has never been looked up. */
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /**
     * The time after which a new lookup starts even if the previous one has not completed. An {@code OutOfMemoryError}
     * can lose a lookup's completion callback.
     */
    private static final long LOST_LOOKUP_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);

    /** A group whose location is to be looked up. */
    interface Client {
        String name();

        /** Returns whether {@link #beginLookup} has never been called. */
        boolean isNew();

        /** Returns the callback for the lookup that is about to start. Called on the worker thread. */
        Lookup beginLookup();
    }

    /** Receives the outcome of one lookup for one group, on the worker thread. */
    interface Lookup {
        /** Called when the group was found in the cluster of hosts whose ID is {@code rootId}. */
        void found(long rootId, GroupLocations.Location location);

        /**
         * Called if the lookup has found that the group does not exist. The result was true at the start of the lookup;
         * the group may have been created since.
         */
        void absent();

        /**
         * Called when the lookup has failed. A failure of kind {@code NO_LEADER} is temporary, and all other kinds are
         * permanent.
         */
        void failed(Failure failure);
    }

    private final ClientClusterMembershipTracker cluster;
    private final MonitoredPeerRegistry peers;
    private final Caller caller;
    private final Clock clock;
    private final World.Worker worker;

    /** The groups that are waiting for the next lookup. Also the lock for this set and for {@link #started}. */
    private final Set<Client> wanted = new LinkedHashSet<>();

    private boolean started;

    // The following fields are accessed only by the worker thread.

    private long nextLookupNanos;
    private boolean isRunning;

    /**
     * The addresses of the hosts whose response to a lookup was incomplete, most recent last. These hosts are asked
     * last.
     */
    private final List<String> suspects = new ArrayList<>();

    public GroupLocationResolver(
            ClientClusterMembershipTracker cluster, MonitoredPeerRegistry peers, Caller caller, World.Worker worker) {
        this.cluster = cluster;
        this.peers = peers;
        this.caller = caller;
        this.worker = worker;
        clock = peers.sender.clock();
        nextLookupNanos = clock.nanoTime();
    }

    /** Includes a group in the next lookup. */
    void request(Client group) {
        boolean isUrgent;
        synchronized (wanted) {
            if (!started) {
                // Also poll periodically, in case an OutOfMemoryError loses a scheduled lookup.
                worker.repeat(this::lookUpIfDue, MonitoredPeer.TICK_NANOS);
                started = true;
            }
            isUrgent = wanted.add(group) && (wanted.size() == 1 || group.isNew());
        }
        if (isUrgent) {
            worker.execute(this::lookUpIfDue);
        }
    }

    private void lookUpIfDue() {
        boolean isDue = clock.nanoTime() - nextLookupNanos >= 0 || (!isRunning && wantsNewGroup());
        List<Client> groups = isDue ? takeWanted() : List.of();
        if (groups.isEmpty()) {
            return;
        }
        isRunning = true;
        nextLookupNanos = clock.nanoTime() + LOST_LOOKUP_NANOS;
        List<String> names = groups.stream().map(Client::name).toList();
        List<Lookup> lookups = groups.stream().map(Client::beginLookup).toList();
        var unused = ClientLeaderSearch.begin(cluster, worker, ClientLeaderSearch.Goal.MEMBER, suspects())
                .result()
                .thenCompose(host -> ask(host, names, lookups))
                .whenCompleteAsync(
                        (done, error) -> {
                            isRunning = false;
                            nextLookupNanos = clock.nanoTime() + INTERVAL_NANOS;
                            worker.schedule(this::lookUpIfDue, INTERVAL_NANOS);
                            if (error != null) {
                                Failure failure = failureOf(RpcClientUtils.cause(error));
                                lookups.forEach(lookup -> lookup.failed(failure));
                            }
                            lookUpIfDue();
                        },
                        worker::execute);
    }

    private boolean wantsNewGroup() {
        synchronized (wanted) {
            return wanted.stream().anyMatch(Client::isNew);
        }
    }

    private List<Client> takeWanted() {
        synchronized (wanted) {
            List<Client> groups =
                    wanted.stream().limit(GroupLocations.MAX_NAMES).toList();
            groups.forEach(wanted::remove);
            return groups;
        }
    }

    private List<String> suspects() {
        suspects.retainAll(cluster.addresses());
        return Stream.concat(suspects.stream(), peers.down().stream()).toList();
    }

    private CompletableFuture<Void> ask(MembersReply host, List<String> names, List<Lookup> lookups) {
        String address = host.address();
        suspects.remove(address);
        suspects.add(address);
        return HostRpcs.LOCATE
                .call(caller, host.clusterId(), address, names, CALL_TIMEOUT)
                .thenAcceptAsync(reply -> onReply(host, reply, names, lookups), worker::execute);
    }

    private void onReply(MembersReply host, GroupLocations reply, List<String> names, List<Lookup> lookups) {
        int hosts = host.list().members().size();
        if (reply.found().stream()
                .anyMatch(location -> location.leaderHost() != 0
                        && location.metadata().replicas().size() < hosts)) {
            cluster.bindToHosts(host);
        }
        Map<String, GroupLocations.Location> found = new HashMap<>();
        reply.found().forEach(location -> found.put(location.metadata().name(), location));
        if (host.clusterId() != cluster.id()) {
            suspectBystanders(host, reply);
            if (cluster.id() == 0) {
                // The client stays unbound, but stale queries can use the locations.
                cluster.onNoLeader(host);
                for (int i = 0; i < names.size(); i++) {
                    GroupLocations.Location location = found.get(names.get(i));
                    if (location != null) {
                        lookups.get(i).found(host.clusterId(), location);
                    }
                }
            }
            throw new CompletionException(new IOException(host.address() + ": no leader is known there"));
        }
        boolean knowsAll = true;
        for (int i = 0; i < names.size(); i++) {
            GroupLocations.Location location = found.get(names.get(i));
            Lookup lookup = lookups.get(i);
            if (location != null) {
                knowsAll &= location.leaderHost() != 0;
                lookup.found(host.clusterId(), location);
            } else if (reply.complete()) {
                lookup.absent();
            } else {
                knowsAll = false;
                lookup.failed(
                        ReplyCallbackFactory.failure(
                                Failure.Kind.NO_LEADER,
                                host.address()
                                        + " does not know it yet: it cannot reach a majority of the hosts, or they have not recorded the group"));
            }
        }
        if (knowsAll) {
            suspects.remove(host.address());
        }
    }

    /**
     * Makes later lookups ask a host last if it has no replica of any requested group. Such a host cannot say who leads
     * those groups.
     */
    private void suspectBystanders(MembersReply asked, GroupLocations reply) {
        for (Member host : asked.list().members()) {
            if (!reply.found().isEmpty()
                    && reply.found().stream()
                            .allMatch(location -> location.metadata().replicaOn(host.id()) == null)) {
                suspects.remove(host.address());
                suspects.add(host.address());
            }
        }
    }

    private static Failure failureOf(Throwable error) {
        String text = RpcClientUtils.text(error);
        if (error instanceof ClientLeaderSearch.NoReplyException search) {
            return ReplyCallbackFactory.failure(search.kind(), text);
        }
        return ReplyCallbackFactory.failure(Failure.Kind.NO_LEADER, text);
    }
}
