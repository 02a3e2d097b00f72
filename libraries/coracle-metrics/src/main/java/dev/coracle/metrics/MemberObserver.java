package dev.coracle.metrics;

import dev.coracle.Member;
import dev.coracle.RaftHost;
import dev.coracle.RaftListener;
import dev.coracle.node.StorageObserver;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Receives a member's timings and leader changes, and passes them to {@link RaftMetrics}, the {@link StatusPage} and
 * the JDK's Flight Recorder.
 *
 * <p>Each election is recorded as the Flight Recorder event {@code dev.coracle.Election}. A log sync or a batch of
 * commands that takes 100 ms or longer is recorded as {@code dev.coracle.SlowSync} or {@code dev.coracle.SlowApply}.
 *
 * <p>Use one observer for each member or host, and register it as both storage observer and listener:
 *
 * <pre>{@code
 * MemberObserver observer = new MemberObserver();
 * Raft<String, Long, Journal> raft = Raft.builder(new Journal(), Codec.utf8(), Codec.int64())
 *         .storageObserver(observer)
 *         .listener(observer)
 *         ...
 * }</pre>
 */
public final class MemberObserver implements StorageObserver, RaftListener {
    /**
     * The threshold above which syncing the log or applying commands is reported as slow. It is roughly the delay that
     * clients notice.
     */
    static final long SLOW_NANOS = 100_000_000;

    private static final String LEADS = " leads";
    private static final String NO_LEADER = "no leader is known";

    /** The Flight Recorder events, or null if the runtime lacks the {@code jdk.jfr} module. */
    private final @Nullable JfrEventEmitter recorder =
            ModuleLayer.boot().findModule("jdk.jfr").isPresent() ? new JfrEventEmitter() : null;

    /** The recent load and events, which {@link StatusPage} shows. */
    final LoadAndEventHistory history = new LoadAndEventHistory();

    final MemberEventRecorder memberEvents = new MemberEventRecorder(history);

    private final List<RaftOperationMeters> workMeters = new CopyOnWriteArrayList<>();
    private final List<PeerMeters> peerMeters = new CopyOnWriteArrayList<>();

    private final Map<Long, AtomicLong> sentSnapshots = new ConcurrentHashMap<>();
    private final Map<Long, AtomicLong> unsentSnapshots = new ConcurrentHashMap<>();
    private final Map<Long, AtomicLong> receivedSnapshots = new ConcurrentHashMap<>();

    /**
     * Whether this observer monitors a host rather than a standalone member. If so, it receives the measurements of all
     * the host's replicas, and the low 32 bits of a peer's ID are the ID of that peer's host.
     */
    private volatile boolean onHost;

    /** The cached assignment of replicas to hosts, as fetched from {@link #host}. Guarded by {@code this}. */
    private @Nullable ReplicaPlacementCache placement;

    private @Nullable RaftHost host;

    /** Creates an observer, to be passed to the builder of one member or host. */
    public MemberObserver() {}

    void observeHost() {
        onHost = true;
        // Remove the leader changes from the status page's history. On a host, they concern only the internal Raft
        // group that all hosts form, not the application's groups.
        history.forget(event -> event.text().endsWith(LEADS) || event.text().equals(NO_LEADER));
    }

    /**
     * Returns the cache that holds the assignment of replicas to hosts, as the given host reports it. The status page
     * and the meters share one cache, so that each replica move is recorded as an event only once.
     */
    synchronized ReplicaPlacementCache placementOf(RaftHost observed) {
        if (placement == null || !observed.equals(host)) {
            host = observed;
            placement = new ReplicaPlacementCache(observed::placement, history, System::nanoTime);
        }
        return placement;
    }

    private long memberOf(long peer) {
        return onHost ? peer & 0xFFFF_FFFFL : peer;
    }

    /** Starts passing the member's measurements to the given meters. */
    synchronized void add(RaftOperationMeters work, PeerMeters peers, MonitoredMemberOrHost member) {
        workMeters.add(work);
        peerMeters.add(peers);
        peers.show(member.members().get());
        memberEvents.beginAfterReplay(member);
    }

    /** Stops updating the given peer meters, and removes them from their registry. */
    synchronized void remove(PeerMeters peers) {
        peerMeters.remove(peers);
        peers.show(List.of());
    }

    /** Returns the number of snapshots that were sent successfully to a member. */
    long sentSnapshots(long to) {
        return count(sentSnapshots, to);
    }

    /** Returns the number of failed snapshot transfers to a member. */
    long unsentSnapshots(long to) {
        return count(unsentSnapshots, to);
    }

    /** Returns the number of snapshots received from a member. */
    long receivedSnapshots(long from) {
        return count(receivedSnapshots, from);
    }

    private static long count(Map<Long, AtomicLong> counts, long member) {
        AtomicLong count = counts.get(member);
        return count == null ? 0 : count.get();
    }

    private static void increment(Map<Long, AtomicLong> counts, long member) {
        counts.computeIfAbsent(member, id -> new AtomicLong()).incrementAndGet();
    }

    @Override
    public void onSync(long nanos, long bytes, long records) {
        for (RaftOperationMeters each : workMeters) {
            each.synced(nanos, bytes);
        }
        if (nanos >= SLOW_NANOS) {
            history.happened(StatusSeverity.WARNING, "a sync of the log took " + nanos / 1_000_000 + " ms");
        }
        if (nanos >= SLOW_NANOS && recorder != null) {
            recorder.slowSync(nanos, bytes);
        }
    }

    @Override
    public void onCommitted(long nanos) {
        history.committed(nanos);
        for (RaftOperationMeters each : workMeters) {
            each.committed(nanos);
        }
    }

    @Override
    public void onApplied(long nanos, int entries) {
        history.applied(entries);
        for (RaftOperationMeters each : workMeters) {
            each.applied(nanos);
        }
        if (nanos >= SLOW_NANOS && recorder != null && !onHost) {
            recorder.slowApply("", nanos, entries);
        }
    }

    @Override
    public void onGroupApplied(String group, long nanos, int entries) {
        if (nanos >= SLOW_NANOS) {
            observeHost();
            history.happened(StatusSeverity.WARNING, group + " took " + nanos / 1_000_000 + " ms to apply commands");
            if (recorder != null) {
                recorder.slowApply(group, nanos, entries);
            }
        }
    }

    @Override
    public void onReplicated(long to, long nanos) {
        for (PeerMeters each : peerMeters) {
            each.replicated(memberOf(to), nanos);
        }
    }

    @Override
    public void onSendFailed(long to) {
        peerMeters.forEach(peers -> peers.sendFailed(memberOf(to)));
    }

    @Override
    public void onSnapshotWritten(long nanos, long bytes, boolean failed) {
        for (RaftOperationMeters each : workMeters) {
            each.snapshotWritten(nanos, failed);
        }
    }

    @Override
    public void onSnapshotSent(long peer, boolean failed) {
        long to = memberOf(peer);
        increment(failed ? unsentSnapshots : sentSnapshots, to);
        history.happened(
                failed ? StatusSeverity.WARNING : StatusSeverity.INFO,
                "a snapshot " + (failed ? "did not reach" : "was sent to") + " member " + Long.toUnsignedString(to));
    }

    @Override
    public void onSnapshotReceived(long peer) {
        long from = memberOf(peer);
        increment(receivedSnapshots, from);
        history.happened("a snapshot was received from member " + Long.toUnsignedString(from));
    }

    @Override
    public void onPeerSilent(long peer, boolean silent) {
        // On a host, do not record an event for an unresponsive peer. There, a peer is a single group's replica, and
        // the process that runs it may be healthy.
        if (!onHost) {
            memberEvents.observed(peer, silent);
        }
    }

    @Override
    public void onHostSilent(long host, boolean silent) {
        memberEvents.observed(host, silent);
    }

    @Override
    public void onPeerConnection(long peer, boolean connected) {
        memberEvents.connectionChanged(peer, connected);
    }

    @Override
    public void onLeaderChanged(Optional<Member> leader) {
        if (!onHost) {
            history.happened(leader.map(member -> LoadAndEventHistory.name(member) + LEADS)
                    .orElse(NO_LEADER));
        }
        if (recorder != null) {
            recorder.leaderChanged(leader);
        }
    }

    @Override
    public synchronized void onMembersChanged(List<Member> members) {
        memberEvents.membersChanged(members);
        peerMeters.forEach(peers -> peers.show(members));
    }
}
