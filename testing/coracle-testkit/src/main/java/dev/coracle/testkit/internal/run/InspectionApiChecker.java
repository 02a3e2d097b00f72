package dev.coracle.testkit.internal.run;

import dev.coracle.ClusterClient;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.Raft;
import dev.coracle.RaftStatus;
import dev.coracle.StopCheck;
import dev.coracle.Verification;
import dev.coracle.node.Clock;
import dev.coracle.raft.RawNode;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.application.SimulatedApplication;
import dev.coracle.testkit.internal.base.RequestIdEnvelope;
import dev.coracle.testkit.internal.base.SimulatedBugError;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.check.CallDeadlineChecker;
import dev.coracle.testkit.internal.check.CommandOutcomeChecker;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.cluster.RemoteClient;
import dev.coracle.testkit.internal.nemesis.AddressReuseFaults;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** At random times, makes the API calls that inspect a cluster or save its state, and checks the result of each. */
final class InspectionApiChecker<C, R extends @Nullable Object> {
    private static final long MEAN_PAUSE_NANOS = 2 * SimulationTimeouts.ELECTION_NANOS;
    private static final Duration REQUEST = SimulationTimeouts.REQUEST_TIMEOUT;

    /**
     * The time limit for an API call that collects the status of all members. The limit allows time for two steps:
     * fetching the list of members, and waiting for the slowest member's answer.
     */
    static final Duration REPORT_TIMEOUT = REQUEST.plusSeconds(5);

    /**
     * The time limit for an API call that takes a snapshot or a backup. How long such a call takes depends on the size
     * of the state machine's data. The limit is very long, because the call need not complete until fault injection has
     * ended.
     */
    static final Duration SAVE_TIMEOUT = Duration.ofHours(1);

    /**
     * How long a member waits for a leader when the member is asked to take a snapshot. Normally the snapshot must
     * include all commands that the cluster has acknowledged. If this time passes without a leader, the snapshot only
     * has to include the commands that the member itself has applied.
     */
    private static final long WITHOUT_LEADER_NANOS = 3 * SimulationTimeouts.ELECTION_NANOS;

    private final RaftGroupTracker<RequestIdEnvelope<C>, RequestIdEnvelope<R>> cluster;
    private final SimulationEnvironment processes;
    private final SimulatedApplication<C, R, ?> application;
    private final CommandOutcomeChecker ledger;

    /**
     * The administrative client. Null for a hosted group, because a {@link ClusterClient} can address only the cluster
     * as a whole.
     */
    private final @Nullable RemoteClient<ClusterClient> console;

    private final CallDeadlineChecker calls;
    private final SplittableRandom random;
    private boolean over;

    InspectionApiChecker(
            RaftGroupTracker<RequestIdEnvelope<C>, RequestIdEnvelope<R>> cluster,
            SimulatedApplication<C, R, ?> application,
            CommandOutcomeChecker ledger,
            @Nullable RemoteClient<ClusterClient> console,
            SplittableRandom random) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.application = application;
        this.ledger = ledger;
        this.console = console;
        this.calls = cluster.calls();
        this.random = random;
    }

    /**
     * Starts making API calls at random times. The average pause between calls is proportional to {@code groups}, the
     * number of groups that the run inspects.
     */
    void begin(int groups) {
        processes.after(Duration.ofNanos(random.nextLong(2 * MEAN_PAUSE_NANOS * groups)), () -> {
            if (!over) {
                inspect(random.nextInt(processes.hosts()));
                begin(groups);
            }
        });
    }

    void end() {
        over = true;
    }

    /**
     * Proposes a command that changes nothing, through the member on {@code host}. On success, {@code done} receives
     * the command's log index. Does nothing if no member runs on that host.
     */
    void write(int host, LongConsumer done) {
        var raft = cluster.member(host);
        if (raft == null) {
            return;
        }
        RequestIdEnvelope<C> command = application.emptyWrite();
        calls.onEnd(
                calls.make(
                        processes.process(host),
                        "Raft.proposeWithIndex/1",
                        REQUEST,
                        () -> raft.proposeWithIndex(command)),
                applied -> {
                    ledger.onAcknowledged(command.number());
                    require(
                            Invariant.CERTAINTY,
                            applied.index() == ledger.indexOf(command.number()),
                            "a wrong index in " + applied);
                    done.accept(applied.index());
                },
                failure -> ledger.onFailed(command.number(), failure));
    }

    private void inspect(int host) {
        var raft = cluster.member(host);
        if (raft == null) {
            return;
        }
        SimProcess process = processes.process(host);
        int call = random.nextInt(11);
        switch (console == null && (call == 3 || call == 4) ? 2 : call) {
            case 0 -> check(calls.block(process, "Raft.status/0", REQUEST, raft::status), this::checkStatus);
            case 1 -> check(calls.make(process, "Raft.statusAsync/0", REQUEST, raft::statusAsync), this::checkStatus);
            case 2 -> {
                if (host % 2 == 0) {
                    check(calls.make(process, "Raft.reports/0", REPORT_TIMEOUT, raft::reports), this::checkReports);
                } else {
                    check(
                            calls.make(process, "Raft.canStop/1", REPORT_TIMEOUT, () -> raft.canStop(raft.id())),
                            this::checkAnswer);
                }
            }
            case 3 -> {
                ClusterClient client = console().get();
                if (host % 2 == 0) {
                    check(remotely("ClusterClient.status/0", REPORT_TIMEOUT, client::status), this::checkReports);
                } else {
                    check(
                            remotely("ClusterClient.canStop/1", REPORT_TIMEOUT, () -> client.canStop(raft.id())),
                            this::checkAnswer);
                }
            }
            case 4 -> {
                ClusterClient client = console().get();
                if (host != 1) {
                    check(
                            remotely("ClusterClient.members/0", REPORT_TIMEOUT, client::members),
                            members -> members.forEach(this::checkMember));
                } else {
                    check(
                            remotely(
                                    "ClusterClient.require/2",
                                    REPORT_TIMEOUT,
                                    () -> client.require(0, Integer.MAX_VALUE)),
                            none -> require(
                                    Invariant.VERSIONS_SUFFICE, false, "a version that no member runs is required"));
                }
            }
            case 5 -> check(calls.make(process, "Raft.awaitLeader/0", REQUEST, raft::awaitLeader), this::checkMember);
            case 6 -> write(host, index -> readAt(random.nextInt(processes.hosts()), index));
            case 7 -> write(host, index -> awaitAppliedEverywhere(host, index));
            case 8 -> save(host);
            case 9 -> verify(process, raft);
            default -> {
                // Simulate two operators who each request a snapshot or a backup at nearly the same time.
                save(host);
                processes.after(
                        Duration.ofNanos(random.nextLong(SimulationTimeouts.TICK.toNanos())),
                        () -> write(host, index -> save(host)));
            }
        }
    }

    private void checkAnswer(StopCheck answer) {
        require(
                Invariant.OWN_INVARIANTS,
                answer.allowsRestart() || !answer.allowsNewVolume(),
                "a member may lose its volume, but not stop: " + answer);
    }

    private void verify(SimProcess process, Raft<?, ?, ?> raft) {
        ClusterClient client = client();
        Duration timeout = Duration.ofMillis(random.nextInt(100, 3_000));
        long acknowledged = ledger.acknowledgedIndex();
        CompletableFuture<Verification> call = client == null || random.nextBoolean()
                ? calls.make(process, "Raft.verify/1", timeout, () -> raft.verify(timeout))
                : remotely("ClusterClient.verify/1", timeout, () -> client.verify(timeout));
        check(call, result -> {
            processes.note(
                    "verified " + result.digests().keySet() + " at " + result.index() + ": " + result.problems());
            require(
                    Invariant.EQUAL_STATES_VERIFY,
                    result.differing().isEmpty()
                            && result.problems().stream()
                                    .noneMatch(text -> text.contains("not pinned")
                                            || (text.contains("threw")
                                                    && !text.contains(SimulatedBugError.class.getName())))
                            && (result.digests().isEmpty()
                                    ? !result.problems().isEmpty()
                                    : result.index() > acknowledged),
                    result + ", and " + acknowledged + " was acknowledged before the call");
        });
    }

    private void save(int host) {
        var raft = cluster.member(host);
        if (raft == null) {
            return;
        }
        SimProcess process = processes.process(host);
        ClusterClient client = client();
        Member member = Member.voter(raft.id(), raft.raftAddress());
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        long acknowledged = ledger.acknowledgedIndex();
        // A member can accept API calls before its internal Raft node exists, so `node` may be null. One of a cluster's
        // initial members creates its node only after the other members have confirmed its id.
        var node = cluster.node(host);
        long applied = node == null ? 0 : node.view().applied();
        Clock clock = processes.host(host).clock();
        long leaderlessNanos = clock.nanoTime() + WITHOUT_LEADER_NANOS;
        // The minimum log index that the snapshot must cover, even without a leader. This is the member's applied
        // index. If the member's process has ended, it is 0 instead, because a restarted member may have lost its
        // latest commit index.
        LongSupplier known = () -> process.hasEnded() ? 0 : applied;
        int way = client == null ? 2 * random.nextInt(2) : random.nextInt(4);
        CompletableFuture<Long> covered = switch (way) {
            case 0 -> calls.make(process, "Raft.snapshot/0", REQUEST, raft::snapshot);
            case 1 ->
                remotely(
                        "ClusterClient.snapshot/1",
                        SAVE_TIMEOUT,
                        () -> Objects.requireNonNull(client).snapshot(member));
            case 2 ->
                calls.block(process, "Raft.backup/1", SAVE_TIMEOUT, () -> {
                    raft.backup(out);
                    return SimulatedApplication.lastIndexIn(out.toByteArray());
                });
            default ->
                calls.block(console().process(), "ClusterClient.backup/1", SAVE_TIMEOUT, () -> {
                    Objects.requireNonNull(client).backup(out);
                    return SimulatedApplication.lastIndexIn(out.toByteArray());
                });
        };
        check(
                covered,
                index -> require(
                        Invariant.BACKUP_COMPLETE,
                        index >= acknowledged
                                || (way < 2 && index >= known.getAsLong() && clock.nanoTime() >= leaderlessNanos),
                        (way < 2 ? "a snapshot" : "a backup") + " ends at index " + index + ", and " + acknowledged
                                + " was acknowledged before the call"));
    }

    private void readAt(int host, long index) {
        var raft = cluster.member(host);
        if (raft != null) {
            check(
                    calls.make(
                            processes.process(host),
                            "Raft.readAt/2",
                            REQUEST,
                            () -> raft.readAt(
                                    index, state -> application.machine(state).lastIndex())),
                    seen -> require(
                            Invariant.LINEARIZABILITY,
                            seen >= index,
                            "a read at index " + index + " saw the state of " + seen));
        }
    }

    private void awaitAppliedEverywhere(int host, long index) {
        var raft = cluster.member(host);
        if (raft == null) {
            return;
        }
        List<Member> before = raft.members();
        check(
                calls.make(
                        processes.process(host),
                        "Raft.awaitAppliedEverywhere/1",
                        REQUEST,
                        () -> raft.awaitAppliedEverywhere(index)),
                nothing -> {
                    for (Member member : raft.members()) {
                        int other = cluster.hostOf(member.id());
                        if (other >= 0 && before.contains(member)) {
                            require(
                                    Invariant.CERTAINTY,
                                    application.lastAppliedOn(processes.host(other)) >= index,
                                    "index " + index + " was reported as applied everywhere, and " + member
                                            + " lacks it");
                        }
                    }
                });
    }

    private void checkStatus(RaftStatus status) {
        checkLeader(status.leader(), status.term());
        require(
                Invariant.OWN_INVARIANTS,
                status.applied() <= status.commit(),
                "node " + status.id() + " has applied more than is committed");
    }

    private void checkReports(List<MemberReport> reports) {
        for (MemberReport report : reports) {
            checkMember(report.member());
            checkLeader(report.leader(), report.term());
        }
    }

    private void checkLeader(long leader, long term) {
        require(
                Invariant.ELECTION_SAFETY,
                leader == RawNode.NONE || cluster.raftChecker().mayHaveLed(leader, term),
                "a status names node " + leader + " as the leader of term " + term + ", which had another one");
    }

    private void checkMember(Member member) {
        require(
                Invariant.CLUSTERS_APART,
                member.id() != AddressReuseFaults.UNRELATED_ID,
                member + " belongs to another cluster");
    }

    private RemoteClient<ClusterClient> console() {
        return Objects.requireNonNull(console);
    }

    private @Nullable ClusterClient client() {
        return console == null ? null : console.get();
    }

    private <T> CompletableFuture<T> remotely(String name, Duration timeout, Supplier<CompletableFuture<T>> call) {
        return console().track(calls.make(console().process(), name, timeout, call));
    }

    /**
     * Passes the result of a successful API call to {@code promise}, which checks that result. A failed call is
     * ignored, because any call may fail while faults are injected.
     */
    private <T extends @Nullable Object> void check(CompletableFuture<T> call, Consumer<T> promise) {
        calls.onEnd(call, promise, failure -> {});
    }

    private void require(Invariant invariant, boolean holds, String otherwise) {
        if (!holds) {
            processes.violated(invariant, otherwise);
        }
    }
}
