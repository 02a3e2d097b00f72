package dev.coracle.internal.identity;

import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.World;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.directory.StartHistory;
import dev.coracle.internal.local.Contacts;
import dev.coracle.internal.local.Lifecycle;
import dev.coracle.internal.settings.Timing;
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
 * Detects copied data directories. Two members that run on copies of one directory, or one that resumes from an older
 * copy, would contradict the original's votes and acknowledgements.
 *
 * <p>This member remembers the last admitted start of each peer. If a caller's history lacks that start, its directory
 * is an older copy, or the original has since started elsewhere. If the history has it, the directory is still a copy
 * as long as the original replies. A remembered start that is older than the whole history proves nothing. None of this
 * is persisted, so that a whole cluster can be restored from copies taken at one moment.
 *
 * <p>Two cases go undetected: an older copy while all members that remember it are down, and a copy taken since the
 * last start. In the second case, the leader finds the log shorter than was acknowledged.
 */
public final class CopyCheck {
    /** How many election timeouts a duplicate may appear to run. Connections of dead processes close sooner. */
    private static final int GRACE_ELECTION_TIMEOUTS = 30;

    private static final int MAX_KNOWN = 1_000;

    /**
     * A process of a peer, identified by its start. An older version, a member in memory, or one that could not record
     * its start has the start 0, and is identified by its address.
     */
    private record Run(long start, String address) {
        boolean is(@Nullable Run other) {
            return other != null && start == other.start && (start != 0 || address.equals(other.address));
        }
    }

    /**
     * The admitted processes of a peer.
     *
     * @param recorded the last one that had a start, if any had
     */
    private record Known(Run current, @Nullable Run previous, Run recorded) {}

    private final Contacts contacts;
    private final DataDirectory directory;
    private final Lifecycle lifecycle;
    private final World.Worker worker;
    private final Timing timing;

    /** By member id. Bounded by evicting the oldest entry, since any caller may claim any id. Guarded by this. */
    private final Map<Long, Known> known = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Known> eldest) {
            return size() > MAX_KNOWN;
        }
    };

    /** The members that report another process running on a copy of this directory. Guarded by this. */
    private final Set<Long> objecting = new HashSet<>();

    public CopyCheck(
            Contacts contacts, DataDirectory directory, Lifecycle lifecycle, World.Worker worker, Timing timing) {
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
        // If the previously admitted process is still running, it is the original and its successor a clone.
        if (peer == null || run.is(peer.previous)) {
            known.put(caller.node(), new Known(run, null, run));
        } else if (!run.is(peer.current)) {
            Run last = peer.recorded;
            if (run.start != 0 && last.start != 0 && !StartHistory.mayInclude(starts, last.start)) {
                return Verdict.refused(
                        RefusalCode.COPY,
                        Ids.nameOf(caller.node()) + " has started at " + last.address
                                + " since the caller's data directory was copied");
            }
            if (contacts.isReachableElsewhere(caller.node(), caller.address())) {
                return Verdict.refused(
                        RefusalCode.RUNS_ELSEWHERE,
                        Ids.nameOf(caller.node()) + " runs already, and answers at "
                                + contacts.addressOf(caller.node()));
            }
            // A process that has lost its address to this one has ended.
            Run previous = peer.current.start == 0 && peer.current.address.equals(run.address) ? null : peer.current;
            known.put(caller.node(), new Known(run, previous, run.start == 0 ? last : run));
        }
        return Verdict.ACCEPTED;
    }

    /** Handles this member's admission by a peer. */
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

    /** Stops this member if the peer still objects and is reachable. */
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
        String reason = Ids.nameOf(peer) + " says: " + text + ". So "
                + directory.path()
                + " is a copy, and may lack votes and entries that the others rely on. Start the member with the"
                + " directory that it last ran with. Only if that is lost: keep this copy until the cluster is"
                + " healthy, remove the member, and let it join as a new one with another, empty directory";
        lifecycle.stop(new StopReason(
                StopReason.Kind.FAILED, reason, new StartException(StartException.Kind.IDENTITY, reason)));
    }
}
