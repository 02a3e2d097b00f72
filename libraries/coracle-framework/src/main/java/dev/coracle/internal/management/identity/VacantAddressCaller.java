package dev.coracle.internal.management.identity;

import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.identity.BootstrapProbeResult.Empty;
import dev.coracle.internal.management.identity.BootstrapProbeResult.InCluster;
import dev.coracle.internal.requests.local.DeferredNetworkReference;
import dev.coracle.internal.requests.local.MemberAddressTracker;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.ClusterIds;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.raft.RawNode;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongPredicate;

/**
 * Keeps removed machines from creating a second cluster. A process with an empty directory learns of an existing
 * cluster from the members' handshakes, which end when its member is removed. This class therefore probes the addresses
 * in {@code founders} or {@code join} that belong to no member, and opens a Raft connection to a process there that
 * needs to know. The connection is refused, but all releases take note of its handshake. If a second cluster has been
 * bootstrapped all the same, this class calls all its founders, so that {@link DuplicateClusterDetector} stops them.
 * Thread-safe.
 */
public final class VacantAddressCaller implements AutoCloseable {
    /** The ID of a member that has bootstrapped a cluster, which {@link DuplicateClusterDetector} expects. */
    private static final long FIRST_ID = 1;

    /** Any other connection needs a peer ID that no member has. The IDs count down from this one. */
    private static final long UNUSED_ID = 0xffff_ffffL;

    /** A process that cannot bootstrap is usually about to join, so it is called only after this many probes. */
    private static final int PROBES_PER_REMINDER = 10;

    private static final int MAX_FOREIGN_FOUNDERS = 64;

    private final MemberConfiguration<?, ?, ?> settings;
    private final PresenceProber prober;
    private final DataDirectory directory;
    private final MemberAddressTracker contacts;
    private final DeferredNetworkReference network;
    private final World.Worker worker;
    private final LongPredicate isRemoved;

    /** The peer ID of each open connection, by address. */
    private final Map<String, Long> connections = new HashMap<>();

    /** How many probes in a row have found an empty process, by address. */
    private final Map<String, Long> emptyProbes = new ConcurrentHashMap<>();

    /** The addresses to probe. They are only appended, because an address's position determines its peer ID. */
    private final CopyOnWriteArrayList<String> addresses;

    private boolean closed;

    public VacantAddressCaller(
            MemberConfiguration<?, ?, ?> settings,
            PresenceProber prober,
            DataDirectory directory,
            MemberAddressTracker contacts,
            DeferredNetworkReference network,
            World.Worker worker,
            LongPredicate isRemoved) {
        this.settings = settings;
        this.prober = prober;
        addresses = new CopyOnWriteArrayList<>(settings.seedAddresses());
        this.directory = directory;
        this.contacts = contacts;
        this.network = network;
        this.worker = worker;
        this.isRemoved = isRemoved;
    }

    /** Probes several times within the request timeout, which is how long empty founders wait for a handshake. */
    public void start(MemberTiming timing) {
        if (settings.removeLostAfter != null && settings.mayRejoin()) {
            worker.repeat(this::probe, Math.min(timing.electionNanos(), timing.requestNanos() / 5));
        }
    }

    private synchronized void probe() {
        ClusterIdentityFile file = directory.member();
        for (int i = 0; i < addresses.size() && !closed; i++) {
            String address = addresses.get(i);
            long unusedId = UNUSED_ID - i;
            if (address.equals(file.address()) || file.peers().containsValue(address)) {
                emptyProbes.remove(address);
                connect(address, RawNode.NONE);
                continue;
            }
            var unused = prober.ask(address)
                    .thenCompose(result -> peerFor(address, result, unusedId))
                    .thenAccept(peer -> worker.execute(() -> connect(address, peer)));
        }
    }

    /** Returns the peer ID under which to connect to the process that gave this result, or 0 to leave it alone. */
    private CompletableFuture<Long> peerFor(String address, BootstrapProbeResult result, long unusedId) {
        if (result instanceof Empty empty) {
            boolean reminds = emptyProbes.merge(address, 1L, Long::sum) % PROBES_PER_REMINDER == 0;
            boolean mayBootstrap = empty.objection().isEmpty()
                    && Collections.disjoint(
                            empty.configuration().addresses(),
                            directory.member().peers().values());
            return CompletableFuture.completedFuture(mayBootstrap || reminds ? unusedId : RawNode.NONE);
        }
        emptyProbes.remove(address);
        if (result instanceof InCluster other
                && other.configuration().clusterName().equals(settings.clusterName)) {
            if (other.clusterId() == directory.member().clusterId()) {
                // A removed member may reach none of the peers that it knows.
                return contacts.memberAt(address).thenApply(id -> isRemoved.test(id) ? id : RawNode.NONE);
            }
            // Another cluster may have been bootstrapped by mistake, but a restore is deliberate.
            if (!ClusterIds.isRestored(other.clusterId())) {
                return CompletableFuture.completedFuture(peerInOtherCluster(address, other, unusedId));
            }
        }
        return CompletableFuture.completedFuture(RawNode.NONE);
    }

    private long peerInOtherCluster(String address, InCluster other, long unusedId) {
        if (addresses.size() + other.founders().size()
                <= settings.seedAddresses().size() + MAX_FOREIGN_FOUNDERS) {
            other.founders().forEach(founder -> addresses.addIfAbsent(founder.address()));
        }
        boolean isFirst = other.peers().size() <= 1 || other.peers().get(0).equals(address);
        if (isFirst && isRemoved.test(FIRST_ID)) {
            return FIRST_ID;
        }
        return other.founders().size() > 1 ? unusedId : RawNode.NONE;
    }

    private synchronized void connect(String address, long peer) {
        long current = connections.getOrDefault(address, RawNode.NONE);
        if (closed || current == peer) {
            return;
        }
        if (connections.remove(address, current)) {
            network.transport().removePeer(current);
        }
        if (peer != RawNode.NONE && !connections.containsValue(peer)) {
            connections.put(address, peer);
            network.setPeer(peer, address);
        }
    }

    /** Closes the connection to a waiting process that has seen the handshake. A retry could disturb its join. */
    public synchronized void onRefused(long peer) {
        if (!closed
                && !isRemoved.test(peer)
                && connections
                        .entrySet()
                        .removeIf(open -> open.getValue() == peer && emptyProbes.containsKey(open.getKey()))) {
            network.transport().removePeer(peer);
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
    }
}
