package dev.coracle.internal.identity;

import dev.coracle.Member;
import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.World;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Kinds;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.directory.ClusterFile;
import dev.coracle.internal.directory.ClusterIds;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.settings.Settings;
import dev.coracle.node.Clock;
import dev.coracle.node.StorageException;
import dev.coracle.transport.grpc.Handshake;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops a founder that created a second cluster because its directory was emptied, once the first cluster calls it.
 * This is recorded in the directory, so a restart does not bring the second cluster back.
 *
 * <p>An unrelated cluster may also call a reused address, so the member stops only if all evidence fits an emptied
 * founder, and warns otherwise. A new single-member cluster with the name and address of an older one fits as well;
 * only the operator can resolve that, with {@code RaftBuilder.ignoreCluster}.
 */
public final class FounderCheck {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);
    private static final int MAX_CLUSTERS = 10;
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final Settings<?, ?, ?> settings;
    private final DataDirectory directory;
    private final Clock clock;
    private final World.Worker worker;
    private final BooleanSupplier replayed;
    private final BooleanSupplier alwaysAlone;
    private final Consumer<StopReason> stop;

    /** By the other cluster's id. */
    private final Map<Long, String> warnings = Collections.synchronizedMap(new LinkedHashMap<>());

    /** Whether a call is deferred until the log is replayed. One suffices for a stop. Confined to the worker. */
    private boolean callDeferred;

    /** @param alwaysAlone whether the cluster never had another member; valid once the log is {@code replayed} */
    public FounderCheck(
            Settings<?, ?, ?> settings,
            DataDirectory directory,
            Clock clock,
            World.Worker worker,
            BooleanSupplier replayed,
            BooleanSupplier alwaysAlone,
            Consumer<StopReason> stop) {
        this.settings = settings;
        this.directory = directory;
        this.clock = clock;
        this.worker = worker;
        this.replayed = replayed;
        this.alwaysAlone = alwaysAlone;
        this.stop = stop;
    }

    /** Refuses to start a founder that another cluster has stopped, unless the settings release it permanently. */
    public static void requireReleased(Settings<?, ?, ?> settings, DataDirectory directory)
            throws StartException, StorageException {
        String other = directory.stoppedBy();
        if (other == null) {
            return;
        }
        if (!other.equals(Long.toHexString(settings.ignoreCluster))) {
            throw new StartException(
                    StartException.Kind.IDENTITY,
                    settings.name("dataDirectory") + ": the founder in " + directory.path()
                            + " has stopped because another cluster takes it for one of its own. "
                            + advice(settings, other));
        }
        directory.setFounder(false);
    }

    private static String advice(Settings<?, ?, ?> settings, String other) {
        return "If the data directory was emptied, this is a second cluster, whose writes the first one never"
                + " sees: set the directory aside, and start with an empty one and " + settings.name("join")
                + ". If this cluster is the right one, start once with " + settings.name("ignoreCluster") + " set to \""
                + other + "\"";
    }

    /** Warnings for the operator. */
    public List<String> warnings() {
        synchronized (warnings) {
            return List.copyOf(warnings.values());
        }
    }

    /** Handles a call from another cluster that expects its member here. Called on the worker, for each attempt. */
    public void calledBy(Handshake caller) {
        ClusterFile file = directory.member();
        if (!mayMeanThisMember(caller, file)) {
            return;
        }
        String text = Ids.nameOf(caller.node()) + " of another cluster, at " + caller.address()
                + ", takes this member, " + Ids.nameOf(file.id()) + " at " + file.address()
                + ", for one of its own. ";
        boolean suspected = isFounderHere(file) && mayBeFirstCluster(caller, file);
        if (suspected && !replayed.getAsBoolean()) {
            defer(caller);
        } else if (suspected && alwaysAlone.getAsBoolean()) {
            stop(text, Long.toHexString(caller.clusterId()));
        } else if (!warnings.containsKey(caller.clusterId()) && warnings.size() < MAX_CLUSTERS) {
            String warning = text
                    + "If this cluster began with an emptied data directory, it is a second cluster, whose"
                    + " writes the first one never sees: let its members join the first one with empty directories."
                    + " If it replaces the other cluster, end " + Ids.nameOf(caller.node())
                    + " there. If only the address"
                    + " was reused, remove " + Ids.nameOf(caller.receiver()) + " there";
            warnings.put(caller.clusterId(), warning);
            LOG.error("{}", warning);
        }
    }

    /** Defers a call until the log shows whether any member has joined: the other cluster may not call again. */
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

    /** A founder had a different id if it was restored from a backup, or had rejoined after an earlier data loss. */
    private boolean mayMeanThisMember(Handshake caller, ClusterFile file) {
        return caller.receiver() == file.id()
                || (directory.isFounder()
                        && (ClusterIds.isRestored(caller.clusterId())
                                || settings.seedAddresses().contains(caller.address())));
    }

    /** Returns whether this member founded its cluster at its current address. */
    private boolean isFounderHere(ClusterFile file) {
        return directory.isFounder()
                && file.firstMembers().stream()
                        .map(Member::address)
                        .anyMatch(first -> first.equals(settings.raftAddress) || first.equals(file.address()));
    }

    /** Older versions send no cluster name, so an empty name counts as a match. */
    private boolean mayBeFirstCluster(Handshake caller, ClusterFile file) {
        return caller.clusterId() != settings.ignoreCluster
                && (caller.clusterName().isEmpty() || caller.clusterName().equals(file.clusterName()))
                && Kinds.match(caller.clusterKind(), settings.kind)
                && !ClusterIds.isFoundedAfter(caller.clusterId(), file.clusterId(), clock.timeMillis());
    }

    private void stop(String text, String other) {
        String reason = text + advice(settings, other);
        try {
            directory.setStoppedBy(other);
        } catch (StorageException e) {
            reason += ". The directory could not record this, so a restart is not refused: " + e.getMessage();
        }
        stop.accept(new StopReason(
                StopReason.Kind.FAILED, reason, new StartException(StartException.Kind.IDENTITY, reason)));
    }
}
