package dev.coracle.transport.tcp;

import dev.coracle.codec.Dialect;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.transport.HostPort;
import dev.coracle.raft.RandomSource;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.port.ReplyMemoryLimiter;
import dev.coracle.transport.tcp.internal.spi.Admission;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.spi.TransportListener;
import java.time.Duration;

/** Lets a test change settings in a single expression. */
public final class TcpSettingsBuilder {
    private final TcpSettings settings = new TcpSettings();

    public TcpSettingsBuilder id(long value) {
        settings.id = value;
        return this;
    }

    public TcpSettingsBuilder host(boolean value) {
        settings.host = value;
        return this;
    }

    public TcpSettingsBuilder clusterId(long value) {
        settings.clusterId = value;
        return this;
    }

    public TcpSettingsBuilder incarnation(long value) {
        settings.incarnation = value;
        return this;
    }

    public TcpSettingsBuilder listenAddress(String value) {
        settings.listenAddress = HostPort.parse(value, "listenAddress");
        return this;
    }

    public TcpSettingsBuilder dialect(Dialect value) {
        settings.dialect = value;
        return this;
    }

    public TcpSettingsBuilder snapshots(SnapshotStore value) {
        settings.snapshots = value;
        return this;
    }

    public TcpSettingsBuilder random(RandomSource value) {
        settings.random = value;
        return this;
    }

    public TcpSettingsBuilder tls(TlsCredentials server, TlsCredentials channel) {
        settings.serverCredentials = server;
        settings.channelCredentials = channel;
        return this;
    }

    public TcpSettingsBuilder admission(Admission value) {
        settings.admission = value;
        return this;
    }

    public TcpSettingsBuilder listener(TransportListener value) {
        settings.listener = value;
        return this;
    }

    public TcpSettingsBuilder callHandler(CallHandler value) {
        settings.callHandler = value;
        return this;
    }

    public TcpSettingsBuilder maxFrameBytes(int value) {
        settings.maxFrameBytes = value;
        return this;
    }

    public TcpSettingsBuilder maxFrameMessages(int value) {
        settings.maxFrameMessages = value;
        return this;
    }

    public TcpSettingsBuilder maxQueueBytes(long value) {
        settings.maxQueueBytes = value;
        return this;
    }

    public TcpSettingsBuilder chunkBytes(int value) {
        settings.chunkBytes = value;
        return this;
    }

    public TcpSettingsBuilder maxIncomingSnapshots(int value) {
        settings.maxIncomingSnapshots = value;
        return this;
    }

    public TcpSettingsBuilder maxOutgoingSnapshots(int value) {
        settings.maxOutgoingSnapshots = value;
        return this;
    }

    public TcpSettingsBuilder snapshotBytesPerSecond(long value) {
        settings.snapshotBytesPerSecond = value;
        return this;
    }

    public TcpSettingsBuilder maxCalls(int value) {
        settings.maxCalls = value;
        return this;
    }

    public TcpSettingsBuilder maxIncomingConnections(int value) {
        settings.maxIncomingConnections = value;
        return this;
    }

    public TcpSettingsBuilder maxAnswerBytes(long value) {
        settings.replyBudget = new ReplyMemoryLimiter(value);
        return this;
    }

    public TcpSettingsBuilder handshakeTimeout(Duration value) {
        settings.handshakeTimeout = value;
        return this;
    }

    public TcpSettingsBuilder silenceTimeout(Duration value) {
        settings.silenceTimeout = value;
        return this;
    }

    public TcpSettingsBuilder snapshotStallTimeout(Duration value) {
        settings.snapshotStallTimeout = value;
        return this;
    }

    public TcpSettingsBuilder snapshotResumeTimeout(Duration value) {
        settings.snapshotResumeTimeout = value;
        return this;
    }

    public TcpSettings build() {
        return (TcpSettings) settings.copy();
    }
}
