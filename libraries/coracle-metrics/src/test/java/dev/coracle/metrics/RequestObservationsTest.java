package dev.coracle.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.Proposer;
import dev.coracle.QueryableStateMachine;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.RaftHost;
import dev.coracle.RequestObserver;
import dev.coracle.effects.Once;
import dev.coracle.store.Hold;
import dev.coracle.store.Store;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.handler.DefaultTracingObservationHandler;
import io.micrometer.tracing.otel.bridge.OtelCurrentTraceContext;
import io.micrometer.tracing.otel.bridge.OtelTracer;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The spans as OpenTelemetry's SDK exports them. All data of the application has the word "secret". */
@Timeout(120)
@Tag("slow")
class RequestObservationsTest {
    private static final Duration TICK = Duration.ofMillis(30);
    private static final GroupType<String, String, Echo> ECHO =
            GroupType.of("echo", group -> new Echo(), Codec.utf8(), Codec.utf8());

    private static final class Echo implements QueryableStateMachine<String, String> {
        @Override
        public String apply(String command) {
            if (command.startsWith("bad")) {
                throw new CommandRefusedException(command);
            }
            return command;
        }

        @Override
        public String query(String question) {
            return question;
        }

        @Override
        public PinnedState snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.readAllBytes();
        }
    }

    private final BlockingQueue<SpanData> spans = new LinkedBlockingQueue<>();
    private final SdkTracerProvider sdk = SdkTracerProvider.builder()
            .addSpanProcessor(SimpleSpanProcessor.create(new SpanExporter() {
                @Override
                public CompletableResultCode export(Collection<SpanData> ended) {
                    spans.addAll(ended);
                    return flush();
                }

                @Override
                public CompletableResultCode flush() {
                    return CompletableResultCode.ofSuccess();
                }

                @Override
                public CompletableResultCode shutdown() {
                    return flush();
                }
            }))
            .build();
    private final ObservationRegistry registry = ObservationRegistry.create();
    private final RequestObservations observer = new RequestObservations(registry);
    private Observation.Scope caller;

    @BeforeEach
    void beginTrace() {
        registry.observationConfig()
                .observationHandler(new DefaultTracingObservationHandler(
                        new OtelTracer(sdk.get("test"), new OtelCurrentTraceContext(), event -> {})));
        caller = Observation.start("caller", registry).openScope();
    }

    @AfterEach
    void nothingElseWasTraced() {
        caller.close();
        sdk.close();
        assertThat(spans).isEmpty();
    }

    /** Takes the next span, which must have this kind, group, leader and outcome. */
    private SpanData expect(String wanted) throws InterruptedException {
        SpanData span = spans.take();
        assertThat(Stream.of("kind", "group", "leader", "outcome").map(key -> attribute(span, key)))
                .containsExactly(wanted.split(" "));
        assertThat(span.getParentSpanContext().isValid()).isTrue();
        assertThat(span.getParentSpanId())
                .isEqualTo(Span.current().getSpanContext().getSpanId());
        assertThat(span.toString()).doesNotContain("secret");
        return span;
    }

    private static String attribute(SpanData span, String key) {
        return span.getAttributes().get(AttributeKey.stringKey("coracle." + key));
    }

    private RaftBuilder<String, String, Echo> member() {
        return Raft.builder(new Echo(), Codec.utf8(), Codec.utf8())
                .raftAddress("127.0.0.1:0")
                .inMemory()
                .requestTimeout(Await.TIMEOUT)
                .requestObserver(observer);
    }

    @Test
    void eachRequestOfAMemberAndOfAClientIsASpan() throws Exception {
        try (var raft = member().id(7).maxEntryBytes(100).start();
                var client = RaftClient.builder(Codec.utf8(), Codec.utf8())
                        .addresses(raft.raftAddress())
                        .requestTimeout(Await.TIMEOUT)
                        .requestObserver(observer)
                        .open()) {
            var session = raft.openSession().join();
            expect("command application 7 OK");
            for (Proposer<String, String> proposer : List.<Proposer<String, String>>of(raft, session, client)) {
                proposer.propose("secret", Once.key("secret")).join();
                expect("command application 7 OK");
                proposer.propose("secret").join();
                assertThat(attribute(expect("command application 7 OK"), "tries"))
                        .isEqualTo("1");
                assertThatThrownBy(proposer.propose("bad secret")::join).hasMessageContaining("secret");
                assertThat(expect("command application 7 REFUSED").getStatus().getStatusCode())
                        .isEqualTo(StatusCode.ERROR);
            }
            assertThat(raft.propose("secret".repeat(100))).isCompletedExceptionally();
            expect("command application 7 TOO_LARGE");
            client.query("secret").join();
            expect("query application 7 OK");
            raft.read(echo -> "secret").join();
            expect("query application 7 OK");
            assertThatThrownBy(raft.read(echo -> Long.parseLong("secret".repeat(2)))::join)
                    .hasMessageContaining("secret");
            expect("query application 7 APPLICATION");
        }
    }

    @Test
    @Tag("slow")
    void aRequestThatWaitsForALeaderShowsItsTries() throws Exception {
        CountDownLatch retried = new CountDownLatch(1);
        handle(new Handler() {
            @Override
            public void onEvent(Observation.Event event, Observation.Context context) {
                retried.countDown();
            }
        });
        String address = Ports.address();
        try (Store early = Store.builder()
                .requestTimeout(Await.TIMEOUT)
                .connect(client -> client.addresses(address).requestObserver(observer))) {
            var added = early.counter("secret").addAsync(1);
            retried.await();
            try (Store late = Store.start(member -> member.raftAddress(address).inMemory())) {
                assertThat(added.join()).isEqualTo(late.counter("secret").get());
                SpanData span = expect("command store 1 OK");
                assertThat(Long.parseLong(attribute(span, "tries"))).isGreaterThan(1);
                assertThat(span.getEvents().get(0).getName()).startsWith("retry after ");
            }
        }
    }

    @Test
    @Tag("slow")
    void hostsNameTheGroupAndTheLeadingHost(@TempDir Path folder) throws Exception {
        try (RaftHost host = RaftHost.builder()
                        .raftAddress("127.0.0.1:0")
                        .dataDirectory(folder)
                        .segmentBytes(1 << 20)
                        .tickInterval(TICK)
                        .requestTimeout(Await.TIMEOUT)
                        .shards("echo", ECHO, 2)
                        .group(Store.GROUP, Store.TYPE)
                        .requestObserver(observer)
                        .start();
                HostClient client = HostClient.builder()
                        .addresses(host.raftAddress())
                        .requestTimeout(Await.TIMEOUT)
                        .requestObserver(observer)
                        .open();
                Store store = Store.builder().requestTimeout(Await.TIMEOUT).on(host)) {
            host.awaitLeaders(Await.TIMEOUT).join();
            for (var shards : List.of(host.shards("echo", ECHO), client.shards("echo", ECHO))) {
                shards.all().get(1).propose("secret").join();
                expect("command echo/1 1 OK");
                shards.all().get(0).query("secret").join();
                expect("query echo/0 1 OK");
            }
            host.replica("echo/1", ECHO).orElseThrow().propose("secret").join();
            expect("command echo/1 1 OK");
            use(store);
        }
    }

    @Test
    @Tag("slow")
    void eachCallOfAStoreIsOneSpan() throws Exception {
        Store.Builder stores = Store.builder().requestTimeout(Await.TIMEOUT);
        try (Store own = stores.start(
                        member -> member.raftAddress("127.0.0.1:0").inMemory().requestObserver(observer));
                Store connected = stores.connect(
                        client -> client.addresses(own.member().orElseThrow().raftAddress())
                                .requestObserver(observer))) {
            use(own);
            use(connected);
        }
    }

    private void use(Store store) throws InterruptedException {
        Hold hold = store.lock("secret").acquire();
        expect("lock store 1 OK");
        assertThat(store.lock("secret").tryAcquire(Duration.ZERO)).isEmpty();
        assertThat(expect("lock store 1 NOT_ACQUIRED").getStatus().getStatusCode())
                .isNotEqualTo(StatusCode.ERROR);
        hold.close();
        expect("unlock store 1 OK");
        var map = store.map("secret", Codec.utf8());
        map.computeAsync("secret", old -> Optional.of("secret")).join();
        expect("command store 1 OK");
        assertThat(map.get("secret")).isPresent();
        expect("query store 1 OK");
        assertThatThrownBy(store.keys().renew(12345)::join).isInstanceOf(CompletionException.class);
        expect("command store 1 LEASE_NOT_FOUND");
    }

    @Test
    void aHandlerThatThrowsFailsNoRequest() throws Exception {
        CountDownLatch stopped = new CountDownLatch(1);
        ObservationRegistry own = ObservationRegistry.create();
        own.observationConfig().observationHandler(new Handler() {
            @Override
            public void onStop(Observation.Context context) {
                stopped.countDown();
                throw new AssertionError("broken handler");
            }
        });
        try (var raft = member().requestObserver(new RequestObservations(own)).start()) {
            assertThat(raft.propose("first").join()).isEqualTo("first");
            stopped.await();
            own.observationConfig().observationHandler(new Handler() {
                @Override
                public void onStart(Observation.Context context) {
                    throw new AssertionError("broken handler");
                }
            });
            assertThat(raft.propose("second").join()).isEqualTo("second");
        }
    }

    @Test
    void aHandlerThatBlocksDelaysNoRequestAndItsBacklogIsBounded() throws Exception {
        Semaphore exporter = new Semaphore(0);
        Semaphore stopped = new Semaphore(0);
        ObservationRegistry own = ObservationRegistry.create();
        own.observationConfig().observationHandler(new Handler() {
            @Override
            public void onStop(Observation.Context context) {
                exporter.acquireUninterruptibly();
                stopped.release();
            }
        });
        RequestObservations blocked = new RequestObservations(own);
        try (var raft = member().requestObserver(blocked).start()) {
            assertThat(raft.propose("first").join()).isEqualTo("first");
            assertThat(raft.propose("second").join()).isEqualTo("second");
        }
        int observed = 2;
        for (int i = 0; i < 20_000; i++) {
            RequestObserver.Trace trace = blocked.onStart(RequestObserver.Kind.COMMAND, "echo");
            if (trace != null) {
                trace.onEnd(RequestObserver.Trace.OK);
                observed++;
            }
        }
        assertThat(observed).isBetween(10_000, 10_001);

        exporter.release(observed);
        stopped.acquire(observed);
        assertThat(blocked.onStart(RequestObserver.Kind.COMMAND, "echo")).isNotNull();
    }

    @Test
    void aRegistryThatIsOffStartsNoTrace() {
        registry.observationConfig().observationPredicate((name, context) -> false);
        assertThat(observer.onStart(RequestObserver.Kind.COMMAND, "echo")).isNull();
    }

    private void handle(Handler handler) {
        registry.observationConfig().observationHandler(handler);
    }

    private interface Handler extends ObservationHandler<Observation.Context> {
        @Override
        default boolean supportsContext(Observation.Context context) {
            return true;
        }
    }
}
