package dev.coracle.transport.tcp.internal.streams;

import static dev.coracle.contracts.TransportContract.append;
import static dev.coracle.contracts.TransportContract.heartbeat;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.codec.CodecException;
import dev.coracle.raft.Message;
import dev.coracle.transport.tcp.internal.local.InboundMessageDispatcher;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.wire.Batch;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SingleGroupSendQueueTest {
    private final TcpSettings settings = new TcpSettings();

    /** Queues messages of the given sizes, and returns the number of messages in each frame. */
    private List<Integer> framesOf(int... sizes) throws CodecException {
        SendQueue queue = new SingleGroupSendQueue(settings, new InboundMessageDispatcher(0), 2);
        for (int size : sizes) {
            Message message = append(1, 2, 1, new byte[size]);
            queue.add(
                    null,
                    new SendQueue.Queued(
                            2, message, null, settings.messageCodec().encode(message).length));
        }
        queue.handOver().run();
        Batch.Format format = new Batch.Format(settings.messageCodec(), sizes.length);
        List<Integer> counts = new ArrayList<>();
        while (!queue.isEmpty()) {
            counts.add(format.decode(queue.nextFrame().toByteArray()).messages().size());
        }
        return counts;
    }

    @Test
    void aBacklogLeavesInSmallFrames() throws CodecException {
        int half = SendQueue.FRAME_BYTES / 2;
        assertThat(framesOf(half, half, half, half, 10, 10, 10)).containsExactly(2, 2, 3);
    }

    @Test
    void repeatedHeartbeatsDoNotPileUpOnALinkThatSendsSingleMessages() {
        var queue = new SingleGroupSendQueue(settings, new InboundMessageDispatcher(0), 2);
        Message first = heartbeat(1, 2, 4);
        Message later = heartbeat(1, 2, 5);
        Message append = append(1, 2, 1, new byte[1]);
        Stream.of(first, first, first, append, append, first, later, later)
                .forEach(message -> queue.add(null, new SendQueue.Queued(2, message, null, 10)));
        queue.handOver().run();
        assertThat(Stream.generate(queue::poll).takeWhile(Objects::nonNull).map(SendQueue.Queued::message))
                .containsExactly(first, append, append, first, later);
    }

    @Test
    void aLargeMessageEndsItsFrame() throws CodecException {
        assertThat(framesOf(1 << 20, 1 << 20, 10)).containsExactly(1, 1, 1);
    }
}
