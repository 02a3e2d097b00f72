package dev.coracle.transport.http;

import dev.coracle.node.SnapshotStore;
import dev.coracle.node.Transport;
import java.io.IOException;
import org.junit.jupiter.api.Tag;

/** Runs the HTTP transport's tests between nodes that send a snapshot's data after its message. */
@Tag("slow")
@Tag("jdk")
class SeparateSnapshotsTest extends HttpTransportTest {
    @Override
    protected Transport open(long id, String address, SnapshotStore snapshots) throws IOException {
        return HttpTransport.bind(
                config(id, address, snapshots).snapshotsInMessages(false).build());
    }
}
