package dev.coracle.transport.tcp.internal.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.nio.NioSocketChannel;
import org.junit.jupiter.api.Test;

class EventLoopsTest {
    @Test
    void aLoopThatIsShutDownDuringATaskClosesItsSockets() throws Exception {
        EventLoopGroup group = EventLoops.start("event-loops-test", 1);
        Channel socket = group.register(new NioSocketChannel()).sync().channel();

        group.execute(() -> {
            var unused = EventLoops.shutDown(group, 10_000);
        });

        group.terminationFuture().sync();
        assertThat(socket.isOpen()).isFalse();
    }
}
