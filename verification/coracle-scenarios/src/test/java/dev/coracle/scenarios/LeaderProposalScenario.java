package dev.coracle.scenarios;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.Consistency;
import dev.coracle.EntryInfo;
import dev.coracle.GroupType;
import dev.coracle.Member;
import dev.coracle.Proposer;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import dev.coracle.RaftException;
import dev.coracle.StateMachine;
import dev.coracle.effects.Once;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.cluster.SimulatedDeployment;
import dev.coracle.testkit.internal.cluster.SingleGroupCluster;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Leaders number steps from their own state, and propose them in bursts through {@link Raft#asLeader}. They keep using a
 * proposer after its failures and after their term. Despite faults and invalid steps, the log must have consecutive
 * numbers, each in its proposer's term, and every reported outcome must be true. Members also read each other's
 * attributes. Odd seeds run on hosts.
 */
public final class LeaderProposalScenario {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String GROUP = "steps";
    private static final int MEMBERS = 3;
    private static final int ROUNDS = 60;
    private static final int MAX_ENTRY_BYTES = 4_000;
    private static final int LAST_VERSION = 1_000;

    enum Flaw {
        NONE,
        UNENCODABLE,
        FAILS_CHECK,
        TOO_LARGE,
        TOO_NEW,
        HURRIED,
        KEYED,
        /** Is appended, and therefore does not affect later steps. */
        REFUSED_BY_APPLY
    }

    /** A leader's decision, or with the term 0 a command from another source. */
    record Step(long id, long term, long number, int version, Flaw flaw, String padding) {}

    private static final Codec<Step> RECORDS = Codec.records(Step.class);
    private static final Codec<Step> STEPS = Codec.ofChecked(
            step -> {
                if (step.flaw == Flaw.UNENCODABLE) {
                    throw new IOException("unencodable");
                }
                return RECORDS.encode(step);
            },
            RECORDS::decode);

    private final class Steps implements StateMachine<Step, Long> {
        private long last;

        @Override
        public Long apply(Step step, EntryInfo entry) {
            log.put(entry.index(), step);
            return apply(step);
        }

        @Override
        public Long apply(Step step) {
            if (step.flaw == Flaw.REFUSED_BY_APPLY) {
                throw new CommandRefusedException("refused by apply");
            }
            last = step.term == 0 ? last : step.number;
            return step.id;
        }

        @Override
        public PinnedState snapshot() {
            byte[] bytes = Codec.int64().encode(last);
            return out -> out.write(bytes);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            last = Codec.int64().decode(in.readAllBytes());
        }
    }

    /** A proposer, and the number that its member expects the state to have after the proposed steps. */
    private static final class Decider {
        final int host;
        final Raft<Step, Long, ?> member;
        final long term;
        final Proposer<Step, Long> proposer;
        long last;
        boolean hasFailed;

        Decider(int host, Raft<Step, Long, ?> member, long term, Proposer<Step, Long> proposer, long last) {
            this.host = host;
            this.member = member;
            this.term = term;
            this.proposer = proposer;
            this.last = last;
        }
    }

    private final SplittableRandom random;
    private final SimulationEnvironment processes;
    private final SimulatedDeployment<?, ?> cluster;
    private final RaftGroupTracker<Step, Long> group;
    private final GroupType<Step, Long, Steps> type = GroupType.of(GROUP, name -> new Steps(), STEPS, Codec.int64())
            .maxEntryBytes(MAX_ENTRY_BYTES)
            .commandCheck(LeaderProposalScenario::check)
            .commandVersion(Step::version);

    /** The steps that any member has applied, by log index. */
    private final SortedMap<Long, Step> log = new TreeMap<>();

    private final Map<Step, CompletableFuture<Long>> outcomes = new HashMap<>();
    private final List<Decider> deciders = new ArrayList<>();
    private long ids;
    private int version;

    private LeaderProposalScenario(long seed) {
        random = new SplittableRandom(seed);
        processes = new SimulationEnvironment(seed);
        if (seed % 2 == 0) {
            var members = new SingleGroupCluster<Step, Long>(
                    processes, STEPS, Codec.int64(), host -> new Steps(), builder -> builder);
            members.setBuilders((host, machine) -> Raft.builder(machine, STEPS, Codec.int64())
                    .attribute("address", host.address())
                    .applicationVersion(LAST_VERSION)
                    .maxEntryBytes(MAX_ENTRY_BYTES)
                    .maxPendingBytes(64 << 10)
                    .commandCheck(LeaderProposalScenario::check)
                    .commandVersion(Step::version));
            cluster = members;
            group = members;
        } else {
            var hosts = new MultiGroupCluster(
                    processes,
                    (host, builder) ->
                            builder.attribute("address", host.address()).applicationVersion(LAST_VERSION));
            group = hosts.newGroup(GROUP, STEPS, Codec.int64());
            hosts.declare(GROUP, 0, host -> type);
            cluster = hosts;
        }
    }

    private static void check(Step step) {
        if (step.flaw == Flaw.FAILS_CHECK) {
            throw new CommandRefusedException("refused by the check");
        }
    }

    /** Runs one seed, and returns how often each outcome occurred. Throws a {@link Violation} if a guarantee is broken. */
    public static Map<String, Integer> run(long seed) {
        LeaderProposalScenario scenario = new LeaderProposalScenario(seed);
        try {
            return scenario.run();
        } finally {
            scenario.cluster.close();
        }
    }

    private Map<String, Integer> run() {
        IntStream.range(0, MEMBERS).forEach(host -> processes.addHost());
        recover();
        boolean usesKeys = random.nextBoolean();
        for (int round = 0; round < ROUNDS; round++) {
            Decider newest = deciders.isEmpty() ? null : deciders.get(deciders.size() - 1);
            if (newest == null
                    || newest.hasFailed
                    || !newest.member.isLeader()
                    || group.member(newest.host) == null
                    || random.nextInt(10) == 0) {
                open(random.nextInt(4) == 0 ? random.nextInt(MEMBERS) : Math.max(0, group.leader()));
            }
            if (newest != null) {
                burst(deciders.get(random.nextInt(deciders.size())), 3, 0);
                burst(newest, 1 + random.nextInt(40), 150);
            }
            disturb(random.nextInt(MEMBERS), usesKeys);
            if (random.nextInt(4) == 0) {
                injectFault(random.nextInt(3) == 0 ? random.nextInt(MEMBERS) : Math.max(0, group.leader()));
            }
            if (newest != null) {
                processes.run(Duration.ofNanos(random.nextLong(3_000_000)));
                burst(newest, 1 + random.nextInt(5), 0);
            }
            processes.run(Duration.ofMillis(random.nextInt(random.nextBoolean() ? 10 : 300)));
            if (random.nextInt(2) == 0) {
                repair();
            }
        }
        recover();
        requireHealthyBurst();
        requireLeaderAttributes();
        return checkLog();
    }

    private void open(int host) {
        var member = group.member(host);
        if (member != null) {
            long term = member.term();
            var unused = group.call(host, "Raft.asLeader/1", () -> member.asLeader(term))
                    .thenCompose(proposer -> member.read(
                            Consistency.STALE,
                            state -> new Decider(host, member, term, proposer, ((Steps) state).last)))
                    .thenAccept(deciders::add);
        }
    }

    /** Proposes steps without waiting. One in {@code flawedOneIn} has a flaw, or none if that is 0. */
    private List<CompletableFuture<Long>> burst(Decider decider, int count, int flawedOneIn) {
        List<CompletableFuture<Long>> results = new ArrayList<>();
        int paddingBytes = flawedOneIn > 0 && random.nextInt(8) == 0 ? 3_000 : 0;
        for (int i = 0; i < count && decider.member.equals(group.member(decider.host)); i++) {
            Flaw flaw = flawedOneIn > 0 && random.nextInt(flawedOneIn) == 0
                    ? Flaw.values()[random.nextInt(Flaw.values().length)]
                    : Flaw.NONE;
            // The first step of a version waits in the gates, and later steps must not overtake it.
            int needed = flaw == Flaw.TOO_NEW ? LAST_VERSION + 1 : random.nextInt(100) == 0 ? ++version : 0;
            results.add(propose(decider, needed, flaw, flaw == Flaw.TOO_LARGE ? MAX_ENTRY_BYTES : paddingBytes));
        }
        return results;
    }

    private CompletableFuture<Long> propose(Decider decider, int needed, Flaw flaw, int paddingBytes) {
        long number = flaw == Flaw.REFUSED_BY_APPLY ? decider.last + 1 : ++decider.last;
        Step step = new Step(++ids, decider.term, number, needed, flaw, "x".repeat(paddingBytes));
        Supplier<CompletableFuture<Long>> call = () -> {
            try {
                return switch (flaw) {
                    case KEYED -> decider.proposer.propose(step, Once.key("step " + step.id));
                    case HURRIED -> decider.proposer.propose(step, Duration.ofNanos(1 + random.nextLong(2_000_000)));
                    default -> decider.proposer.propose(step);
                };
            } catch (IllegalArgumentException | UnsupportedOperationException e) {
                return CompletableFuture.failedFuture(new RaftException(
                        RaftException.Kind.APPLICATION, RaftException.Certainty.NOT_DONE, null, "", e));
            }
        };
        CompletableFuture<Long> result = group.call(decider.host, "Proposer.propose", call);
        var unused = result.whenComplete((id, error) -> decider.hasFailed |= error != null);
        outcomes.put(step, result);
        return result;
    }

    /** Proposes an ordinary command, and reads attributes. The first key sends all later commands through more queues. */
    private void disturb(int host, boolean usesKeys) {
        var member = group.member(host);
        if (member == null) {
            return;
        }
        Step other = new Step(++ids, 0, 0, 0, Flaw.NONE, "");
        var unused = usesKeys ? member.propose(other, Once.key("other " + other.id)) : member.propose(other);
        for (Member asked : member.members()) {
            var checked = group.call(host, "Raft.attributes/1", () -> member.attributes(asked))
                    .thenAccept(attributes -> requireAttributes(attributes, asked.address()));
        }
    }

    private void injectFault(int host) {
        SimulatedMachine machine = processes.host(host);
        var member = group.member(host);
        switch (random.nextInt(9)) {
            case 0 -> processes.ifUp(host, () -> processes.crash(host));
            case 1 -> processes.isolate(host);
            case 2 -> processes.cut((host + 1) % MEMBERS, host);
            case 3 -> processes.ifUp(host, () -> processes.pause(host, Duration.ofMillis(random.nextInt(400))));
            case 4 -> machine.disk().setCapacity(machine.disk().usedBytes() + random.nextLong(100_000));
            case 5 -> machine.setSlowDisk(random.nextLong(SimulationTimeouts.ELECTION_NANOS));
            case 6 -> {
                if (member != null) {
                    var unused = member.transferLeadership(
                            member.members().get(random.nextInt(MEMBERS)).id());
                }
            }
            case 7 -> {
                // The same member often wins the next term.
                if (member != null) {
                    var unused = member.stepDown(member.term()).thenRun(member::campaign);
                }
            }
            default -> {
                if (member != null) {
                    cluster.close(host);
                }
            }
        }
    }

    private void repair() {
        processes.mend();
        for (int host = 0; host < MEMBERS; host++) {
            processes.host(host).disk().setCapacity(Long.MAX_VALUE);
            processes.host(host).setSlowDisk(0);
            if (!processes.isUp(host)) {
                cluster.startFirst(host, MEMBERS);
            }
        }
    }

    private void recover() {
        await(() -> {
            repair();
            processes.run(SimulationTimeouts.REQUEST_TIMEOUT.multipliedBy(2));
            return group.leader() >= 0
                    && IntStream.range(0, MEMBERS)
                            .allMatch(host -> group.member(host) != null
                                    && group.member(host).members().size() == MEMBERS);
        });
    }

    /** Without faults, no step fails, even behind one that waits for a version or that the state machine refuses. */
    private void requireHealthyBurst() {
        await(() -> {
            int host = Math.max(0, group.leader());
            deciders.clear();
            open(host);
            processes.run(SimulationTimeouts.REQUEST_TIMEOUT);
            if (deciders.isEmpty()) {
                return false;
            }
            Decider decider = deciders.get(0);
            List<CompletableFuture<Long>> results = new ArrayList<>(burst(decider, 5, 0));
            results.add(propose(decider, ++version, Flaw.NONE, 0));
            var unused = propose(decider, 0, Flaw.REFUSED_BY_APPLY, 0);
            results.addAll(burst(decider, 20, 0));
            processes.run(SimulationTimeouts.REQUEST_TIMEOUT.multipliedBy(2));
            // Hosts may have balanced their leaders.
            boolean stayed = group.leader() == host && decider.member.term() == decider.term;
            for (CompletableFuture<Long> result : results) {
                if (stayed && result.isCompletedExceptionally()) {
                    throw new Violation(Invariant.MAJORITY_SERVES, "a step has failed: " + failureOf(result), null);
                }
            }
            return stayed;
        });
    }

    private void requireLeaderAttributes() {
        RaftClient<Step, Long> client = cluster instanceof MultiGroupCluster hosts
                ? Objects.requireNonNull(hosts.host(0)).client(GROUP, type)
                : ((SingleGroupCluster<Step, Long>) group).openClient();
        await(() -> {
            int leader = group.leader();
            var attributes = client.leaderAttributes();
            processes.run(SimulationTimeouts.REQUEST_TIMEOUT);
            if (leader < 0 || leader != group.leader() || attributes.isCompletedExceptionally()) {
                return false;
            }
            requireAttributes(attributes.getNow(Map.of()), processes.address(leader));
            Member asked = client.members().get(random.nextInt(MEMBERS));
            var others = client.attributes(asked);
            processes.run(SimulationTimeouts.REQUEST_TIMEOUT);
            requireAttributes(others.getNow(Map.of()), asked.address());
            return true;
        });
    }

    private void requireAttributes(Map<String, String> attributes, String address) {
        if (!attributes.equals(Map.of("address", address))) {
            processes.violated(Invariant.OWN_INVARIANTS, address + " has the attributes " + attributes);
        }
    }

    private Map<String, Integer> checkLog() {
        Map<Long, Long> indexes = new HashMap<>();
        long last = 0;
        for (var entry : log.entrySet()) {
            Step step = entry.getValue();
            if (step.term != 0) {
                long term = group.raftChecker().committedTerm(entry.getKey());
                require(Invariant.OWN_PROPOSALS_IN_ORDER, term == step.term, step, "is in term " + term);
                require(Invariant.OWN_PROPOSALS_IN_ORDER, step.number == last + 1, step, "follows number " + last);
                last = step.flaw == Flaw.REFUSED_BY_APPLY ? last : step.number;
                indexes.put(step.id, entry.getKey());
            }
        }
        Map<String, Integer> counts = new TreeMap<>();
        outcomes.forEach((step, result) -> {
            boolean logged = indexes.containsKey(step.id);
            if (result.isCompletedExceptionally()) {
                RaftException failure = failureOf(result);
                boolean mayBeLogged = failure.certainty().mayHaveTakenEffect()
                        || String.valueOf(failure.getMessage()).contains("refused by apply");
                require(Invariant.CERTAINTY, mayBeLogged || !logged, step, "is in the log despite " + failure);
                counts.merge(failure.kind().name(), 1, Integer::sum);
            } else if (result.isDone()) {
                require(Invariant.CERTAINTY, logged && result.join() == step.id, step, "was wrongly acknowledged");
                counts.merge("APPLIED", 1, Integer::sum);
            }
        });
        return counts;
    }

    private static void require(Invariant invariant, boolean holds, Step step, String problem) {
        if (!holds) {
            throw new Violation(
                    invariant,
                    "step " + step.id + " of term " + step.term + " with number " + step.number + " " + problem,
                    null);
        }
    }

    private static RaftException failureOf(CompletableFuture<?> result) {
        return RaftException.of(result.handle((value, failure) -> failure).join());
    }

    private void await(BooleanSupplier attempt) {
        Duration end = processes.time().plus(PATIENCE);
        while (!attempt.getAsBoolean()) {
            if (processes.time().compareTo(end) > 0) {
                throw new Violation(Invariant.RECOVERY, "the cluster has not recovered: " + cluster, null);
            }
        }
    }
}
