package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.HostClient;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.function.ThrowingConsumer;

/** Simulated machines on which a test runs one step after the other. A few seconds pass after each step. */
final class ScriptedMachines implements AutoCloseable {
    interface Step<A, T> {
        T apply(A argument) throws Throwable;
    }

    private final SimulationEnvironment processes = new SimulationEnvironment(1);
    private final SimProcess operator;

    ScriptedMachines(int count) {
        IntStream.range(0, count)
                .forEach(machine -> processes.host(processes.addHost()).synchronizeCalendar());
        operator = processes.bootClient();
    }

    String address(int machine) {
        return processes.address(machine);
    }

    /** Runs a step in a new process, which replaces the machine's present one. */
    <T> T boot(int machine, Step<World, T> step) {
        kill(machine);
        return call(processes.boot(processes.host(machine)), step);
    }

    void run(int machine, ThrowingConsumer<World> step) {
        call(processes.isUp(machine) ? processes.process(machine) : processes.boot(processes.host(machine)), world -> {
            step.accept(world);
            return true;
        });
    }

    /** The client begins at the first machine, and its requests have 30 seconds. */
    <T> T withClient(Step<HostClient, T> step) {
        return call(operator, world -> {
            try (HostClient client = FrameworkAccess.get()
                    .open(HostClient.builder().addresses(address(0)).requestTimeout(Duration.ofSeconds(30)), world)) {
                return step.apply(client);
            }
        });
    }

    <T> T ask(Function<HostClient, CompletableFuture<T>> request) {
        return withClient(client -> {
            CompletableFuture<T> answer = request.apply(client);
            operator.world().threads().await(answer);
            return answer.join();
        });
    }

    private <T> T call(SimProcess process, Step<World, T> step) {
        CompletableFuture<T> result = new CompletableFuture<>();
        process.start(() -> {
            try {
                result.complete(step.apply(process.world()));
            } catch (Throwable e) {
                result.completeExceptionally(e);
            }
        });
        return await(result);
    }

    <T> T await(CompletableFuture<T> result) {
        assertThat(processes.runUntil(result::isDone, Duration.ofMinutes(2))).isTrue();
        processes.run(Duration.ofSeconds(3));
        return result.join();
    }

    void kill(int machine) {
        processes.kill(machine);
    }

    void crash(int machine) {
        processes.crash(machine);
    }

    void wipe(int machine) {
        kill(machine);
        processes.host(machine).replaceDisk();
    }

    @Override
    public void close() {
        processes.close();
    }
}
