package dev.coracle.transport.tcp.internal.snapshots;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.contracts.TransportContract;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import dev.coracle.transport.tcp.internal.wire.SnapshotHead;
import java.util.List;
import org.junit.jupiter.api.Test;

class IncomingSnapshotTest {
    /** At the limit, an interrupted transfer gives way to another. One that is about to get its first connection must not. */
    @Test
    void aNewTransferDoesNotCountAsInterrupted() {
        var head = new SnapshotHead(
                new Handshake(1, 77, 0, 1, 1001, 2, "", List.of(), "", ""), TransportContract.install(1, 2), 10, 0);

        assertThat(new IncomingSnapshot(null, null, null, head, ended -> {}).isWaiting())
                .isFalse();
    }
}
