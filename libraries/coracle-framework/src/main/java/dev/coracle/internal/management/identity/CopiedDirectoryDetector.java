package dev.coracle.internal.management.identity;

import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.local.MemberAddressTracker;
import dev.coracle.internal.requests.local.MemberLifecycle;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.directory.NodeStartHistory;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import dev.coracle.transport.tcp.internal.spi.RefusalCode;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Detects members that run on a copy of a data directory. Such a member is dangerous because it can contradict the
 * votes and acknowledgments of the original.
 *
 * <p>Each start of a member gets a new ID, which is added to a history in the member's data directory. Peers send this
 * history when they connect, and this class remembers the latest start ID of each peer. If a connecting peer's history
 * lacks the remembered ID, the peer runs on an outdated copy, unless the ID is so old that it was evicted from the
 * history. If the history has the ID but the earlier process is still running, the newer process is a copy too. The
 * remembered IDs are not persisted, so that a whole cluster can be restored from copies that were taken at the same
 * time.
 *
 * <p>This class does not detect an outdated copy that starts while all members that remember the original are down. It
 * also does not detect a copy that was taken after the member's latest start. In that case, the leader notices that the
 * member's log lacks entries that the member had acknowledged.
 */
public final class CopiedDirectoryDetector {
    /**
     * The grace period, in election timeouts, after a peer reports that another process is running with this member's
     * data. If the peer still objects afterward, this member stops. The delay avoids a false alarm after a restart,
     * when the peer has not yet noticed that the previous process is dead.
     */
    private static final int GRACE_ELECTION_TIMEOUTS = 30;

    private static final int MAX_KNOWN = 1_000;

    /**
     * One run of a peer's process, from its start to its exit. A run is identified by its start ID, or by its address
     * if the start ID is 0. The start ID is 0 for older versions, in-memory members, and members that could not record
     * their start.
     */
    private record Run(long start, String address) {
        boolean is(@Nullable Run other) {
            return other != null && start == other.start && (start != 0 || address.equals(other.address));
        }
    }

    /**
     * The last two processes of one peer that this member has allowed to connect.
     *
     * @param recorded the peer's most recent process whose handshake included a startup ID, if any
     */
    private record Known(Run current, @Nullable Run previous, Run recorded) {}

    private final MemberAddressTracker contacts;
    private final DataDirectory directory;
    private final MemberLifecycle lifecycle;
    private final World.Worker worker;
    private final MemberTiming timing;

    /**
     * The runs (process lifetimes) of each peer that this member has allowed to connect, by member ID. The map's size
     * is limited by evicting the oldest entry, because callers can present arbitrary member IDs. Guarded by
     * {@code this}.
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

    /**
     * Decides whether to accept a peer's connection. The connection is refused if the peer appears to run on a copy of
     * a data directory.
     */
    synchronized Verdict admit(Handshake caller) {
        List<Long> starts = caller.starts();
        Run run = new Run(starts.isEmpty() ? 0 : starts.get(starts.size() - 1), caller.address());
        Known peer = known.get(caller.node());
        // Accept an unknown peer. Also accept a peer's previous process if it connects again. If that process is still
        // running, it owns the original data directory, and the newer process must have been started on a copy.
        if (peer == null || run.is(peer.previous)) {
            known.put(caller.node(), new Known(run, null, run));
        } else if (!run.is(peer.current)) {
            Run last = peer.recorded;
            if (run.start != 0 && last.start != 0 && !NodeStartHistory.mayInclude(starts, last.start)) {
                return Verdict.refused(
                        RefusalCode.COPY,
                        MemberIds.nameOf(caller.node()) + " has started at " + last.address
                                + " since the caller's data directory was copied");
            }
            if (contacts.isReachableElsewhere(caller.node(), caller.address())) {
                return Verdict.refused(
                        RefusalCode.RUNS_ELSEWHERE,
                        MemberIds.nameOf(caller.node()) + " is already running, and answers at "
                                + contacts.addressOf(caller.node()));
            }
            // Remember the peer's earlier process, in case it connects again. Forget it, however, if it sent no startup
            // ID and had the caller's address. It must then have exited, because the caller now listens at that
            // address.
            Run previous = peer.current.start == 0 && peer.current.address.equals(run.address) ? null : peer.current;
            known.put(caller.node(), new Known(run, previous, run.start == 0 ? last : run));
        }
        return Verdict.ACCEPTED;
    }

    /**
     * Called when a peer has accepted this member's connection. Clears any earlier report by that peer that this member
     * has a duplicate.
     */
    public void connected(long peer) {
        synchronized (this) {
            objecting.remove(peer);
        }
        worker.execute(directory::startAdmitted);
    }

    /**
     * Called when a peer has refused this member's connection because this member seems to run on a copied data
     * directory. If {@code code} is {@code COPY}, the directory is outdated, and this member stops immediately.
     * Otherwise, it stops only if the peer still refuses it after a grace period.
     */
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

    /**
     * Stops this member if the given peer is reachable and is still refusing it. The peer's reason is that another
     * process is already running with this member's ID and data.
     */
    private void recheck(long peer, String text) {
        String address = contacts.addressOf(peer);
        if (address == null || !isObjecting(peer)) {
            return;
        }
        var unused = contacts.memberAt(address).thenAccept(responder -> {
            // Check again that the peer still refuses this member. It may have accepted a connection while the memberAt
            // call was in flight.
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
