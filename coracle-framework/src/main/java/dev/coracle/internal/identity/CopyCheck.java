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

/**
 * Recognises data directories that were copied. Two members that run on copies of one directory, or one that goes on with an
 * older copy, would break what the original has promised: votes, and entries that it acknowledged.
 *
 * <p>This member remembers the last start of each other one that it let in. A directory that does not know that start is an
 * older copy, or the original has gone on elsewhere. One that does know it is a copy all the same while the original still
 * answers. Nothing of that is written down, so that a whole cluster can be put back from copies of one moment. What this cannot
 * see: an older copy while all who remember are down, and a copy of the time since the last start. A leader finds the
 * latter's log too short for what was acknowledged. A remembered start that is older than the caller's history proves nothing.
 */
public final class CopyCheck {
    /** How long another process may seem to run with a copy of this directory; connections of dead ones end before. */
    private static final int PATIENCE_ELECTIONS = 30;

    private static final int MAX_KNOWN = 1_000;

    /**
     * What is remembered of a member.
     *
     * @param start the start that was let in last
     * @param before the one that was let in before, 0 if none was
     * @param address where the member listened
     */
    private record Known(long start, long before, String address) {}

    private final Contacts contacts;
    private final DataDirectory directory;
    private final Lifecycle lifecycle;
    private final World.Worker worker;
    private final Timing timing;

    /** By the members' ids. Any caller may claim any id, so the one longest known is forgotten. Guarded by this. */
    private final Map<Long, Known> known = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Known> eldest) {
            return size() > MAX_KNOWN;
        }
    };

    /** The members that say that another process runs with a copy of this directory. Guarded by this. */
    private final Set<Long> objecting = new HashSet<>();

    public CopyCheck(
            Contacts contacts, DataDirectory directory, Lifecycle lifecycle, World.Worker worker, Timing timing) {
        this.contacts = contacts;
        this.directory = directory;
        this.lifecycle = lifecycle;
        this.worker = worker;
        this.timing = timing;
    }

    /** Decides whether a member may talk to this one, as far as its directory may be a copy. */
    synchronized Verdict admit(Handshake caller) {
        List<Long> starts = caller.starts();
        if (starts.isEmpty()) {
            // Released versions do not tell their starts, and neither does a member without a directory.
            return Verdict.ACCEPTED;
        }
        long newest = starts.get(starts.size() - 1);
        Known last = known.get(caller.node());
        if (last == null) {
            known.put(caller.node(), new Known(newest, 0, caller.address()));
        } else if (last.before == newest) {
            // Who was let in before and runs still is the original, and the one that came after it a clone.
            known.put(caller.node(), new Known(newest, 0, caller.address()));
        } else if (last.start != newest) {
            if (!StartHistory.mayInclude(starts, last.start)) {
                return Verdict.refused(
                        RefusalCode.COPY,
                        Ids.nameOf(caller.node()) + " has started at " + last.address
                                + " since the caller's data directory was copied");
            }
            if (contacts.answersElsewhere(caller.node(), caller.address())) {
                return Verdict.refused(
                        RefusalCode.RUNS_ELSEWHERE,
                        Ids.nameOf(caller.node()) + " runs already, and answers at "
                                + contacts.addressOf(caller.node()));
            }
            known.put(caller.node(), new Known(newest, last.start, caller.address()));
        }
        return Verdict.ACCEPTED;
    }

    /** Another member has let this one in. */
    public void connected(long peer) {
        synchronized (this) {
            objecting.remove(peer);
        }
        worker.execute(directory::startAdmitted);
    }

    /** Another member does not let this one in, for its directory seems to be a copy. */
    public void refused(long peer, RefusalCode code, String text) {
        if (code == RefusalCode.COPY) {
            stop(peer, text);
            return;
        }
        synchronized (this) {
            objecting.add(peer);
        }
        lookLater(peer, text);
    }

    private void lookLater(long peer, String text) {
        worker.schedule(() -> look(peer, text), PATIENCE_ELECTIONS * timing.electionNanos());
    }

    private synchronized boolean isObjecting(long peer) {
        return objecting.contains(peer);
    }

    /** Stops if a member has objected all the time, and is there to do so. */
    private void look(long peer, String text) {
        String address = contacts.addressOf(peer);
        if (address == null || !isObjecting(peer)) {
            return;
        }
        var unused = contacts.memberAt(address).thenAccept(answering -> {
            // It may have let this member in while it was asked.
            if (isObjecting(peer) && answering == peer) {
                stop(peer, text);
            } else if (isObjecting(peer)) {
                lookLater(peer, text);
            }
        });
    }

    private void stop(long peer, String text) {
        String why = Ids.nameOf(peer) + " says: " + text + ". So "
                + directory.path()
                + " is a copy, and may lack votes and entries that the others count on. Start the member with the directory"
                + " that it ran with last. Only if that is lost: keep this copy until the cluster is well, remove the member,"
                + " and let it join as a new one with another, empty directory";
        lifecycle.stop(
                new StopReason(StopReason.Kind.FAILED, why, new StartException(StartException.Kind.IDENTITY, why)));
    }
}
