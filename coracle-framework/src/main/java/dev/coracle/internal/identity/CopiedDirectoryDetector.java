package dev.coracle.internal.identity;

import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.World;
import dev.coracle.internal.base.MemberIds;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.directory.StartHistory;
import dev.coracle.internal.local.MemberAddressTracker;
import dev.coracle.internal.local.MemberLifecycle;
import dev.coracle.internal.settings.MemberTiming;
import dev.coracle.transport.grpc.Handshake;
import dev.coracle.transport.grpc.RefusalCode;
import dev.coracle.transport.grpc.Verdict;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Detects members that run on a copy of a data directory. Two members on copies of one directory, or a member that
 * resumes from an older copy, would contradict the original's votes and acknowledgments.
 *
 * <p>Each directory keeps a history of its starts, and this member remembers the last admitted start of each peer. If a
 * caller's history lacks that start, the caller's directory is an older copy, or the original has since started
 * elsewhere. If the history has that start, the caller is still a copy if the original responds too. A remembered start
 * that is older than the whole history proves nothing. The remembered starts are not persisted, so that a whole cluster
 * can be restored from copies taken at the same time.
 *
 * <p>Two cases are not detected here: an older copy that starts while all members that remember it are down, and a copy
 * taken since the last start. In the second case, the leader notices that the log is shorter than was acknowledged.
 */
public final class CopiedDirectoryDetector {
    /**
     * The number of election timeouts for which a peer may report a duplicate of this member before this member stops.
     * The connections of a dead process close sooner than that.
     */
    private static final int GRACE_ELECTION_TIMEOUTS = 30;

    private static final int MAX_KNOWN = 1_000;

    /**
     * One run of a peer's process, identified by its start ID. The ID is 0 for older versions, in-memory members, and
     * members that could not record their start. Such runs are identified by their address.
     */
    private record Run(long start, String address) {
        boolean is(@Nullable Run other) {
            return other != null && start == other.start && (start != 0 || address.equals(other.address));
        }
    }

    /**
     * The runs of one peer that this member has admitted.
     *
     * @param recorded the last run that had a start ID, if there was one
     */
    private record Known(Run current, @Nullable Run previous, Run recorded) {}

    private final MemberAddressTracker contacts;
    private final DataDirectory directory;
    private final MemberLifecycle lifecycle;
    private final World.Worker worker;
    private final MemberTiming timing;

    /**
     * The admitted runs of each peer, by member ID. The oldest entry is evicted to bound the map, since any caller may
     * claim any ID. Guarded by {@code this}.
     */
    private final Map<Long, Known> known = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Known> eldest) {
            return size() > MAX_KNOWN;
        }
    };

    /**
     * The members that report another process running on a copy of this member's directory. Guarded by {@code this}.
     */
    private final Set<Long> objecting = new HashSet<>();

    public CopiedDirectoryDetector(
            MemberAddressTracker contacts,
            DataDirectory directory,
            MemberLifecycle lifecycle,
            World.Worker worker,
            MemberTiming timing) {
        this.contacts = contacts;
        this.directory = directory;
        this.lifecycle = lifecycle;
        this.worker = worker;
        this.timing = timing;
    }

    /** Refuses a peer whose directory appears to be a copy. */
    synchronized Verdict admit(Handshake caller) {
        List<Long> starts = caller.starts();
        Run run = new Run(starts.isEmpty() ? 0 : starts.get(starts.size() - 1), caller.address());
        Known peer = known.get(caller.node());
        // Admit the previous run again if it reconnects: it is still running, so it is the original and its successor
        // is the copy.
        if (peer == null || run.is(peer.previous)) {
            known.put(caller.node(), new Known(run, null, run));
        } else if (!run.is(peer.current)) {
            Run last = peer.recorded;
            if (run.start != 0 && last.start != 0 && !StartHistory.mayInclude(starts, last.start)) {
                return Verdict.refused(
                        RefusalCode.COPY,
                        MemberIds.nameOf(caller.node()) + " has started at " + last.address
                                + " since the caller's data directory was copied");
            }
            if (contacts.isReachableElsewhere(caller.node(), caller.address())) {
                return Verdict.refused(
                        RefusalCode.RUNS_ELSEWHERE,
                        MemberIds.nameOf(caller.node()) + " runs already, and answers at "
                                + contacts.addressOf(caller.node()));
            }
            // Forget a run without a start ID whose address the caller has taken over, because that process must have
            // ended.
            Run previous = peer.current.start == 0 && peer.current.address.equals(run.address) ? null : peer.current;
            known.put(caller.node(), new Known(run, previous, run.start == 0 ? last : run));
        }
        return Verdict.ACCEPTED;
    }

    /** Called when a peer has admitted this member, which withdraws any objection by that peer. */
    public void connected(long peer) {
        synchronized (this) {
            objecting.remove(peer);
        }
        worker.execute(directory::startAdmitted);
    }

    /** Handles a refusal by a peer that considers this directory a copy. */
    public void refused(long peer, RefusalCode code, String text) {
        if (code == RefusalCode.COPY) {
            stop(peer, text);
            return;
        }
        synchronized (this) {
            objecting.add(peer);
        }
        scheduleRecheck(peer, text);
    }

    private void scheduleRecheck(long peer, String text) {
        worker.schedule(() -> recheck(peer, text), GRACE_ELECTION_TIMEOUTS * timing.electionNanos());
    }

    private synchronized boolean isObjecting(long peer) {
        return objecting.contains(peer);
    }

    /** Stops this member if the peer is reachable and still reports a duplicate. */
    private void recheck(long peer, String text) {
        String address = contacts.addressOf(peer);
        if (address == null || !isObjecting(peer)) {
            return;
        }
        var unused = contacts.memberAt(address).thenAccept(responder -> {
            // The peer may have admitted this member during the call.
            if (isObjecting(peer) && responder == peer) {
                stop(peer, text);
            } else if (isObjecting(peer)) {
                scheduleRecheck(peer, text);
            }
        });
    }

    private void stop(long peer, String text) {
        String reason = MemberIds.nameOf(peer) + " says: " + text + ". So "
                + directory.path()
                + " is a copy, and may lack votes and entries that the others rely on. Start the member with the"
                + " directory that it last ran with. Only if that is lost: keep this copy until the cluster is"
                + " healthy, remove the member, and let it join as a new one with another, empty directory";
        lifecycle.stop(new StopReason(
                StopReason.Kind.FAILED, reason, new StartException(StartException.Kind.IDENTITY, reason)));
    }
}
