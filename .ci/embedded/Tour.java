import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.TlsFiles;
import dev.coracle.ValueStateMachine;
import dev.coracle.codec.Dialect;
import dev.coracle.etcd.EtcdServer;
import dev.coracle.metrics.MemberObserver;
import dev.coracle.metrics.RaftMetrics;
import dev.coracle.store.Hold;
import dev.coracle.store.Store;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;

/** An application that uses every part of Coracle that has threads or connections, and closes it again. */
public final class Tour {
    private static final String ANY_PORT = "127.0.0.1:0";
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final InheritableThreadLocal<Object> REQUEST = new InheritableThreadLocal<>();

    /** Static, so that only the unloading of the application ends their life. */
    private static TlsFiles certificates;

    public static final class Texts extends ValueStateMachine<String, Long, Long> {
        Texts() {
            super(0L, Codec.int64(), (count, text) -> new Next<>(count + 1, count + 1));
        }
    }

    /** The working directory has member.pem and member.key. With an argument, only a client is opened. */
    public static void main(String[] arguments) throws Exception {
        if (arguments.length > 0) {
            RaftClient.builder(Codec.utf8(), Codec.int64()).addresses("127.0.0.1:1").open().close();
            return;
        }
        run(() -> false);
        System.out.println("the tour is complete");
    }

    /** Keeps its store busy for as long as {@code goOn} says. */
    public static void run(BooleanSupplier goOn) throws Exception {
        // Threads that outlive the application must not inherit this.
        REQUEST.set(new Tour());
        try {
            store(goOn);
            certificates = TlsFiles.of(Path.of("member.pem"), Path.of("member.key"), Path.of("member.pem"));
            cluster(Dialect.NATIVE, certificates);
            cluster(Dialect.RAFT_RS, null);
        } finally {
            REQUEST.remove();
        }
    }

    private static void store(BooleanSupplier goOn) throws Exception {
        Path data = Files.createTempDirectory(Path.of("."), "store");
        try (Store first = Store.start(m -> m.raftAddress(ANY_PORT).dataDirectory(data).segmentBytes(1 << 20));
                EtcdServer etcd = EtcdServer.builder("http://" + ANY_PORT).start(first)) {
            String address = first.member().orElseThrow().raftAddress();
            try (Store second = Store.start(m -> m.raftAddress(ANY_PORT).inMemory().join(address));
                    Store client = Store.connect(address)) {
                do {
                    try (Hold hold = client.lock("job").acquire()) {
                        second.counter("jobs").add(hold.token());
                    }
                } while (goOn.getAsBoolean());
            }
            greet(etcd.urls().get(0));
            fails(() -> EtcdServer.builder("http://" + address).start(first));
            fails(() -> member().raftAddress(address).start());
        }
    }

    private static void cluster(Dialect dialect, TlsFiles tls) throws Exception {
        MemberObserver observer = new MemberObserver();
        try (var first = member(dialect, tls).storageObserver(observer).listener(observer).start();
                var second = member(dialect, tls).join(first.raftAddress()).start();
                RaftMetrics metrics = new RaftMetrics(first, observer)) {
            metrics.bindTo(new SimpleMeterRegistry());
            second.propose("small").thenApply(count -> count + 1).get();
            second.propose("large".repeat(100_000)).get();
            if (second.read(Texts::value).get() != 2) {
                throw new AssertionError("two texts were proposed");
            }
            if (tls != null) {
                client(first.raftAddress(), tls);
            }
        }
    }

    private static void client(String address, TlsFiles tls) throws Exception {
        try (var client = RaftClient.builder(Codec.utf8(), Codec.int64())
                .addresses(address)
                .tls(tls.channel())
                .requestTimeout(PATIENCE)
                .open()) {
            // Each size is sent in another way.
            for (int repeats : new int[] {1, 1, 1, 10_000, 100_000}) {
                client.propose("text".repeat(repeats)).get();
            }
        }
    }

    private static RaftBuilder<String, Long, Texts> member() {
        return Raft.builder(new Texts(), Codec.utf8(), Codec.int64())
                .raftAddress(ANY_PORT)
                .requestTimeout(PATIENCE)
                .inMemory();
    }

    private static RaftBuilder<String, Long, Texts> member(Dialect dialect, TlsFiles tls) {
        return (tls == null ? member() : member().tls(tls)).dialect(dialect);
    }

    /** Begins HTTP/2, which the port answers with its settings. */
    private static void greet(URI url) throws IOException {
        try (Socket socket = new Socket(url.getHost(), url.getPort())) {
            socket.setSoTimeout(20_000);
            socket.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            if (socket.getInputStream().readNBytes(4)[3] != 4) {
                throw new AssertionError(url + " sent no settings");
            }
        }
    }

    private static void fails(Callable<?> start) {
        try {
            start.call();
        } catch (Exception portIsTaken) {
            return;
        }
        throw new AssertionError("a start at a port that is taken has succeeded");
    }
}
