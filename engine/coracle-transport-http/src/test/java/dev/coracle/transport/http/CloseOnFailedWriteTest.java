package dev.coracle.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.HttpResponseEncoder;
import org.junit.jupiter.api.Test;

/** Nothing follows a write that failed. */
class CloseOnFailedWriteTest {
    @Test
    void aFailedWriteClosesTheConnection() {
        EmbeddedChannel channel = new EmbeddedChannel(new HttpResponseEncoder());
        CloseOnFailedWrite.guard(channel);
        // The encoder refuses a body without a head.
        assertThat(channel.write(new DefaultHttpContent(Unpooled.EMPTY_BUFFER)).cause())
                .isNotNull();
        assertThat(channel.isOpen()).isFalse();
    }
}
