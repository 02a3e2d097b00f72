package dev.coracle.internal.management.identity;

import dev.coracle.Member;
import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.identity.BootstrapProbeResult.InCluster;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.ClusterIds;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.node.Clock;
import dev.coracle.node.StorageException;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that this member has bootstrapped a second cluster by mistake. This happens when an initial member restarts
 * with an emptied data directory. The member is stopped when the original cluster contacts it. The stop is recorded in
 * the data directory, so that a restart does not bring the second cluster back.
 *
 * <p>An unrelated cluster may also contact this member, if an address has been reused. The member therefore stops only
 * if the caller's handshake suggests that the caller belongs to the original cluster. Otherwise the member only logs a
 * warning. A member that has always been alone needs no further evidence. Any other founder first probes the caller;
 * see {@link #isOriginalCluster}.
 *
 * <p>An operator may deliberately create a new cluster with the name and address of an older one. Its member is stopped
 * too, unless the operator sets {@code RaftBuilder.ignoreCluster}.
 */
public final class DuplicateClusterDetector {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);
    private static final int MAX_CLUSTERS = 10;
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final MemberConfiguration<?, ?, ?> settings;
    private final DataDirectory directory;
    private final PresenceProber prober;
    private final Clock clock;
    private final World.Worker worker;
    private final BooleanSupplier replayed;
    private final BooleanSupplier alwaysAlone;
    private final Consumer<StopReason> stop;
    private final boolean isFirstStart;
    private final long startNanos;

    /** A warning for each other cluster that has contacted this member, keyed by that cluster's ID. */
    private final Map<Long, String> warnings = Collections.synchronizedMap(new LinkedHashMap<>());

    /**
     * Whether a call from another cluster is waiting to be handled after the log has been replayed. Further calls are
     * dropped in the meantime, because one call is enough to stop this member. Accessed only by the worker thread.
     */
    private boolean callDeferred;

    private volatile boolean waiting;

    /** The addresses of the callers that are being probed. Accessed only by the worker thread. */
    private final Set<String> probing = new HashSet<>();

    /**
     * Creates the detector for one member.
     *
     * @param alwaysAlone tells whether this member has always been the only member of its cluster. The result is valid
     *     only once {@code replayed} reports that the log has been replayed
     */
    public DuplicateClusterDetector(
            MemberConfiguration<?, ?, ?> settings,
            DataDirectory directory,
            PresenceProber prober,
            Clock clock,
            World.Worker worker,
            BooleanSupplier replayed,
            BooleanSupplier alwaysAlone,
            Consumer<StopReason> stop) {
        this.settings = settings;
        this.directory = directory;
        this.prober = prober;
        this.clock = clock;
        this.worker = worker;
        this.replayed = replayed;
        this.alwaysAlone = alwaysAlone;
        this.stop = stop;
        isFirstStart = directory.member().state() == ClusterIdentityFile.State.NEW;
        startNanos = clock.nanoTime();
    }

    /**
     * Throws if this member was stopped earlier because its cluster appeared to be a duplicate of an existing cluster.
     * If the settings say to ignore that other cluster, this method instead deletes the record of the stop, so that the
     * member can start.
     */
    public static void requireReleased(MemberConfiguration<?, ?, ?> settings, DataDirectory directory)
            throws StartException, StorageException {
        String other = directory.stoppedBy();
        if (other == null) {
            return;
        }
        if (!other.equals(Long.toHexString(settings.ignoreCluster))) {
            throw new StartException(
                    StartException.Kind.IDENTITY,
                    settings.name("dataDirectory") + ": the founder in " + directory.path()
                            + " has stopped because another cluster claims it as a member. " + advice(settings, other));
        }
        directory.setFounder(false);
    }

    private static String advice(MemberConfiguration<?, ?, ?> settings, String other) {
        return "If the data directory was emptied, this is a second cluster, whose writes the first one"
                + " never sees: move the directory aside, and start with an empty one and " + settings.name("join")
                + ". If this cluster is the right one, start once with " + settings.name("ignoreCluster") + " set to \""
                + other + "\"";
    }

    /**
     * Sets whether this member delays its first start so that an earlier cluster can reach it. It has no data to lose
     * yet, so it stops whichever member ID that cluster expects at this address.
     */
    public void setWaiting(boolean isWaiting) {
        waiting = isWaiting;
    }

    /** Returns a warning for each other cluster that has mistaken this member for one of its own. */
    public List<String> warnings() {
        synchronized (warnings) {
            return List.copyOf(warnings.values());
        }
    }

    /**
     * Handles a call from another cluster that expects one of its own members at this address. Called on the worker
     * thread for each connection attempt.
     */
    public void calledBy(Handshake caller) {
        ClusterIdentityFile file = directory.member();
        if (settings.ignoreCluster != 0 && caller.clusterId() == settings.ignoreCluster) {
            release();
        } else if (waiting && isFounderHere(file) && mayBeFirstCluster(caller, file)) {
            stop(caller);
            return;
        } else if (isFounderHere(file) && file.knowsAllFounders() && mayBeFirstCluster(caller, file)) {
            probe(caller);
        }
        // A cluster that has removed this address keeps calling it, so the warning could not be resolved here.
        boolean ignored = settings.removeLostAfter != null && caller.clusterId() == settings.ignoreCluster;
        if (ignored || !mayMeanThisMember(caller, file)) {
            return;
        }
        boolean suspected = isFounderHere(file) && mayBeFirstCluster(caller, file);
        if (suspected && !replayed.getAsBoolean()) {
            defer(caller);
        } else if (suspected && file.firstMembers().size() == 1 && alwaysAlone.getAsBoolean()) {
            stop(caller);
        } else if (!warnings.containsKey(caller.clusterId()) && warnings.size() < MAX_CLUSTERS) {
            String warning = describe(caller)
                    + "If this cluster began with an emptied data directory, it is a second cluster, whose writes"
                    + " the first one never sees: let its members join the first one with empty directories. If it"
                    + " replaces the other cluster, stop " + MemberIds.nameOf(caller.node())
                    + " there. If only the address was reused, remove " + MemberIds.nameOf(caller.receiver())
                    + " there, and drop this address from its members' founders and join";
            warnings.put(caller.clusterId(), warning);
            LOG.error("{}", warning);
        }
    }

    private String describe(Handshake caller) {
        ClusterIdentityFile file = directory.member();
        return MemberIds.nameOf(caller.node()) + " of another cluster, at " + caller.address()
                + ", claims this member, " + MemberIds.nameOf(file.id()) + " at " + file.address()
                + ", as one of its own. ";
    }

    /** Records that the operator has chosen this member's cluster, so that the setting is needed only once. */
    private void release() {
        try {
            if (directory.isFounder() && directory.stoppedBy() == null) {
                directory.setFounder(false);
            }
        } catch (StorageException e) {
            LOG.debug(
                    "the next call of the ignored cluster tries again to record {}", settings.name("ignoreCluster"), e);
        }
    }

    private void probe(Handshake caller) {
        if (probing.size() < MAX_CLUSTERS && probing.add(caller.address())) {
            var unused = prober.ask(caller.address())
                    .thenAccept(result -> worker.execute(() -> {
                        probing.remove(caller.address());
                        if (result instanceof InCluster other
                                && other.clusterId() == caller.clusterId()
                                && isOriginalCluster(other)) {
                            stop(caller);
                        }
                    }));
        }
    }

    /**
     * Returns whether a member of another cluster shows that this cluster should not have been bootstrapped. That
     * member must know a founder's address, which rules out a stale DNS entry. It must also have been running at the
     * bootstrap, so that its call is merely late, or else its cluster must be serving. A forgotten directory that is
     * started later thus stops nothing. Neither does a restored cluster that is started later, because it may be a copy
     * of this one.
     */
    private boolean isOriginalCluster(InCluster other) {
        ClusterIdentityFile file = directory.member();
        boolean knowsFounder = file.firstMembers().stream()
                .map(Member::address)
                .anyMatch(address -> other.peers().contains(address)
                        || other.configuration().addresses().contains(address));
        // The cluster ID has the first founder's time, which may differ from this machine's.
        long ageMillis = isFirstStart
                ? TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - startNanos)
                : clock.timeMillis() - ClusterIds.foundedMillis(file.clusterId());
        boolean wasRunning = ageMillis >= 0 && other.uptimeMillis() > ageMillis;
        return knowsFounder && (wasRunning || (other.hasLeader() && !ClusterIds.isRestored(other.clusterId())));
    }

    /**
     * Postpones a call from another cluster until the log has been replayed. Only then is it known whether any member
     * has joined this cluster. The call is not simply dropped, because the other cluster may not call again.
     */
    private void defer(Handshake caller) {
        if (!callDeferred) {
            callDeferred = true;
            worker.schedule(
                    () -> {
                        callDeferred = false;
                        calledBy(caller);
                    },
                    POLL_NANOS);
        }
    }

    /**
     * Returns whether this member may have belonged to the caller's cluster before losing its data. The member IDs need
     * not match, because a restore or a rejoin may have given this member another ID in that cluster.
     */
    private boolean mayMeanThisMember(Handshake caller, ClusterIdentityFile file) {
        return caller.receiver() == file.id()
                || (directory.isFounder()
                        && file.firstMembers().size() == 1
                        && (ClusterIds.isRestored(caller.clusterId())
                                || settings.seedAddresses().contains(caller.address())));
    }

    /** Returns whether this member bootstrapped its cluster, and has not changed its address since. */
    private boolean isFounderHere(ClusterIdentityFile file) {
        return directory.isFounder()
                && file.firstMembers().stream()
                        .map(Member::address)
                        .anyMatch(first -> first.equals(settings.raftAddress) || first.equals(file.address()));
    }

    /**
     * Returns whether the caller may belong to a cluster that this member bootstrapped before losing its data. The
     * cluster names must match, unless the caller is an older version that sends no name.
     */
    private boolean mayBeFirstCluster(Handshake caller, ClusterIdentityFile file) {
        return caller.clusterId() != settings.ignoreCluster
                && (caller.clusterName().isEmpty() || caller.clusterName().equals(file.clusterName()))
                && ApplicationKindCompatibility.match(caller.clusterKind(), settings.kind)
                && !ClusterIds.isFoundedAfter(caller.clusterId(), file.clusterId(), clock.timeMillis());
    }

    private void stop(Handshake caller) {
        String other = Long.toHexString(caller.clusterId());
        String reason = describe(caller) + advice(settings, other);
        try {
            directory.setStoppedBy(other);
        } catch (StorageException e) {
            reason += ". The directory could not record this, so a restart is not refused: " + e.getMessage();
        }
        stop.accept(new StopReason(
                StopReason.Kind.FAILED, reason, new StartException(StartException.Kind.IDENTITY, reason)));
    }
}
