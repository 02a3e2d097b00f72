package dev.coracle;

import static dev.coracle.TlsFixtures.fixture;
import static dev.coracle.TlsFixtures.tls;
import static dev.coracle.TlsFixtures.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.status.MemberStatusRpc;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.node.transport.HostPort;
import dev.coracle.transport.tcp.TlsCredentials;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Who gets and keeps a connection to a member, and what both ends report otherwise. */
@Timeout(value = 90, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("jdk")
@Tag("slow")
class TlsConnectionsTest {
    private static final String REQUEST_FRAME = "Coracle\2\0\0\0\0\4\12\2\10\177";

    @TempDir
    private Path directory;

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private final BlockingQueue<String> logged = new LinkedBlockingQueue<>();

    @BeforeEach
    void recordTheLog() {
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                logged.add(event.getLevel() + " " + event.getFormattedMessage());
            }
        };
        appender.start();
        Logger logger = (Logger) LoggerFactory.getLogger("dev.coracle.transport.tcp");
        Level before = logger.getLevel();
        logger.setLevel(Level.INFO);
        logger.addAppender(appender);
        opened.push(() -> {
            logger.detachAppender(appender);
            logger.setLevel(before);
        });
    }

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable one : opened) {
            one.close();
        }
    }

    private <T extends AutoCloseable> T open(T resource) {
        opened.push(resource);
        return resource;
    }

    private static RaftBuilder<String, Long, Stock> member() {
        return Raft.builder(new Stock(), Codec.utf8(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .requestTimeout(Cluster.PATIENCE)
                .inMemory();
    }

    private Caller caller(@Nullable TlsCredentials credentials) {
        return open(World.real().networks().caller(credentials));
    }

    /** Sends one request without retries. Returns why it failed, or nothing. */
    private static String failure(Caller caller, Raft<?, ?, ?> raft) {
        return RpcClientUtils.send(caller, 0, raft.raftAddress(), MemberStatusRpc.RPC, new byte[0], Cluster.PATIENCE)
                .handle((reply, error) -> error == null ? "" : RpcClientUtils.text(error))
                .join();
    }

    private String closingLine() throws InterruptedException {
        String line = logged.take();
        return line.contains("closing a connection") ? line : closingLine();
    }

    private void assertRefused(
            Raft<?, ?, ?> raft, @Nullable TlsCredentials credentials, String atCaller, String atMember)
            throws Exception {
        assertThat(failure(caller(credentials), raft)).contains(atCaller).hasLineCount(1);
        assertThat(closingLine()).startsWith("WARN").contains(atMember);
    }

    @Test
    void bothEndsNameTheCause() throws Exception {
        var raft = open(member().tls(tls("member")).start());
        String ours = "it refused our certificate";
        assertRefused(raft, tls("expired").channel(), ours, "CN=expired expired at 2021-01-01");
        assertRefused(raft, tls("foreign").channel(), ours, "signed by CN=other, whose key is not among");
        assertRefused(
                raft, TlsFiles.builder(fixture("authority.pem")).read().channel(), ours, "presented no certificate");
        assertRefused(raft, tls("member", fixture("other.pem")).channel(), "signed by CN=authority", ours);
        assertRefused(raft, null, "with TLS and one without", "does not use TLS");
        assertRefused(open(member().start()), tls("member").channel(), "with TLS and one without", "uses TLS, but");
        assertRefused(
                open(member().tls(tls("elsewhere")).start()),
                tls("member").channel(),
                "names [elsewhere.example]",
                ours);
    }

    @Test
    void anAbandonedHandshakeLogsNoWarning() throws Exception {
        var raft = open(member().tls(tls("member")).start());
        SSLEngine engine = context(tls("member"), "TLSv1.3").createSSLEngine();
        engine.setUseClientMode(true);
        ByteBuffer out = ByteBuffer.allocate(1 << 16);
        engine.wrap(ByteBuffer.allocate(0), out);
        engine.closeOutbound();
        while (!engine.isOutboundDone()) {
            engine.wrap(ByteBuffer.allocate(0), out);
        }
        open(new Socket("127.0.0.1", port(raft))).getOutputStream().write(out.array(), 0, out.position());
        assertThat(closingLine()).startsWith("INFO").contains("gave up the TLS handshake");
    }

    @Test
    void aCallerThatClosesDuringTheHandshakeSendsNoAlert() throws Exception {
        ServerSocket server = open(new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1")));
        DataInputStream in;
        try (Caller caller = World.real().networks().caller(tls("member").channel())) {
            var unused = RpcClientUtils.send(
                    caller,
                    0,
                    "127.0.0.1:" + server.getLocalPort(),
                    MemberStatusRpc.RPC,
                    new byte[0],
                    Cluster.PATIENCE);
            in = new DataInputStream(open(server.accept()).getInputStream());
            // The record with the ClientHello.
            in.skipNBytes(3);
            in.skipNBytes(in.readUnsignedShort());
        }
        assertThat(in.readAllBytes()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void aWithdrawnAuthorityEndsOpenConnectionsAndResumedSessions(String protocol) throws Exception {
        Path authorities = write(directory.resolve("ca"), "authority", "other");
        TlsFiles own = tls("member", authorities);
        var raft = open(member().tls(own).start());
        SSLContext foreign = context(tls("foreign"), protocol);
        SSLSocket idle = connect(foreign, raft);
        assertThat(isAnswered(idle)).isTrue();
        SSLSocket innocent = connect(context(tls("member"), protocol), raft);
        innocent.startHandshake();
        Caller caller = caller(tls("foreign").channel());
        assertThat(failure(caller, raft)).isEmpty();

        write(authorities, "authority");
        own.refresh();

        assertThat(isAnswered(innocent)).isTrue();
        assertThat(isAnswered(connect(foreign, raft))).isFalse();
        assertThat(failure(caller, raft)).isNotEmpty();
        assertThat(failure(caller, raft)).as("on a new connection").isNotEmpty();
        // Returns when the member closes the connection.
        idle.getInputStream().transferTo(OutputStream.nullOutputStream());
        assertThat(closingLine()).contains("signed by CN=other");
    }

    @Test
    void aCallerLeavesAMemberWhoseAuthorityItHasWithdrawn() throws Exception {
        var raft = open(member().tls(tls("member")).start());
        var before = tls("member").channel();
        var after = tls("member", fixture("other.pem")).channel();
        TlsManagers managers = TlsManagers.of(keys(before), trust(before));
        Caller caller = caller(managers.channel());
        assertThat(failure(caller, raft)).isEmpty();
        managers.update(keys(after), trust(after));
        // On the open connection, and on new ones.
        assertThat(List.of(failure(caller, raft), failure(caller, raft), failure(caller, raft)))
                .doesNotContain("")
                .anyMatch(text -> text.contains("signed by CN=authority"));
    }

    @Test
    void anOpenRequestDoesNotKeepAConnectionToAWithdrawnServer() throws Exception {
        ServerSocket server = open(context(tls("member"), "TLSv1.3")
                .getServerSocketFactory()
                .createServerSocket(0, 1, InetAddress.getByName("127.0.0.1")));
        Path authorities = write(directory.resolve("ca"), "authority");
        TlsFiles own = tls("member", authorities);
        var request = RpcClientUtils.send(
                caller(own.channel()),
                0,
                "127.0.0.1:" + server.getLocalPort(),
                MemberStatusRpc.RPC,
                new byte[0],
                Cluster.PATIENCE);
        SSLSocket socket = (SSLSocket) open(server.accept());
        socket.setHandshakeApplicationProtocolSelector((unused, offered) -> offered.get(0));
        socket.getInputStream().skipNBytes(1);

        write(authorities, "other");
        own.refresh();

        // A frame with a greeting, after which the request is sent.
        socket.getOutputStream().write(new byte[] {0, 0, 0, 0, 6, 10, 4, 8, 127, 16, 1});
        socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        assertThatThrownBy(request::join).hasMessageContaining("signed by CN=authority");
    }

    @Test
    void aChangeOfAuthorityCostsNoWriteAndNoElection() throws Exception {
        Path authorities = write(directory.resolve("ca"), "authority", "other");
        Path certificate = write(directory.resolve("own"), "foreign");
        List<TlsFiles> files = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            files.add(TlsFiles.of(certificate, fixture("ec.key"), authorities));
        }
        var leader = open(member().electionTicks(50).tls(files.get(0)).start());
        String address = leader.raftAddress();
        List<Proposer<String, Long>> writers = List.of(
                open(member().electionTicks(50).tls(files.get(1)).join(address).start()),
                open(member().electionTicks(50).tls(files.get(2)).join(address).start()),
                open(RaftClient.builder(Codec.utf8(), Codec.int64())
                        .addresses(address)
                        .tls(files.get(3).channel())
                        .requestTimeout(Cluster.PATIENCE)
                        .open()));
        writeDuring(writers, () -> {});
        long term = leader.status().term();

        write(certificate, "member");
        // The leader is last, so the others' connections to it still rely on the old authority at the removal.
        Stream.of(3, 2, 1, 0).forEach(i -> writeDuring(writers, files.get(i)::refresh));
        write(authorities, "authority");
        files.forEach(one -> writeDuring(writers, one::refresh));

        assertThat(leader.status().term()).isEqualTo(term);
        assertThat(logged).noneMatch(line -> line.contains(address + ": disconnected"));
    }

    @Test
    void aSharedFileAdmitsOnlyItsHolders() throws Exception {
        Path file = fixture("shared-old.pem");
        var raft = open(member().raftAddress("127.0.0.2:0").tlsFile(file).start());
        assertThat(failure(caller(TlsFiles.shared(file).channel()), raft)).isEmpty();
        assertThat(raft.status().warnings()).isEmpty();

        String unknown = "is not in this process's TLS file";
        Path trusting = write(directory.resolve("both"), "shared-new", "shared-old");
        assertRefused(raft, TlsFiles.shared(trusting).channel(), "it refused our certificate", unknown);
        assertThat(failure(caller(TlsFiles.shared(fixture("shared-new.pem")).channel()), raft))
                .contains(unknown);
        assertThat(closingLine()).contains("refused our certificate");
        assertRefused(raft, null, "", "it does not use TLS");
    }

    @Test
    void aSharedFileDoesNotTrustCertificatesThatItsCertificatesHaveSigned() throws Exception {
        Path file = write(directory.resolve("file"), "shared-old", "authority");
        var raft = open(member().tlsFile(file).start());
        assertRefused(raft, tls("member", file).channel(), "it refused our certificate", "CN=member is not in");
    }

    @Test
    void aSharedFileExcludesRolesAndOtherCredentials() {
        Path file = fixture("shared-old.pem");
        assertThatThrownBy(() -> member().tlsFile(file).certificateRoles(true).start())
                .hasMessageContaining("certificateRoles: true cannot be combined with tlsFile");
        assertThatThrownBy(() -> member().tlsFile(file).tls(tls("member")))
                .hasMessageStartingWith("tlsFile: cannot be combined with tls");
        assertThatThrownBy(() -> member().tlsFile(fixture("member.pem")))
                .hasMessageContainingAll("tlsFile: ", "member.pem", "no private key", "coracle tls init");
    }

    @Test
    void replacingTheSharedFileCostsNoWriteAndNoElection() throws Exception {
        List<Path> paths = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            paths.add(write(directory.resolve("file" + i), "shared-old"));
        }
        List<TlsFiles> files = paths.stream().map(TlsFiles::shared).toList();
        var leader = open(member().electionTicks(50).tls(files.get(0)).start());
        String address = leader.raftAddress();
        List<Proposer<String, Long>> writers = List.of(
                open(member().electionTicks(50).tls(files.get(1)).join(address).start()),
                open(member().electionTicks(50).tls(files.get(2)).join(address).start()),
                open(RaftClient.builder(Codec.utf8(), Codec.int64())
                        .addresses(address)
                        .tls(files.get(3).channel())
                        .requestTimeout(Cluster.PATIENCE)
                        .open()));
        long term = leader.status().term();
        Caller outdated = caller(TlsFiles.shared(fixture("shared-old.pem")).channel());
        assertThat(failure(outdated, leader)).isEmpty();

        for (String content : List.of("shared-old shared-new", "shared-new shared-old", "shared-new")) {
            for (int i : List.of(3, 2, 0, 1)) {
                write(paths.get(i), content.split(" "));
                writeDuring(writers, files.get(i)::refresh);
            }
        }

        assertThat(leader.status().term()).isEqualTo(term);
        assertThat(failure(outdated, leader)).isNotEmpty();
        assertThat(failure(caller(TlsFiles.shared(fixture("shared-new.pem")).channel()), leader))
                .isEmpty();
    }

    /** Runs a step while writes are under way, and writes on afterwards. Throws if a write fails. */
    private static void writeDuring(List<Proposer<String, Long>> writers, Runnable step) {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        var load = writers.stream().map(writer -> keepWriting(writer, done, 10)).toList();
        step.run();
        done.complete(true);
        load.forEach(CompletableFuture::join);
    }

    private static CompletableFuture<Long> keepWriting(
            Proposer<String, Long> writer, CompletableFuture<?> step, int afterwards) {
        var write = writer.propose("+1");
        return afterwards == 0
                ? write
                : write.thenCompose(result -> keepWriting(writer, step, step.isDone() ? afterwards - 1 : afterwards));
    }

    @Test
    void aCallerWithARenewedCertificateDoesNotResumeItsOldSession() throws Exception {
        Path authorities = write(directory.resolve("ca"), "authority", "other");
        TlsFiles own = tls("member", authorities);
        var raft = open(member().tls(own).start());
        Path certificate = write(directory.resolve("client"), "foreign");
        TlsFiles client = TlsFiles.of(certificate, fixture("ec.key"), authorities);
        SSLContext context = context(client, "TLSv1.3");
        assertThat(isAnswered(connect(context, raft))).isTrue();
        write(certificate, "member");
        write(authorities, "authority");
        client.refresh();
        own.refresh();
        assertThat(isAnswered(connect(context, raft))).isTrue();
    }

    @Test
    void onlyAuthoritiesGrantRoles() throws Exception {
        var raft = open(member().tls(tls("member")).certificateRoles(true).start());
        assertThat(failure(caller(tls("forged").channel()), raft))
                .contains("CN=signing-client", "must not sign others");
        assertThat(failure(caller(tls("forged-by-host").channel()), raft)).contains("must not sign others");
        assertThat(failure(caller(tls("role-as-dns").channel()), raft)).contains("does not allow");
        assertThat(failure(caller(tls("chained").channel()), raft)).isEmpty();
        assertThat(failure(caller(tls("ca-true").channel()), raft)).isEmpty();

        Path direct = write(directory.resolve("ca"), "authority", "signing-client");
        var trusting =
                open(member().tls(tls("member", direct)).certificateRoles(true).start());
        assertThat(failure(caller(tls("forged").channel()), trusting)).isEmpty();

        var impostor = open(member().tls(tls("forged")).start());
        assertThat(failure(caller(tls("forged").channel()), impostor))
                .as("without roles")
                .isEmpty();
        var joiner = member().tls(tls("member")).certificateRoles(true).join(impostor.raftAddress());
        assertThatThrownBy(joiner::start).hasMessageContaining("must not sign others");
    }

    @Test
    void theStatusHasTheCertificatesWarnings() throws Exception {
        var raft = open(member().tls(tls("expired")).start());
        assertThat(raft.certificateExpiry()).contains(Instant.parse("2021-01-01T00:00:00Z"));
        assertThat(raft.status().warnings()).anyMatch(warning -> warning.contains("CN=expired expired at"));
    }

    private static KeyManager[] keys(TlsCredentials credentials) {
        return new KeyManager[] {credentials.keyManager()};
    }

    private static TrustManager[] trust(TlsCredentials credentials) {
        return new TrustManager[] {credentials.trustManager()};
    }

    private static SSLContext context(TlsFiles files, String protocol) throws Exception {
        var credentials = files.channel();
        SSLContext context = SSLContext.getInstance(protocol);
        context.init(keys(credentials), trust(credentials), null);
        return context;
    }

    private static int port(Raft<?, ?, ?> raft) {
        return HostPort.parse(raft.raftAddress(), "address").port();
    }

    private SSLSocket connect(SSLContext context, Raft<?, ?, ?> raft) throws IOException {
        SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port(raft));
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"coracle"});
        socket.setSSLParameters(parameters);
        return open(socket);
    }

    private static boolean isAnswered(SSLSocket socket) {
        try {
            socket.getOutputStream().write(REQUEST_FRAME.getBytes(StandardCharsets.US_ASCII));
            return socket.getInputStream().read() == 0;
        } catch (IOException e) {
            return false;
        }
    }
}
