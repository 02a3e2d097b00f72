package dev.coracle.internal.raftify;

import dev.coracle.Caller;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.local.Contacts;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.ForeignLeaders;
import dev.coracle.internal.request.RequestTimer;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.state.Replica;
import dev.coracle.transport.grpc.CallException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Remembers which members run raftify, and forwards tasks to them when they lead. */
public final class RaftifyForwarder implements ForeignLeaders {
    private final NodeSlot node;
    private final Replica<?, ?> replica;
    private final DataDirectory directory;
    private final Contacts contacts;
    private final RaftifyFormat format;
    private final Caller caller;
    private final RequestTimer timer;
    private final Timing timing;

    /** The addresses found to run raftify since the last leader change. */
    private final Set<String> addresses = ConcurrentHashMap.newKeySet();

    public RaftifyForwarder(
            NodeSlot node,
            Replica<?, ?> replica,
            DataDirectory directory,
            Contacts contacts,
            RaftifyFormat format,
            Caller caller,
            RequestTimer timer,
            Timing timing) {
        this.node = node;
        this.replica = replica;
        this.directory = directory;
        this.contacts = contacts;
        this.format = format;
        this.caller = caller;
        this.timer = timer;
        this.timing = timing;
    }

    @Override
    public boolean forward(Attempt<?> attempt, long leader, String address) {
        if (!addresses.contains(address)) {
            return false;
        }
        new RaftifyLeader(
                        node, replica, directory, contacts, timer, timing, format, leader, caller.raftService(address))
                .perform(attempt.task(), attempt.deadlineNanos(), attempt);
        return true;
    }

    @Override
    public boolean recognize(Throwable error, String address) {
        if (!Calls.is(CallException.Kind.UNKNOWN_METHOD, error)) {
            return false;
        }
        // A concurrent call may have added the address already. This call must be retried too.
        addresses.add(address);
        return true;
    }

    void forgetAll() {
        addresses.clear();
    }
}
