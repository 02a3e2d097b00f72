package dev.coracle.transport.http;

import static dev.coracle.node.transport.TransportSettingsValidator.present;
import static dev.coracle.node.transport.TransportSettingsValidator.require;

import dev.coracle.node.transport.TransportSettings;
import io.netty.handler.ssl.SslContext;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The values of an {@code HttpTransportConfig}, whose builder documents them. Not modified once built. */
final class HttpSettings extends TransportSettings {
    /** An upper bound, in bytes, for the size of a Raft message with one log entry, excluding the entry itself. */
    static final int OVERHEAD_BYTES = 1024;

    List<String> advertisedUrls = List.of();

    @SuppressWarnings("NullAway.Init") // Never null once built, because build() rejects null.
    InstantSource clock;

    @Nullable
    SslContext serverTls;

    @Nullable
    SslContext clientTls;

    Admission admission = Admission.OPEN;
    TransportListener listener = TransportListener.NONE;
    boolean snapshotsInMessages = true;
    boolean tellRemoved;
    int maxPosts = 64;
    int maxConnections = 1_024;
    Duration silenceTimeout = Duration.ofSeconds(5);
    Duration redialInterval = Duration.ofMillis(100);

    @Override
    public void check() {
        require(
                (serverTls == null) == (clientTls == null),
                "serverTls and clientTls",
                "",
                "must be given both or not at all: all members of a cluster speak TLS, or none does");
        super.check();
        present(clock, "clock");
        for (String url : advertisedUrls) {
            PeerAddress.parse(url, serverTls != null, "advertisedUrls");
            require(url.contains("://"), "advertisedUrls", url, "must be a URL");
        }
    }

    /** Returns true if outgoing connections use TLS. */
    boolean tls() {
        return clientTls != null;
    }
}
