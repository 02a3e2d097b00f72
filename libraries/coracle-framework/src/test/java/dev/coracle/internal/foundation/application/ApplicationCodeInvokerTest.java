package dev.coracle.internal.foundation.application;

import static dev.coracle.RaftException.Certainty.DONE;
import static dev.coracle.RaftException.Certainty.NOT_DONE;
import static dev.coracle.RaftException.Certainty.RETRY;
import static dev.coracle.RaftException.Certainty.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.coracle.ClientSession;
import dev.coracle.Cluster;
import dev.coracle.Codec;
import dev.coracle.Consistency;
import dev.coracle.Member;
import dev.coracle.QueryableStateMachine;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.RaftException;
import dev.coracle.RaftListener;
import dev.coracle.SessionId;
import dev.coracle.StopReason;
import dev.coracle.codec.raftify.ProposeArgs;
import dev.coracle.internal.assembly.member.Engines;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.state.effects.EffectEntryApplier;
import dev.coracle.internal.state.machine.ClientSessionTable;
import dev.coracle.internal.state.machine.CoracleLogFormat;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.internal.state.machine.StateMachineSnapshotter;
import dev.coracle.node.StorageObserver;
import dev.coracle.raft.Bytes;
import dev.coracle.testsupport.Await;
import dev.coracle.transport.grpc.RaftServiceClient;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** Application code that throws or blocks costs its own request, and nothing else. */
@Timeout(60)
@Tag("slow")
class ApplicationCodeInvokerTest {
    private static final Duration SHORT = Duration.ofMillis(200);

    private final List<AutoCloseable> opened = new ArrayList<>();
    private final Semaphore gate = new Semaphore(0);

    /** An error that cannot even be printed. */
    private static final class Unprintable extends Error {
        private static final long serialVersionUID = 1L;

        @Override
        public String getMessage() {
            throw new Unprintable();
        }
    }

    /** Returns its commands. A command names the step that throws. */
    private static final class Echo implements QueryableStateMachine<String, String> {
        @Override
        public String apply(String command) {
            return pass("apply", command);
        }

        @Override
        public String query(String query) {
            return pass("query", query);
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

    private static String pass(String step, String text) {
        if (text.equals(step)) {
            throw new Unprintable();
        }
        return text;
    }

    private static Codec<String> codec(String name) {
        return Codec.of(
                text -> Codec.utf8().encode(pass("encode " + name, text)),
                bytes -> pass("decode " + name, Codec.utf8().decode(bytes)));
    }

    private static RaftException failure(CompletableFuture<?> future) {
        return (RaftException) catchThrowable(future::join).getCause();
    }

    private Raft<String, String, Echo> member(Consumer<RaftBuilder<String, String, Echo>> settings) throws Exception {
        RaftBuilder<String, String, Echo> builder = Raft.builder(new Echo(), codec("command"), codec("result"))
                .raftAddress("127.0.0.1:0")
                .inMemory()
                .requestTimeout(Cluster.PATIENCE)
                .commandCheck(command -> pass("check", command));
        settings.accept(builder);
        Raft<String, String, Echo> raft = builder.start();
        opened.add(raft);
        return raft;
    }

    private RaftClient<String, String> client(Raft<?, ?, ?> raft, Codec<String> results) {
        RaftClient<String, String> client = RaftClient.builder(Codec.utf8(), results)
                .addresses(raft.raftAddress())
                .requestTimeout(Cluster.PATIENCE)
                .open();
        opened.add(0, client);
        return client;
    }

    @AfterEach
    void close() throws Exception {
        gate.release(100);
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    @Test
    void errorsOfQueriesChecksAndCodecsFailOneRequest() throws Exception {
        var raft = member(builder -> {});
        var client = client(raft, codec("result"));
        ClientSession<String, String> session = client.openSession().join();
        for (String step : List.of("decode command", "check")) {
            assertThat(failure(client.propose(step)).certainty()).isEqualTo(NOT_DONE);
            assertThat(failure(session.propose(step)).certainty()).isEqualTo(NOT_DONE);
            try (Caller caller = World.real().networks().caller(null)) {
                ProposeArgs args = new ProposeArgs(Bytes.of(Codec.utf8().encode(step)));
                assertThat(((RaftServiceClient) caller.raftService(raft.raftAddress()))
                                .propose(args, Cluster.PATIENCE)
                                .join()
                                .error())
                        .contains("Unprintable");
            }
        }
        for (String step : List.of("encode result", "decode result")) {
            assertThat(failure(client.propose(step)).certainty()).isEqualTo(DONE);
            assertThat(failure(session.propose(step)).certainty()).isEqualTo(DONE);
            assertThat(failure(client.query(step)).certainty()).isEqualTo(DONE);
        }
        assertThat(failure(raft.session(session.id(), session.nextSequence() - 1)
                                .propose("decode result"))
                        .kind())
                .isEqualTo(RaftException.Kind.RESULT_GONE);
        assertThat(failure(client.query("query")).getMessage()).contains("Unprintable");
        assertThat(failure(client.query("decode command")).certainty()).isEqualTo(NOT_DONE);
        assertThat(failure(raft.read(echo -> echo.query("query"))).kind()).isEqualTo(RaftException.Kind.APPLICATION);
        assertThat(session.propose("fine").join()).isEqualTo("fine");
    }

    @Test
    void aCommittedCommandThatCannotBeDecodedOrAppliedStopsTheMember() throws Exception {
        for (String step : List.of("decode command", "apply")) {
            var raft = member(builder -> {});
            assertThat(failure(raft.propose(step)).certainty()).isEqualTo(UNKNOWN);
            assertThat(raft.stopped().get().kind()).isEqualTo(StopReason.Kind.FAILED);
        }
    }

    private static <T> T throwing(Class<T> type) {
        return type.cast(
                Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    throw new Unprintable();
                }));
    }

    @Test
    void errorsOfFormattersListenersAndObserversFailNothing() throws Exception {
        Logger logger = (Logger) LoggerFactory.getLogger(FrameworkLogging.NAME);
        Level level = logger.getLevel();
        logger.setLevel(Level.DEBUG);
        opened.add(() -> logger.setLevel(level));
        CompletableFuture<StopReason> heard = new CompletableFuture<>();
        var raft = member(builder -> builder.formatter(command -> pass("format", command))
                .snapshotFormatter(echo -> echo.query("query"))
                .storageObserver(throwing(StorageObserver.class))
                .listener(throwing(RaftListener.class))
                .listener(new RaftListener() {
                    @Override
                    public void onStopped(StopReason reason) {
                        heard.complete(reason);
                    }
                }));
        assertThat(raft.propose("format").join()).isEqualTo("format");
        raft.snapshot().join();
        raft.close();
        assertThat(heard.get().kind()).isEqualTo(StopReason.Kind.CLOSED);
    }

    @Test
    void everyEventOfAnObserverIsForwarded() {
        assertThat(ExceptionCatchingStorageObserver.class.getMethods()).noneMatch(Method::isDefault);
    }

    @Test
    void aResultCodecThatFailsOnOneMemberChangesItsHashOnlyWhereSessionsCouldExpire() {
        byte[] large = new byte[ClientSessionTable.MAX_RESULT_BYTES];
        List<ReplicatedState<String, String>> replicas = new ArrayList<>();
        for (String failing : List.of("none", "1", "1")) {
            Codec<String> results = Codec.of(
                    text -> {
                        pass(failing, text);
                        return large;
                    },
                    bytes -> "");
            replicas.add(new ReplicatedState<>(
                    new Echo(),
                    StateMachineSnapshotter.ofStreams(new Echo()),
                    Codec.utf8(),
                    results,
                    null,
                    null,
                    CoracleLogFormat.INSTANCE,
                    new EffectEntryApplier<>(new MemberConfiguration<>(new Echo(), Codec.utf8(), results))));
        }
        long fitting = ClientSessionTable.MAX_BYTES / (large.length + 2 * ClientSessionTable.OVERHEAD_BYTES);
        for (long i = 1; i <= fitting + 2; i++) {
            for (ReplicatedState<String, String> replica : replicas) {
                SessionId id = (SessionId) replica.apply(2 * i - 1, 1, new EntryEnvelope.OpenSession(1).encode());
                replica.apply(
                        2 * i,
                        1,
                        new EntryEnvelope.InSession(id, 1, 1, Codec.utf8().encode(Long.toString(i))).encode());
            }
            if (i <= fitting) {
                assertThat(replicas.get(1).hash().end())
                        .isEqualTo(replicas.get(0).hash().end());
            }
        }
        assertThat(replicas.get(1).hash().end())
                .isEqualTo(replicas.get(2).hash().end())
                .isNotEqualTo(replicas.get(0).hash().end());
    }

    private String hang(Object ignored) {
        gate.acquireUninterruptibly();
        return "late";
    }

    @Test
    void aQueryOrResultCodecThatHangsEndsAtTheDeadline() throws Exception {
        var raft = member(builder -> {});
        var client = client(raft, Codec.of(Codec.utf8()::encode, this::hang));
        client.openSession().join();
        assertThat(failure(client.propose("x", SHORT)).certainty()).isNotEqualTo(NOT_DONE);
        assertThat(failure(raft.read(Consistency.STALE, this::hang, SHORT)).certainty())
                .isEqualTo(RETRY);
    }

    @Test
    void aCodecThatHangsOnARememberedResultEndsAtTheDeadline() throws Exception {
        var raft = Raft.builder(new Echo(), Codec.utf8(), Codec.<String>of(Codec.utf8()::encode, this::hang))
                .raftAddress("127.0.0.1:0")
                .inMemory()
                .requestTimeout(Cluster.PATIENCE)
                .start();
        opened.add(raft);
        ClientSession<String, String> session = raft.openSession().get();
        session.propose("x").get();
        // The later ones wait behind the one that hangs.
        List<CompletableFuture<String>> repeated = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            repeated.add(raft.session(session.id(), 1).propose("x", SHORT));
        }
        for (CompletableFuture<String> request : repeated) {
            Await.until("the request ends", request::isDone);
            assertThat(failure(request).certainty()).isEqualTo(UNKNOWN);
        }
        gate.release(repeated.size());
        assertThat(session.propose("y").get()).isEqualTo("y");
    }

    @Test
    void aBusyExecutorDelaysOnlyCallbacks() throws Exception {
        BlockingQueue<Runnable> held = new LinkedBlockingQueue<>();
        var raft = member(builder -> builder.callbackExecutor(held::add));
        CompletableFuture<String> read = raft.read(this::hang);
        CompletableFuture<String> callback = read.thenApply(text -> text);
        gate.release();
        Await.until("the read is done", read::isDone);
        ClientSession<String, String> session = raft.openSession().get();
        for (CompletableFuture<?> future : List.of(
                session.propose("x"), raft.reports(), raft.snapshot(), raft.awaitLeader(), raft.statusAsync())) {
            future.get();
        }
        raft.close();
        assertThat(callback).isNotDone();
        held.take().run();
        assertThat(callback).isCompletedWithValue("late");
    }

    @Test
    void nobodyCanDelayOrFakeTheEndThroughItsFuture() throws Exception {
        var raft = member(builder -> {});
        CompletableFuture<String> callback = raft.stopped().thenApply(this::hang);
        raft.stopped().cancel(true);
        assertThatThrownBy(raft.stopped().orTimeout(1, TimeUnit.MILLISECONDS)::join)
                .hasCauseInstanceOf(TimeoutException.class);
        assertThat(raft.stopped()).isNotDone();
        raft.close();
        assertThat(raft.stopped().getNow(null).kind()).isEqualTo(StopReason.Kind.CLOSED);
        gate.release();
        assertThat(callback.get()).isEqualTo("late");
    }

    @Test
    void requestsEndWhileTheWorkerHangsAndWhenTheMemberStops() throws Exception {
        List<Member> members = Cluster.listed(3);
        var raft =
                member(builder -> builder.raftAddress(members.get(0).address()).members(members));
        Engines.worker(raft).execute(gate::acquireUninterruptibly);
        assertThat(failure(raft.propose("x", SHORT)).kind()).isEqualTo(RaftException.Kind.NO_LEADER);
        CompletableFuture<Member> leader = raft.awaitLeader();
        raft.close();
        assertThat(failure(leader).kind()).isEqualTo(RaftException.Kind.STOPPED);
    }

    @Test
    void aFailedTaskOfTheWorkerStopsTheMember() throws Exception {
        var raft = member(builder -> {});
        Engines.worker(raft).execute(() -> {
            throw new IllegalStateException("broken");
        });
        assertThat(raft.stopped().get().cause()).hasMessage("broken");
    }

    @Test
    void theKeepAliveThreadIsNotADaemonEvenIfADaemonStartsIt() throws Exception {
        CompletableFuture<Boolean> daemon = new CompletableFuture<>();
        Thread starter = new Thread(() -> World.real()
                .threads()
                .runToEnd("keeper", () -> daemon.complete(Thread.currentThread().isDaemon())));
        starter.setDaemon(true);
        starter.start();
        assertThat(daemon.get()).isFalse();
    }
}
