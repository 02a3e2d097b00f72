package dev.coracle;

import static java.util.Map.entry;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.coracle.effects.Once;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code apply} may wait for whatever does not need its applier, and every other wait for its member fails at once. */
@Timeout(60)
@Tag("slow")
class WaitsInApplyTest {
    private static final Duration PATIENCE = Cluster.PATIENCE;
    private static final String RUN = "run";

    /** Runs the test's code when it applies {@link #RUN}. */
    private static final class Machine implements QueryableStateMachine<String, String> {
        volatile Runnable code = () -> {};

        @Override
        public String apply(String command) {
            if (command.equals(RUN)) {
                code.run();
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

    private interface Request extends Supplier<CompletableFuture<?>> {}

    private final Machine machine = new Machine();
    private final List<Raft<String, String, Machine>> members = new ArrayList<>();
    private Raft<String, String, Machine> raft;
    private ClientSession<String, String> session;

    /** The methods of {@link Raft} and {@link ClientSession} that need the applier, by name and number of parameters. */
    private final Map<String, Request> refused = Map.ofEntries(
            entry("Raft.propose/2 with a key", () -> raft.propose("x", Once.key("k"))),
            entry("Raft.propose/3 with a key", () -> raft.propose("x", Once.key("k"), PATIENCE)),
            entry("Raft.propose/1", () -> raft.propose("x")),
            entry("Raft.propose/2", () -> raft.propose("x", PATIENCE)),
            entry("Raft.proposeWithIndex/1", () -> raft.proposeWithIndex("x")),
            entry("Raft.asLeader/1", () -> raft.asLeader(raft.term())),
            entry("Raft.openSession/0", () -> raft.openSession()),
            entry("Raft.read/1", () -> raft.read(state -> 1)),
            entry("Raft.read/2", () -> raft.read(Consistency.STALE, state -> 1)),
            entry("Raft.read/3", () -> raft.read(Consistency.LEASE, state -> 1, PATIENCE)),
            entry(
                    "Raft.readAsync/3",
                    () -> raft.readAsync(Consistency.LEASE, CompletableFuture::completedFuture, PATIENCE)),
            entry("Raft.query/2", () -> raft.query("x", PATIENCE)),
            entry("Raft.poll/2", () -> raft.poll("x", PATIENCE)),
            entry("Raft.readAt/2", () -> raft.readAt(1, state -> 1)),
            entry("Raft.awaitAppliedEverywhere/1", () -> raft.awaitAppliedEverywhere(1)),
            entry("Raft.awaitLeader/0", () -> raft.awaitLeader()),
            entry("Raft.verify/1", () -> raft.verify(PATIENCE)),
            entry("Raft.snapshot/0", () -> raft.snapshot()),
            entry("Raft.transferLeadership/1", () -> raft.transferLeadership(raft.id())),
            entry("Raft.leaveJoint/0", () -> raft.leaveJoint()),
            entry("Raft.leave/0", () -> raft.leave()),
            entry("Raft.remove/1", () -> raft.remove(9)),
            entry("Raft.change/1", () -> raft.change(MemberChanges.none().promote(9))),
            entry("ClientSession.propose/2 with a key", () -> session.propose("x", Once.key("k"))),
            entry("ClientSession.propose/3 with a key", () -> session.propose("x", Once.key("k"), PATIENCE)),
            entry("ClientSession.propose/1", () -> session.propose("x")),
            entry("ClientSession.propose/2", () -> session.propose("x", PATIENCE)),
            entry("ClientSession.close/0", () -> session.close()));

    /** The requests that do not need the applier thread, so that {@code apply} may wait for them. */
    private final Map<String, Request> allowed = Map.of(
            "Raft.statusAsync/0",
            () -> raft.statusAsync(),
            "Raft.reports/0",
            () -> raft.reports(),
            "Raft.attributes/1",
            () -> raft.attributes(Member.voter(raft.id(), raft.raftAddress())),
            "Raft.canStop/1",
            () -> raft.canStop(raft.id()),
            "Raft.setApplicationRunning/1",
            () -> raft.setApplicationRunning(false),
            "Raft.stepDown/1",
            () -> raft.stepDown(raft.term() + 1).handle((done, refusal) -> true),
            "Raft.stopped/0",
            () -> raft.stopped().completeOnTimeout(null, 1, MILLISECONDS));

    @BeforeEach
    void startMember() throws Exception {
        raft = start(builder(machine));
        session = raft.openSession().get();
    }

    @AfterEach
    void closeMembers() {
        members.forEach(Raft::close);
    }

    @Test
    void everyFutureOfAMemberIsClassified() {
        assertThat(Stream.concat(refused.keySet().stream(), allowed.keySet().stream()))
                .containsExactlyInAnyOrderElementsOf(futuresOf(Raft.class, ClientSession.class));
    }

    @Test
    void aWaitThatNeedsTheApplierFails() {
        refused.forEach((name, request) -> assertRefused(name, request));
        assertThat(thrownInApply(() -> raft.backup(OutputStream.nullOutputStream())))
                .hasMessageContaining("apply must not wait");
    }

    @Test
    void otherWaitsAreAnswered() {
        allowed.forEach((name, request) -> assertAnswered(name, request));
        assertThat(thrownInApply(raft::status)).isNull();
        assertThat(thrownInApply(() -> raft.stepDown(raft.term()).join())).isNull();
    }

    @Test
    void theStopIsAwaitedOnlyWithATimeout() {
        assertThat(thrownInApply(() -> raft.stopped().get(1, MILLISECONDS))).isInstanceOf(TimeoutException.class);
        assertThat(thrownInApply(raft.stopped()::join)).isInstanceOf(IllegalStateException.class);
        assertThat(thrownInApply(raft.stopped()::get)).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void allMembersWaitForEachOthersReportsAtOnce() throws Exception {
        List<Machine> machines = List.of(machine, new Machine(), new Machine());
        for (Machine joiner : machines.subList(1, 3)) {
            start(builder(joiner).join(raft.raftAddress()));
        }
        raft.awaitAppliedEverywhere(raft.proposeWithIndex("x").get().index()).get();
        List<CompletableFuture<List<MemberReport>>> seen = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            var member = members.get(i);
            CompletableFuture<List<MemberReport>> reports = new CompletableFuture<>();
            machines.get(i).code = () -> reports.complete(member.reports().join());
            seen.add(reports);
        }
        raft.propose(RUN).get();
        for (var reports : seen) {
            assertThat(reports.get()).hasSize(3);
            assertThat(MemberReport.problems(reports.get())).noneMatch(text -> text.contains("does not answer"));
        }
    }

    /** A client cannot know whether its cluster is that of the caller, so no wait for it is refused. */
    @Test
    void clientsAndOtherMembersOfTheProcessMayBeAwaited() throws Exception {
        var other = start(builder(new Machine()));
        try (var client = RaftClient.builder(Codec.utf8(), Codec.utf8())
                        .addresses(other.raftAddress())
                        .requestTimeout(PATIENCE)
                        .open();
                ClusterClient operator = ClusterClient.open(List.of(other.raftAddress()));
                ClusterClient own = ClusterClient.open(List.of(raft.raftAddress()))) {
            Map<String, Request> requests = Map.ofEntries(
                    entry("RaftClient.checkAdministrator/0", client::checkAdministrator),
                    entry("RaftClient.leaderAttributes/0", client::leaderAttributes),
                    entry(
                            "RaftClient.attributes/1",
                            () -> client.attributes(other.members().get(0))),
                    entry("RaftClient.propose/2 with a key", () -> client.propose("x", Once.key("k"))),
                    entry("RaftClient.propose/3 with a key", () -> client.propose("x", Once.key("k"), PATIENCE)),
                    entry("RaftClient.propose/1", () -> client.propose("x")),
                    entry("RaftClient.propose/2", () -> client.propose("x", PATIENCE)),
                    entry("RaftClient.query/1", () -> client.query("x")),
                    entry("RaftClient.query/2", () -> client.query("x", PATIENCE)),
                    entry("RaftClient.poll/2", () -> client.poll("x", PATIENCE)),
                    entry("RaftClient.openSession/0", () -> client.openSession().thenCompose(ClientSession::close)),
                    entry("ClusterClient.members/0", own::members),
                    entry("ClusterClient.status/0", own::status),
                    entry("ClusterClient.lastBackup/0", own::lastBackup),
                    entry("ClusterClient.canStop/1", () -> own.canStop(raft.id())),
                    entry("ClusterClient.verify/1", () -> operator.verify(PATIENCE)),
                    entry(
                            "ClusterClient.change/1",
                            () -> operator.change(MemberChanges.none().promote(9))
                                    .handle((done, refusal) -> true)),
                    entry("ClusterClient.require/2", () -> operator.require(5, 0)),
                    entry("ClusterClient.remove/1", () -> operator.remove(9)),
                    entry("ClusterClient.transferLeadership/1", () -> operator.transferLeadership(other.id())),
                    entry(
                            "ClusterClient.snapshot/1",
                            () -> operator.snapshot(other.members().get(0))));
            assertThat(requests.keySet())
                    .containsExactlyInAnyOrderElementsOf(futuresOf(RaftClient.class, ClusterClient.class));
            requests.forEach((name, request) -> assertAnswered(name, request));
            assertAnswered(
                    "RaftClient.call", () -> client.call("x", DecidingStateMachine.Mode.QUERY, null, answer -> answer));
        }
        assertAnswered("another member", () -> other.propose("x"));
        assertAnswered("a stage of both", () -> raft.reports().thenCompose(reports -> other.read(state -> 1)));
    }

    @Test
    void aStageNeedsWhatItsSourceNeeds() {
        assertRefused(
                "of a command", () -> raft.propose("x").thenApply(text -> 1).thenRunAsync(() -> {}));
        assertAnswered("of reports", () -> raft.reports().thenApply(List::size).thenRunAsync(() -> {}));
        CompletableFuture<String> earlier = raft.propose("x");
        earlier.join();
        assertAnswered("of a finished command", () -> earlier.thenCompose(text -> raft.reports()));
    }

    @Test
    void aStageOfTwoFuturesNeedsWhatEitherNeeds() {
        List<Method> methods = Stream.of(CompletionStage.class.getMethods())
                .filter(method -> method.getName().matches(".*(Compose|Combine|Both).*"))
                .toList();
        assertThat(methods).hasSize(15);
        for (Method method : methods) {
            assertAnswered(method.toString(), () -> derive(method, raft::reports));
            assertRefused(
                    method.toString(),
                    () -> derive(method, () -> raft.propose("x")).thenRun(() -> {}));
        }
        assertRefused(
                "nested",
                () -> raft.reports()
                        .thenCompose(first -> raft.reports().thenCompose(second -> raft.propose("x")))
                        .thenCompose(text -> raft.reports()));
    }

    /** Calls a method of a future that needs no applier, with {@code second} as the other future. */
    private CompletableFuture<?> derive(Method method, Request second) {
        CompletableFuture<?> first =
                method.getName().startsWith("exceptionally") ? raft.stepDown(raft.term() + 1) : raft.reports();
        Map<Class<?>, Supplier<Object>> arguments = Map.of(
                CompletionStage.class, second::get,
                Function.class, () -> (Function<Object, Object>) value -> second.get(),
                BiFunction.class, () -> (BiFunction<Object, Object, Object>) (one, two) -> one,
                BiConsumer.class, () -> (BiConsumer<Object, Object>) (one, two) -> {},
                Runnable.class, () -> (Runnable) () -> {},
                Executor.class, first::defaultExecutor);
        try {
            return (CompletableFuture<?>) method.invoke(
                    first,
                    Stream.of(method.getParameterTypes())
                            .map(type -> arguments.get(type).get())
                            .toArray());
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(method.toString(), e);
        }
    }

    private static List<String> futuresOf(Class<?>... types) {
        return Stream.of(types)
                .flatMap(type -> Stream.of(type.getMethods()))
                .filter(method -> Future.class.isAssignableFrom(method.getReturnType())
                        || CompletionStage.class.isAssignableFrom(method.getReturnType()))
                .map(method -> method.getDeclaringClass().getSimpleName() + "." + method.getName() + "/"
                        + method.getParameterCount()
                        + (List.of(method.getParameterTypes()).contains(Once.class) ? " with a key" : ""))
                .toList();
    }

    private void assertRefused(String name, Request request) {
        List<Throwable> thrown = new ArrayList<>();
        assertThat(thrownInApply(() -> {
                    CompletableFuture<?> future = request.get();
                    thrown.add(catchThrowable(future::join));
                    thrown.add(catchThrowable(future::get));
                    thrown.add(catchThrowable(() -> future.get(30, SECONDS)));
                }))
                .isNull();
        assertThat(thrown)
                .as(name)
                .hasSize(3)
                .allSatisfy(each -> assertThat(each)
                        .isInstanceOf(IllegalStateException.class)
                        .hasMessageStartingWith("apply must not wait for a request"));
    }

    private void assertAnswered(String name, Request request) {
        assertThat(thrownInApply(() -> request.get().join())).as(name).isNull();
    }

    private @Nullable Throwable thrownInApply(ThrowingCallable code) {
        CompletableFuture<@Nullable Throwable> thrown = new CompletableFuture<>();
        machine.code = () -> thrown.complete(catchThrowable(code));
        var unused = raft.propose(RUN);
        return thrown.join();
    }

    private static RaftBuilder<String, String, Machine> builder(Machine machine) {
        return Raft.builder(machine, Codec.utf8(), Codec.utf8())
                .raftAddress("127.0.0.1:0")
                .inMemory()
                .requestTimeout(PATIENCE);
    }

    private Raft<String, String, Machine> start(RaftBuilder<String, String, Machine> builder) throws Exception {
        members.add(builder.start());
        return members.get(members.size() - 1);
    }
}
