package dev.coracle.testkit.internal.run;

import dev.coracle.ClusterClient;
import dev.coracle.Member;
import dev.coracle.RaftClient;
import dev.coracle.RaftException;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.application.SimulatedApplication;
import dev.coracle.testkit.internal.base.RequestIdEnvelope;
import dev.coracle.testkit.internal.base.SimulatedBugError;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.cluster.SingleGroupCluster;
import dev.coracle.testkit.internal.nemesis.AvailabilityCheck;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Checks {@link Invariant#HARM_STAYS_LOCAL} by sending one harmful request. A request is harmful if it makes the
 * application's code hang, throw or end the process on any member that runs it.
 *
 * <p>The cluster must be healthy before this check. Otherwise the client could lose contact with a member for an
 * unrelated reason, and resend the request to another member. That second member would then be harmed too, without any
 * bug in Coracle.
 */
final class PoisonRequestScenario<C, R extends @Nullable Object> {
    /**
     * The timeout of the poison request, which hangs whichever member runs it. A correct client does not retry such a
     * request on other members. The timeout gives a faulty client time to try three members, so that the test detects
     * the retries.
     */
    static final Duration TIMEOUT = Duration.ofMillis(2_500);

    /**
     * How long to wait before sending the harmful request. The wait gives the cluster time to become stable after
     * members have started or caught up with the leader.
     */
    private static final Duration SETTLING = Duration.ofNanos(3 * SimulationTimeouts.ELECTION_NANOS);

    /**
     * The type codes of the internal RPCs that make a member take a snapshot or digest of its state. The first RPC
     * serves backups. The other two serve to verify that all members have the same state.
     */
    private static final List<Integer> PINNING_CALLS = List.of(17, 40, 41);

    /** Opens clients of the group, each in a new process. */
    interface Senders<C, R extends @Nullable Object> {
        RaftClient<RequestIdEnvelope<C>, RequestIdEnvelope<R>> openClient(boolean repeatLostQueries);

        /**
         * Returns a client that may share a process with a member. Do not use it for a query that crashes the member's
         * process, because that could kill the client too.
         */
        default RaftClient<RequestIdEnvelope<C>, RequestIdEnvelope<R>> anyClient() {
            return openClient(true);
        }

        /**
         * Opens a client, and requests a backup if {@code backup} is true, or else a comparison of the members' states.
         * Waits for at most {@link #TIMEOUT}, and then closes the client.
         */
        void pin(boolean backup);
    }

    private final RaftGroupTracker<RequestIdEnvelope<C>, RequestIdEnvelope<R>> cluster;
    private final Senders<C, R> senders;
    private final SimulationEnvironment processes;
    private final SimulatedOperator operator;
    private final SimulatedApplication<C, R, ?> application;

    /**
     * One writer for each Raft group in the cluster. They are used to check that every group still accepts writes while
     * a query hangs.
     */
    private final List<AvailabilityCheck.Writer> writers;

    private final SplittableRandom random;

    /** The addresses of the members that the harmful request has made hang. An address is added once per hang. */
    private final List<String> hung = new ArrayList<>();

    PoisonRequestScenario(
            RaftGroupTracker<RequestIdEnvelope<C>, RequestIdEnvelope<R>> cluster,
            Senders<C, R> senders,
            SimulatedOperator operator,
            SimulatedApplication<C, R, ?> application,
            List<AvailabilityCheck.Writer> writers,
            SplittableRandom random) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.operator = operator;
        this.application = application;
        this.writers = writers;
        this.senders = senders;
        this.random = random;
    }

    /**
     * Sends one harmful request, and checks that it harms no more members than allowed. Does nothing unless the cluster
     * is healthy and has a leader and at least two voters.
     */
    void run() {
        processes.run(SETTLING);
        int leader = cluster.leader();
        if (!operator.isHealthy() || leader < 0 || voters() < 2) {
            return;
        }
        // A member that has not yet learned of its removal runs the same code, and may get the trial call.
        List<SimProcess> members = IntStream.range(0, processes.hosts())
                .filter(processes::isUp)
                .mapToObj(processes::process)
                .toList();
        if (random.nextBoolean()) {
            members.forEach(member -> member.allowHarm(cluster.name(), () -> {}));
            if (random.nextInt(3) > 0) {
                query(leader);
            } else {
                fatalQuery(random.nextBoolean());
            }
        } else {
            boolean hangs = random.nextInt(3) > 0;
            members.forEach(member -> member.allowHarm(cluster.name(), () -> {
                if (PINNING_CALLS.stream().noneMatch(member::wasCalled)) {
                    // This is a routine snapshot, because no backup or verification request has reached this member.
                    // Inject no hang or exception into it.
                    return;
                }
                if (!hangs) {
                    throw new SimulatedBugError();
                }
                hang(member);
            }));
            pin();
            if (random.nextBoolean()) {
                // Send a second backup or verification request, as an operator might after the first one has failed.
                pin();
            }
        }
        members.forEach(SimProcess::endHarm);
    }

    private long voters() {
        return operator.members().stream()
                .filter(member -> member.role() != Member.Role.LEARNER)
                .count();
    }

    private void hang(SimProcess member) {
        hung.add(member.host().address());
        processes.note(member.host().address() + ": hangs in a request");
        member.hang();
    }

    private void query(int leader) {
        processes.note("a query hangs wherever it runs");
        RaftClient<RequestIdEnvelope<C>, RequestIdEnvelope<R>> client = senders.anyClient();
        CompletableFuture<?> harmful =
                client.query(application.emptyQuery(host -> hang(Objects.requireNonNull(host.process()))), TIMEOUT);
        processes.runUntil(() -> !hung.isEmpty(), TIMEOUT);
        CompletableFuture<?> behind = client.query(application.emptyQuery(host -> {}), TIMEOUT);
        if (random.nextBoolean()) {
            // In some runs, make the leader step down before it has noticed that the query hangs.
            long term = Objects.requireNonNull(cluster.node(leader)).view().term();
            cluster.onMember(leader, "Raft.stepDown/1", raft -> raft.stepDown(term));
        }
        processes.runUntil(() -> harmful.isDone() && behind.isDone(), TIMEOUT.multipliedBy(2));
        require(hung.size() == 1, "one query hangs the members at " + hung);
        require(
                harmful.handle((answer, failure) ->
                                failure != null && RaftException.of(failure).kind() == RaftException.Kind.REFUSED)
                        .getNow(false),
                "a query that hangs is not refused");
        require(behind.isDone() && !behind.isCompletedExceptionally(), "a query that only waited is not answered");
        writers.forEach(this::requireWrite);
        client.close();
    }

    private void fatalQuery(boolean repeatLostQueries) {
        processes.note("a query crashes every process that runs it");
        RaftClient<RequestIdEnvelope<C>, RequestIdEnvelope<R>> client = senders.openClient(repeatLostQueries);
        CompletableFuture<?> fatal =
                client.query(application.emptyQuery(host -> hang(Objects.requireNonNull(host.process()))), TIMEOUT);
        for (int killed = 0; !fatal.isDone(); killed++) {
            int before = killed;
            processes.runUntil(() -> fatal.isDone() || hung.size() > before, TIMEOUT.multipliedBy(2));
            require(fatal.isDone() || hung.size() > before, "a query that ends its member's process never ends");
            if (hung.size() > before) {
                processes.kill(operator.hostOf(hung.get(before)));
            }
        }
        require(hung.size() <= (repeatLostQueries ? 2 : 1), "one query ends the members at " + hung);
        require(fatal.isCompletedExceptionally(), "a query that ends its member's process is answered");
        client.close();
    }

    private void pin() {
        boolean backup = random.nextBoolean();
        processes.note((backup ? "a backup" : "a verification") + " hangs or throws wherever it pins a state");
        senders.pin(backup);
        require(hung.size() <= 1, "one request hangs the members at " + hung);
    }

    /** Returns the client factory for a cluster of standalone members. */
    static <C, R extends @Nullable Object> Senders<C, R> sendersOf(
            SingleGroupCluster<RequestIdEnvelope<C>, RequestIdEnvelope<R>> cluster) {
        SimulationEnvironment processes = cluster.processes();
        return new Senders<>() {
            @Override
            public RaftClient<RequestIdEnvelope<C>, RequestIdEnvelope<R>> openClient(boolean repeatLostQueries) {
                return cluster.openClient(repeatLostQueries);
            }

            @Override
            public void pin(boolean backup) {
                SimProcess process = processes.bootClient();
                ClusterClient client = FrameworkAccess.get()
                        .open(
                                ClusterClient.builder()
                                        .addresses(processes.addresses())
                                        .requestTimeout(SimulationTimeouts.REQUEST_TIMEOUT),
                                process.world());
                CompletableFuture<?> request = backup
                        ? cluster.calls()
                                .block(process, "ClusterClient.backup/1", InspectionApiChecker.SAVE_TIMEOUT, () -> {
                                    client.backup(OutputStream.nullOutputStream());
                                    return true;
                                })
                        : client.verify(TIMEOUT);
                processes.runUntilDone(request, TIMEOUT);
                client.close();
            }
        };
    }

    private void requireWrite(AvailabilityCheck.Writer writer) {
        boolean[] written = {false};
        Duration electionTimeout = Duration.ofNanos(SimulationTimeouts.ELECTION_NANOS);
        for (int waited = 0; !written[0]; waited++) {
            require(waited < AvailabilityCheck.ELECTION_TIMEOUTS, "no write succeeds while " + hung + " hangs");
            IntStream.range(0, processes.hosts()).forEach(host -> writer.write(host, index -> written[0] = true));
            processes.runUntil(() -> written[0], electionTimeout);
        }
    }

    private static void require(boolean holds, String otherwise) {
        CommonSimulationSteps.require(Invariant.HARM_STAYS_LOCAL, holds, otherwise);
    }
}
