package dev.coracle.scenarios.run;

import dev.coracle.RaftHost;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.StorageException;
import dev.coracle.scenarios.operations.TestClusterMachines;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.internal.base.FaultAndOperationFilter;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.fault.DiskFaults;
import dev.coracle.testkit.internal.fault.FaultScheduler;
import dev.coracle.testkit.internal.fault.NetworkFaults;
import dev.coracle.testkit.internal.fault.ProcessFaults;
import dev.coracle.testkit.internal.run.SeededSimulationRun;
import dev.coracle.testkit.internal.world.ReplicaStartListener;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A {@link TestClusterMachines} of simulated machines. It restarts crashed hosts as a process supervisor would, and
 * injects only faults that lose no synced data.
 */
final class SimulatedHostInfrastructure implements TestClusterMachines {
    private static final List<Fault> FAULTS = List.of(
            Fault.POWER,
            Fault.POWER_IN_WRITE,
            Fault.KILL,
            Fault.SLOW_MACHINE,
            Fault.SLOW_SNAPSHOTS,
            Fault.PAUSE,
            Fault.ISOLATE,
            Fault.PARTITION,
            Fault.SLOW_DISK,
            Fault.HANGING_DISK,
            Fault.ONE_WAY,
            Fault.FLAP,
            Fault.RESETS,
            Fault.SLOW_LINK,
            Fault.SLOW_NETWORK,
            Fault.BAD_NETWORK);

    private record Service(Program program, BiConsumer<World.Replica, StateMachine<?, ?>> onReplica)
            implements ReplicaStartListener {
        @Override
        public <C, R extends @Nullable Object> StateMachine<C, R> onMachine(
                World.Replica replica, StateMachine<C, R> machine) {
            onReplica.accept(replica, machine);
            return machine;
        }
    }

    private final SimulationEnvironment processes;
    private final SimProcess operator;
    private final FaultScheduler timer;
    private final FaultAndOperationFilter plan;
    private final SplittableRandom random;
    private final List<Fault> faults;
    private final Map<Integer, Service> services = new HashMap<>();
    private final Map<Integer, RaftHost> running = new HashMap<>();
    private final Map<Fault, Integer> injected = new EnumMap<>(Fault.class);
    private final BitSet injectedNumbers = new BitSet();
    private boolean isFaulty;

    SimulatedHostInfrastructure(
            SimulationEnvironment processes, SeededSimulationRun.Options options, SplittableRandom random) {
        this.processes = processes;
        this.random = random;
        plan = options.plan();
        timer = new FaultScheduler(processes);
        faults = FAULTS.stream()
                .filter(fault -> random.nextBoolean() && options.faults().contains(fault))
                .toList();
        // Use at least four hosts, because a host can be drained only if three others remain.
        while (processes.hosts() < Math.max(4, options.hosts())) {
            SimulatedMachine host = processes.host(processes.addHost());
            host.synchronizeCalendar();
            host.setUsualSnapshotTime(SimulationTimeouts.ELECTION_NANOS / 2);
        }
        operator = processes.bootClient();
        operator.host().synchronizeCalendar();
        injectLater(0, random.split());
    }

    private void injectLater(int number, SplittableRandom times) {
        processes.after(Duration.ofNanos(times.nextLong(10 * SimulationTimeouts.ELECTION_NANOS)), () -> {
            SplittableRandom draws = times.split();
            int machine = draws.nextInt(machines());
            if (isFaulty && !faults.isEmpty() && plan.hasFault(number) && services.containsKey(machine)) {
                Fault fault = faults.get(draws.nextInt(faults.size()));
                note("fault " + number + ": " + fault + " on machine " + machine);
                inject(fault, machine, draws);
                injected.merge(fault, 1, Integer::sum);
                injectedNumbers.set(number);
            }
            injectLater(number + 1, times);
        });
    }

    private void inject(Fault fault, int machine, SplittableRandom draws) {
        NetworkFaults network = new NetworkFaults(processes, timer);
        switch (fault) {
            case POWER, POWER_IN_WRITE, KILL, SLOW_MACHINE, SLOW_SNAPSHOTS ->
                new ProcessFaults(processes, timer, false).inject(fault, machine, draws);
            case SLOW_DISK, HANGING_DISK -> new DiskFaults(processes, timer).inject(fault, machine, draws);
            case PAUSE ->
                processes.pause(machine, Duration.ofNanos(draws.nextLong(5 * SimulationTimeouts.ELECTION_NANOS)));
            case ISOLATE -> {
                processes.isolate(machine);
                timer.repairLater(draws, processes::mend);
            }
            case PARTITION -> {
                network.partition(draws);
                timer.repairLater(draws, processes::mend);
            }
            default -> network.inject(fault, machine, draws);
        }
    }

    Map<Fault, Integer> injected() {
        return injected;
    }

    BitSet injectedNumbers() {
        return injectedNumbers;
    }

    @Override
    public int machines() {
        return processes.hosts();
    }

    @Override
    public String address(int machine) {
        return processes.address(machine);
    }

    @Override
    public Path directory(int machine) {
        return MemberFilePaths.DIRECTORY;
    }

    @Override
    public Duration tick() {
        return SimulationTimeouts.TICK;
    }

    @Override
    public World world() {
        return operator.world();
    }

    @Override
    public void spawn(Runnable code) {
        operator.start(code);
    }

    @Override
    public void start(int machine, Program program, BiConsumer<World.Replica, StateMachine<?, ?>> onReplica) {
        processes.kill(machine);
        services.put(machine, new Service(program, onReplica));
        supervise(machine);
    }

    private void supervise(int machine) {
        Service service = services.get(machine);
        if (service == null || processes.isUp(machine)) {
            return;
        }
        processes.host(machine).disk().clearFault();
        SimProcess process = processes.boot(processes.host(machine));
        process.setHostObserver(service);
        process.atEnd(() -> {
            running.remove(machine);
            processes.after(
                    Duration.ofNanos(random.nextLong(3 * SimulationTimeouts.ELECTION_NANOS)), () -> supervise(machine));
        });
        Consumer<String> exit = reason -> {
            note("machine " + machine + " exits: " + reason);
            process.after(1_000_000, () -> processes.kill(machine));
        };
        process.start(() -> {
            try {
                RaftHost host = service.program.start(process.world());
                running.put(machine, host);
                var unused = host.stopped().thenApply(StopReason::text).thenAccept(exit);
            } catch (StartException | StorageException e) {
                exit.accept(e.toString());
            }
        });
    }

    @Override
    public <T> CompletableFuture<T> within(int machine, Function<RaftHost, T> code) {
        RaftHost host = running.get(machine);
        if (host == null) {
            return CompletableFuture.failedFuture(new IOException("the host does not run"));
        }
        CompletableFuture<T> result = new CompletableFuture<>();
        SimProcess process = processes.process(machine);
        process.atEnd(() -> result.completeExceptionally(new IOException("the host has ended")));
        process.start(() -> {
            try {
                result.complete(code.apply(host));
            } catch (RuntimeException e) {
                result.completeExceptionally(e);
            }
        });
        return result;
    }

    @Override
    public CompletableFuture<?> stop(int machine) {
        services.remove(machine);
        CompletableFuture<Boolean> down = new CompletableFuture<>();
        var unused = within(machine, host -> {
                    host.close();
                    return true;
                })
                .whenComplete((closed, failure) -> processes.after(Duration.ZERO, () -> {
                    processes.kill(machine);
                    down.complete(true);
                }));
        return down;
    }

    @Override
    public World offline(int machine) {
        processes.host(machine).disk().clearFault();
        return processes.boot(processes.host(machine)).world();
    }

    @Override
    public void wipe(int machine) {
        processes.kill(machine);
        processes.host(machine).replaceDisk();
        processes.network().forgetFramesTo(address(machine));
    }

    @Override
    public void setFaulty(boolean faulty) {
        isFaulty = faulty;
        processes.endFaults();
    }

    @Override
    public void setReceiptsLost(long clusterId, boolean areLost) {
        processes.network().setReceiptsLost(clusterId, areLost);
    }

    @Override
    public void note(String line) {
        processes.note(line);
    }
}
