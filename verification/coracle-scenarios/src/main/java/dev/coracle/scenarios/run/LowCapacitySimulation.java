package dev.coracle.scenarios.run;

import dev.coracle.Member;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.run.CommonSimulationSteps;
import dev.coracle.testkit.internal.run.SeededSimulationRun;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/**
 * Simulates hosts with little free capacity ({@link LowCapacityCluster}) for one seed. An operator moves replicas and cancels
 * moves while hosts fail. Then a large host is drained or lost, and every group must regain all its replicas once
 * another host has joined.
 */
public final class LowCapacitySimulation implements SeededSimulationRun {
    private static final int ROUNDS = 10;
    private static final List<Fault> FAULTS = List.of(Fault.POWER, Fault.KILL, Fault.ISOLATE);

    private final long seed;
    private final Options options;
    private final SplittableRandom random;
    private final SimulationEnvironment processes;
    private final List<LowCapacityCluster.Load> loads;
    private final LowCapacityCluster hosts;
    private final BitSet injected = new BitSet();
    private final Map<Fault, Integer> faults = new EnumMap<>(Fault.class);
    private final List<CompletableFuture<?>> requests = new ArrayList<>();

    public LowCapacitySimulation(long seed, Options options) {
        this.seed = seed;
        this.options = options;
        random = new SplittableRandom(seed);
        processes = new SimulationEnvironment(random.nextLong());
        if (options.diary() != null) {
            processes.setDiary(options.diary());
        }
        loads = List.of(
                new LowCapacityCluster.Load("large", random.nextInt(224, 288), 1),
                new LowCapacityCluster.Load("packed", random.nextInt(16, 32), 8),
                new LowCapacityCluster.Load("medium", random.nextInt(16, 40), 1),
                new LowCapacityCluster.Load("small", random.nextInt(2, 16), 2));
        hosts = new LowCapacityCluster(processes, loads, random);
    }

    @Override
    public SeedReport run() {
        hosts.fill();
        hosts.join(new LowCapacityCluster.Room(random.nextInt(32, 96), LowCapacityCluster.AMPLE));
        hosts.join(new LowCapacityCluster.Room(LowCapacityCluster.AMPLE, random.nextInt(32, 64)));
        for (int round = 0; round < ROUNDS; round++) {
            act(round);
            processes.run(Duration.ofNanos(random.nextLong(SimulationTimeouts.ELECTION_NANOS)));
            disturb(round);
        }
        hosts.recover();
        int leaving = random.nextInt(3);
        if (random.nextBoolean()) {
            hosts.lose(leaving);
        } else {
            CompletableFuture<?> drain =
                    hosts.call("drain/1", client -> client.drain(hosts.cluster().id(leaving)));
            processes.runUntilDone(drain, SimulationTimeouts.RECOVERY_LIMIT);
            CommonSimulationSteps.require(
                    Invariant.MOVES_FIT,
                    drain.isCompletedExceptionally()
                            && hosts.steps().operator().members().stream()
                                    .noneMatch(member -> member.role() == Member.Role.LEARNER),
                    "a drain was accepted although the large group fits nowhere else");
        }
        processes.run(Duration.ofNanos(random.nextLong(10 * SimulationTimeouts.ELECTION_NANOS)));
        hosts.join(new LowCapacityCluster.Room(LowCapacityCluster.AMPLE, LowCapacityCluster.AMPLE));
        hosts.recover();
        hosts.compareStates();
        int done = (int) requests.stream()
                .filter(request -> request.isDone() && !request.isCompletedExceptionally())
                .count();
        return hosts.steps().report(seed, faults, requests.size(), done);
    }

    private void act(int round) {
        String group = loads.get(random.nextInt(loads.size())).name();
        long from = hosts.cluster().id(random.nextInt(3));
        long to = hosts.cluster().id(random.nextInt(3, processes.hosts()));
        boolean cancels = random.nextInt(3) == 0;
        if (options.plan().hasOperation(round)) {
            CompletableFuture<?> move = hosts.call("move/3", client -> client.move(group, from, to));
            requests.add(move);
            if (cancels && processes.runUntilDone(move, SimulationTimeouts.REQUEST_TIMEOUT)) {
                requests.add(hosts.call("cancelMove/1", client -> client.cancelMove(group)));
            }
        }
    }

    private void disturb(int round) {
        Fault fault = FAULTS.get(random.nextInt(FAULTS.size()));
        int host = random.nextInt(processes.hosts());
        Duration time = Duration.ofNanos(random.nextLong(4 * SimulationTimeouts.ELECTION_NANOS));
        if (!options.faults().contains(fault) || !options.plan().hasFault(round)) {
            return;
        }
        injected.set(round);
        faults.merge(fault, 1, Integer::sum);
        switch (fault) {
            case POWER -> processes.crash(host);
            case KILL -> processes.kill(host);
            default -> processes.isolate(host);
        }
        processes.run(time);
        processes.mend();
        if (!processes.isUp(host)) {
            hosts.steps().operator().start(host);
        }
        hosts.until("host " + host + " does not start", () -> hosts.cluster().host(host) != null);
    }

    @Override
    public BitSet injectedNumbers() {
        return injected;
    }

    @Override
    public int operations() {
        return ROUNDS;
    }

    @Override
    public Set<String> callsDuringFaults() {
        return hosts.cluster().calls().made();
    }

    @Override
    public void close() {
        hosts.close();
    }
}
