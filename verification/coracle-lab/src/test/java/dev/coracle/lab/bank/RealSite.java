package dev.coracle.lab.bank;

import dev.coracle.RaftHost;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.StorageException;
import dev.coracle.scenarios.operations.TestClusterMachines;
import dev.coracle.testsupport.Ports;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Four hosts in this process, with real threads, files and sockets. */
final class RealSite implements TestClusterMachines, AutoCloseable {
    private static final int MACHINES = 4;

    private final Path root;
    private final World world = World.real();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<String> addresses = Ports.addresses(MACHINES);
    private final Map<Integer, Integer> volumes = new ConcurrentHashMap<>();
    private final Map<Integer, CompletableFuture<RaftHost>> hosts = new ConcurrentHashMap<>();

    RealSite(Path root) {
        this.root = root;
    }

    @Override
    public int machines() {
        return MACHINES;
    }

    @Override
    public String address(int machine) {
        return addresses.get(machine);
    }

    @Override
    public Path directory(int machine) {
        return root.resolve(machine + "-" + volumes.getOrDefault(machine, 0));
    }

    @Override
    public Duration tick() {
        return Duration.ofMillis(20);
    }

    @Override
    public World world() {
        return world;
    }

    @Override
    public void spawn(Runnable code) {
        threads.execute(code);
    }

    @Override
    public void start(int machine, Program program, BiConsumer<World.Replica, StateMachine<?, ?>> onReplica) {
        hosts.put(
                machine,
                CompletableFuture.supplyAsync(
                        () -> {
                            // A join can time out on a busy machine.
                            for (int tries = 1; ; tries++) {
                                try {
                                    return program.start(observed(onReplica));
                                } catch (StartException | StorageException e) {
                                    note("machine " + machine + " does not start: " + e);
                                    if (tries == 10 || threads.isShutdown()) {
                                        throw new CompletionException(e);
                                    }
                                }
                            }
                        },
                        threads));
    }

    /** The real world, whose pools tell of each replica. */
    private static World observed(BiConsumer<World.Replica, StateMachine<?, ?>> onReplica) {
        World real = World.real();
        World.Threads observed = after(
                World.Threads.class,
                real.threads(),
                "share",
                (unused, pools) -> after(World.Pools.class, (World.Pools) pools, "observe", (arguments, machine) -> {
                    onReplica.accept((World.Replica) arguments[0], (StateMachine<?, ?>) machine);
                    return machine;
                }));
        return new World(real.clock(), real.disk(), real.random(), observed, real.networks());
    }

    /** Passes all calls on, and lets a function see the arguments of one method and change its result. */
    private static <T> T after(Class<T> type, T target, String name, BiFunction<Object[], Object, Object> change) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    try {
                        Object result = method.invoke(target, arguments);
                        return method.getName().equals(name) ? change.apply(arguments, result) : result;
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }

    @Override
    public <T> CompletableFuture<T> within(int machine, Function<RaftHost, T> code) {
        return hosts.get(machine).thenApplyAsync(code, threads);
    }

    @Override
    public CompletableFuture<?> stop(int machine) {
        return hosts.get(machine).thenAcceptAsync(RaftHost::close, threads);
    }

    @Override
    public World offline(int machine) {
        return world;
    }

    @Override
    public void wipe(int machine) {
        volumes.merge(machine, 1, Integer::sum);
    }

    /** Torture has the faults of real processes. */
    @Override
    public void setFaulty(boolean faulty) {}

    @Override
    public void note(String line) {
        System.out.println(Instant.now() + " " + line);
    }

    @Override
    public void close() {
        threads.shutdownNow();
        hosts.values().parallelStream()
                .forEach(host -> host.thenAccept(RaftHost::close)
                        .exceptionally(neverStarted -> null)
                        .join());
    }
}
