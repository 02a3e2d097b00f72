package dev.coracle.transport.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import ch.qos.logback.core.read.ListAppender;
import dev.coracle.contracts.MemorySnapshotStore;
import dev.coracle.contracts.RecordingInbound;
import dev.coracle.contracts.TransportContract;
import dev.coracle.node.transport.HostPort;
import dev.coracle.raft.Message;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Keytool;
import dev.coracle.transport.tcp.internal.endpoint.TcpTransport;
import dev.coracle.transport.tcp.internal.frames.FrameConnectionTest;
import dev.coracle.transport.tcp.internal.spi.Admission;
import dev.coracle.transport.tcp.internal.spi.Connection;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import dev.coracle.transport.tcp.internal.spi.RefusalCode;
import dev.coracle.transport.tcp.internal.spi.TransportListener;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import dev.coracle.transport.tcp.internal.support.TransportLogging;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Nodes that prove who they are. Every node has a certificate of its own, and all trust each other's. */
@Tag("slow")
class TlsTest {
    private static final char[] PASSWORD = "only a test".toCharArray();

    @TempDir
    private static Path directory;

    private final List<AutoCloseable> opened = new ArrayList<>();

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable one : opened) {
            one.close();
        }
    }

    private static KeyStore keysOf(long node) throws Exception {
        Path file = directory.resolve("node-" + node + ".p12");
        if (!Files.exists(file)) {
            Keytool.selfSigned(file, new String(PASSWORD), "node", "node-" + node);
        }
        KeyStore keys = KeyStore.getInstance("PKCS12");
        try (InputStream in = Files.newInputStream(file)) {
            keys.load(in, PASSWORD);
        }
        return keys;
    }

    private static KeyManagerFactory identityOf(long node) throws Exception {
        KeyManagerFactory identity = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        identity.init(keysOf(node), PASSWORD);
        return identity;
    }

    private static TrustManagerFactory trusted() throws Exception {
        KeyStore certificates = KeyStore.getInstance("PKCS12");
        certificates.load(null, null);
        for (long node = 1; node <= 2; node++) {
            certificates.setCertificateEntry("node-" + node, keysOf(node).getCertificate("node"));
        }
        TrustManagerFactory trusted = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trusted.init(certificates);
        return trusted;
    }

    private static TlsCredentials channel(long node) throws Exception {
        return new TlsCredentials(
                (X509ExtendedKeyManager) identityOf(node).getKeyManagers()[0],
                (X509ExtendedTrustManager) trusted().getTrustManagers()[0]);
    }

    /** Compares the certificate's name with the id that is claimed. */
    private static final class ByCertificate implements Admission {
        @Override
        public Verdict admit(Handshake handshake, Connection connection) {
            return check(handshake.node(), connection);
        }

        @Override
        public Verdict admitCall(long from, Connection connection) {
            return check(from, connection);
        }

        private static Verdict check(long node, Connection connection) {
            SSLSession session = connection.session();
            if (session == null) {
                return Verdict.refused(RefusalCode.IDENTITY, "no TLS");
            }
            try {
                X509Certificate certificate = (X509Certificate) session.getPeerCertificates()[0];
                String name = certificate.getSubjectX500Principal().getName();
                return name.equals("CN=node-" + node)
                        ? Verdict.ACCEPTED
                        : Verdict.refused(RefusalCode.IDENTITY, name + " is not node " + node);
            } catch (SSLPeerUnverifiedException e) {
                return Verdict.refused(RefusalCode.IDENTITY, "no certificate");
            }
        }
    }

    private static final class FailingTrustManager extends X509ExtendedTrustManager {
        private final Runnable failure;

        FailingTrustManager(Runnable failure) {
            this.failure = failure;
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {
            failure.run();
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) {
            failure.run();
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) {
            failure.run();
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {
            failure.run();
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) {
            failure.run();
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) {
            failure.run();
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }

    private TcpTransport open(long id, TlsCredentials channel, RecordingInbound inbound, TransportListener listener)
            throws Exception {
        TcpSettingsBuilder config = TcpTransportTest.config(id, "127.0.0.1:0", new MemorySnapshotStore());
        TcpTransport transport = TcpTransport.bind((channel == null ? config : config.tls(channel(id), channel))
                .admission(new ByCertificate())
                .maxIncomingConnections(48)
                .listener(listener)
                .callHandler((from, kind, request, responder) -> responder.answer(request))
                .build());
        opened.add(transport);
        transport.start(inbound);
        return transport;
    }

    @Test
    void unfinishedAndFailedHandshakesKeepNoMemberOutAndLogNoStackTrace() throws Exception {
        ListAppender<ILoggingEvent> logged = new ListAppender<>();
        logged.start();
        Logger netty = (Logger) LoggerFactory.getLogger("io.netty.channel.DefaultChannelPipeline");
        netty.setLevel(Level.WARN);
        netty.addAppender(logged);
        opened.add(() -> netty.detachAppender(logged));
        RecordingInbound receiving = new RecordingInbound();
        TcpTransport b = open(2, channel(2), receiving, TransportListener.NONE);
        int port = HostPort.parse(b.boundAddress(), "address").port();
        for (int i = 0; i < 60; i++) {
            Socket socket = new Socket("127.0.0.1", port);
            opened.add(socket);
            // A whole record with the beginning of a ClientHello.
            socket.getOutputStream().write(new byte[] {22, 3, 1, 0, 6, 1, 0, 1, 0, 3, 3});
        }
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, trusted().getTrustManagers(), null);
        try (SSLSocket anonymous = (SSLSocket) tls.getSocketFactory().createSocket("127.0.0.1", port)) {
            SSLParameters parameters = anonymous.getSSLParameters();
            parameters.setApplicationProtocols(new String[] {"coracle"});
            anonymous.setSSLParameters(parameters);
            assertThatThrownBy(() -> anonymous.getInputStream().read()).isInstanceOf(IOException.class);
        }
        TcpTransport a = open(1, channel(1), new RecordingInbound(), TransportListener.NONE);
        a.setPeer(2, b.boundAddress());
        FrameConnectionTest.greet(a, receiving, 1);
        assertThat(logged.list).isEmpty();
    }

    @Test
    void aLinkageErrorIsReportedAndNoCallFollowsIt() throws Exception {
        Error error = new NoSuchMethodError("of another version");
        AtomicInteger handshakes = new AtomicInteger();
        TlsCredentials broken = new TlsCredentials(channel(1).keyManager(), new FailingTrustManager(() -> {
            handshakes.incrementAndGet();
            throw error;
        }));
        BlockingQueue<Throwable> failures = new LinkedBlockingQueue<>();
        TcpTransport b = open(2, channel(2), new RecordingInbound(), TransportListener.NONE);
        TcpTransport a = open(1, broken, new RecordingInbound(), new TransportListener() {
            @Override
            public void failed(Throwable failure) {
                failures.add(failure);
            }
        });
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> a.call(b.boundAddress(), 1, new byte[0], Duration.ofSeconds(60))
                            .get())
                    .cause()
                    .hasMessageContaining("libraries do not work together")
                    .hasCause(error)
                    .isInstanceOfSatisfying(
                            CallException.class, call -> assertThat(call.kind()).isEqualTo(CallException.Kind.REFUSED));
        }
        assertThat(handshakes).hasValue(1);
        assertThat(RecordingInbound.next(failures)).hasCause(error);
    }

    @Test
    void nodesWithTheirOwnCertificatesReachEachOther() throws Exception {
        BlockingQueue<Long> connected = new LinkedBlockingQueue<>();
        RecordingInbound receiving = new RecordingInbound();
        TcpTransport b = open(2, channel(2), receiving, TransportListener.NONE);
        TcpTransport a = open(1, channel(1), new RecordingInbound(), new TransportListener() {
            @Override
            public void connected(long peer, long incarnation) {
                connected.add(peer);
            }
        });
        BreakableLine line = new BreakableLine(b.boundAddress(), Long.MAX_VALUE);
        opened.add(line);
        a.setPeer(2, line.address());
        RecordingInbound.next(connected);
        assertThat(line.framed).as("connections without gRPC").hasValue(1);
        Message message = TransportContract.heartbeat(1, 2, 3);
        a.send(0, message);
        a.flush();
        assertThat(receiving.next()).isEqualTo(message);
        byte[] request = {1, 2};
        Duration patience = Duration.ofSeconds(RecordingInbound.PATIENCE_SECONDS);
        assertThat(a.call(line.address(), 0, request, patience).get()).isEqualTo(request);
        byte[] large = new byte[5 << 20];
        new Random(1).nextBytes(large);
        assertThat(Arrays.equals(a.call(line.address(), 0, large, patience).get(), large))
                .isTrue();
        assertThat(line.framed).hasValue(3);
        assertThat(line.unframed).hasValue(0);
    }

    /** Netty 4.1 may wrap any other kind of trust manager in one that ignores the host name. */
    @Test
    void verifiesTheHostNameAndAcceptsOnlyTrustManagersThatCanDoSo() throws Exception {
        TcpTransport b = open(2, channel(2), new RecordingInbound(), TransportListener.NONE);
        TcpTransport a = open(1, channel(1), new RecordingInbound(), TransportListener.NONE);
        String unnamed = b.boundAddress().replace("127.0.0.1", "localhost");
        CallTest.assertFails(
                a.call(unnamed, 1, new byte[0], Duration.ofSeconds(RecordingInbound.PATIENCE_SECONDS)),
                CallException.Kind.UNTRUSTED,
                "localhost found");
        assertThat(TlsCredentials.class.getMethod("trustManager").getReturnType())
                .isEqualTo(X509ExtendedTrustManager.class);
    }

    @Test
    void aMissingCredentialNeverMeansPlaintext() throws Exception {
        TlsCredentials whole = channel(1);
        TcpSettingsBuilder config = TcpTransportTest.config(1, "127.0.0.1:0", new MemorySnapshotStore());
        assertThatThrownBy(() -> new TlsCredentials(null, whole.trustManager())).hasMessage("keyManager");
        assertThatThrownBy(() -> new TlsCredentials(whole.keyManager(), null)).hasMessage("trustManager");
        assertThatThrownBy(() -> TcpTransport.bind(config.tls(null, whole).build()))
                .hasMessage("serverCredentials must be given");
        assertThatThrownBy(() -> TcpTransport.bind(config.tls(whole, null).build()))
                .hasMessage("channelCredentials must be given");
    }

    @Test
    void aCertificateOfAnotherNodeIsRefused() throws Exception {
        BlockingQueue<String> refusals = new LinkedBlockingQueue<>();
        TcpTransport b = open(2, channel(2), new RecordingInbound(), TransportListener.NONE);
        TcpTransport a = open(1, channel(2), new RecordingInbound(), new TransportListener() {
            @Override
            public void refused(long peer, RefusalCode code, String text) {
                refusals.add(code + " " + text);
            }
        });
        a.setPeer(2, b.boundAddress());
        assertThat(RecordingInbound.next(refusals)).isEqualTo("IDENTITY CN=node-2 is not node 1");
    }

    @Test
    void aPlaintextPeerCannotConnect() throws Exception {
        TcpTransport b = open(2, channel(2), new RecordingInbound(), TransportListener.NONE);
        RecordingInbound inbound = new RecordingInbound();
        TcpTransport a = open(1, null, inbound, TransportListener.NONE);
        a.setPeer(2, b.boundAddress());
        assertThat(RecordingInbound.next(inbound.unreachable)).isEqualTo(2);
    }

    @Test
    void theLogSuggestsTlsOnlyAfterTheSecondClosedConnection() throws Exception {
        BlockingQueue<String> failures = new LinkedBlockingQueue<>();
        TcpTransport b = open(2, channel(2), new RecordingInbound(), TransportListener.NONE);
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                if (event.getFormattedMessage().contains(b.boundAddress() + ": cannot be reached")) {
                    failures.add(event.getFormattedMessage());
                }
            }
        };
        appender.start();
        Logger logger = (Logger) LoggerFactory.getLogger(TransportLogging.LOGGER_NAME);
        Level level = logger.getLevel();
        logger.setLevel(Level.INFO);
        logger.addAppender(appender);
        opened.add(() -> logger.setLevel(level));
        opened.add(() -> logger.detachAppender(appender));

        open(1, null, new RecordingInbound(), TransportListener.NONE).setPeer(2, b.boundAddress());

        assertThat(RecordingInbound.next(failures)).doesNotContain("TLS");
        Await.untilAsserted(
                () -> assertThat(failures).anyMatch(line -> line.contains("a node with TLS and one without")));
    }
}
