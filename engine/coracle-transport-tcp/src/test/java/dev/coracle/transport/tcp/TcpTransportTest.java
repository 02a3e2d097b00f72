package dev.coracle.transport.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.contracts.RecordingInbound;
import dev.coracle.contracts.TransportContract;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.Transport;
import dev.coracle.transport.tcp.internal.endpoint.TcpTransport;
import dev.coracle.transport.tcp.internal.support.TransportLogging;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.Test;

public class TcpTransportTest extends TransportContract {
    public static final long CLUSTER = 77;

    public static TcpSettingsBuilder config(long id, String address, SnapshotStore snapshots) {
        return new TcpSettingsBuilder()
                .id(id)
                .clusterId(CLUSTER)
                .incarnation(1000 + id)
                .listenAddress(address)
                .snapshots(snapshots)
                .random(bound -> bound / 2);
    }

    /** Waits longer than the contract does, so that no timeout stands in for what a test demands. */
    public static TcpSettingsBuilder patient(long id, String address, SnapshotStore snapshots) {
        return config(id, address, snapshots)
                .silenceTimeout(Duration.ofMinutes(2))
                .snapshotStallTimeout(Duration.ofMinutes(2));
    }

    @Override
    protected Transport open(long id, String address, SnapshotStore snapshots) throws IOException {
        return TcpTransport.bind(patient(id, address, snapshots).build());
    }

    @Override
    protected String addressOf(Transport transport) {
        return ((TcpTransport) transport).boundAddress();
    }

    @Test
    void theLoggerHasTheNameThatUsersConfigure() {
        assertThat(TransportLogging.LOGGER_NAME).isEqualTo("dev.coracle.transport.tcp.TcpTransport");
    }

    @Test
    void notesTravelWithMessagesAndWithoutThem() throws Exception {
        Node a = new Node(1);
        Node b = new Node(2);
        a.meets(b);
        a.greet(b);
        a.transport.sendNote(0, 2, bytes("alone"));
        a.transport.flush();
        assertThat(RecordingInbound.next(b.inbound.notes)).isEqualTo(new RecordingInbound.Note(0, 1, "alone"));
        a.transport.send(0, heartbeat(1, 2, 7));
        a.transport.sendNote(0, 2, bytes("beside a heartbeat"));
        a.transport.send(0, heartbeat(1, 2, 8));
        a.transport.flush();
        assertThat(b.inbound.next().commit()).isEqualTo(7);
        assertThat(b.inbound.next().commit()).isEqualTo(8);
        assertThat(RecordingInbound.next(b.inbound.notes).text()).isEqualTo("beside a heartbeat");
        // Nobody is there, and nobody is told.
        a.transport.sendNote(0, 9, bytes("lost"));
        a.transport.flush();
        a.greet(b);
        assertThat(a.inbound.unreachable).isEmpty();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
