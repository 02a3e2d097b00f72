package dev.coracle.transport.grpc.internal.raftify;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.codec.Dialect;
import dev.coracle.contracts.TransportContract;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.Transport;
import dev.coracle.transport.grpc.internal.unary.TestNodes;
import dev.coracle.transport.tcp.internal.endpoint.TcpTransport;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the transport contract between nodes that use raftify's protocol. */
@Tag("slow")
@Tag("jdk")
class RaftRsTransportTest extends TransportContract {
    @Override
    protected Transport open(long id, String address, SnapshotStore snapshots) throws IOException {
        TcpSettings settings = TestNodes.patient(id, address, snapshots);
        settings.dialect = Dialect.RAFT_RS;
        return TcpTransport.bind(settings);
    }

    @Override
    protected String addressOf(Transport transport) {
        return ((TcpTransport) transport).boundAddress();
    }

    @Test
    void notesAreDroppedSinceRaftifysMessagesHaveNoPlaceForThem() throws Exception {
        Node a = new Node(1);
        Node b = new Node(2);
        a.meets(b);
        a.greet(b);
        a.transport.sendNote(0, 2, new byte[] {1});
        a.send(heartbeat(1, 2, 7));
        assertThat(b.inbound.next().commit()).isEqualTo(7);
        assertThat(b.inbound.notes).isEmpty();
    }
}
