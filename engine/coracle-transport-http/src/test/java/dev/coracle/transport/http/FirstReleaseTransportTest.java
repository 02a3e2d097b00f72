package dev.coracle.transport.http;

import dev.coracle.contracts.TransportContract;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.Transport;
import dev.coracle.raft.Message;
import java.io.IOException;
import org.junit.jupiter.api.Tag;

/** The contract accepts a user's transport that has only the methods of the first release. Add none to it. */
@Tag("slow")
@Tag("jdk")
class FirstReleaseTransportTest extends TransportContract {
    @Override
    protected Transport open(long id, String address, SnapshotStore snapshots) throws IOException {
        return new OldTransport(HttpTransportTest.patient(id, address, snapshots));
    }

    @Override
    protected String addressOf(Transport transport) {
        return ((OldTransport) transport).next.boundAddress();
    }

    @Override
    protected boolean isSettled(Transport transport, long peer) {
        return ((OldTransport) transport).next.isStreaming(peer);
    }

    private record OldTransport(HttpTransport next) implements Transport {
        @Override
        public void start(Inbound inbound) {
            next.start(inbound);
        }

        @Override
        public void send(long group, Message message) {
            next.send(group, message);
        }

        @Override
        public void flush() {
            next.flush();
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
}
