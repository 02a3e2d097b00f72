package dev.coracle.internal.assembly.member;

import dev.coracle.internal.state.machine.SkippedLogEntryTracker;
import dev.coracle.node.Transport;
import dev.coracle.raft.Message;

/**
 * A transport wrapper for log entries that an operator has told the cluster to skip. When such an entry is sent to a
 * new member, the wrapper adds a flag so that the new member skips it too. See {@link SkippedLogEntryTracker#flaggedFor}.
 */
record SkippedEntryMarkingTransport(Transport next, SkippedLogEntryTracker skips) implements Transport {
    @Override
    public void send(long group, Message message) {
        next.send(group, message instanceof Message.Append append ? flagged(append) : message);
    }

    private Message flagged(Message.Append append) {
        return new Message.Append(
                append.from(),
                append.to(),
                append.term(),
                append.logTerm(),
                append.index(),
                skips.flaggedFor(append.to(), append.entries()),
                append.commit());
    }

    @Override
    public void start(Transport.Inbound inbound) {
        next.start(inbound);
    }

    @Override
    public void sendNote(long group, long peer, byte[] note) {
        next.sendNote(group, peer, note);
    }

    @Override
    public void cancelSnapshots(long group) {
        next.cancelSnapshots(group);
    }

    @Override
    public void flush() {
        next.flush();
    }

    @Override
    public boolean takesNewerChanges() {
        return next.takesNewerChanges();
    }

    @Override
    public void setPeer(long id, String address) {
        next.setPeer(id, address);
    }

    @Override
    public void removePeer(long id) {
        next.removePeer(id);
    }

    @Override
    public void close() {
        next.close();
    }
}
