package dev.coracle.testkit.internal.world;

import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.base.EventQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The hosts of one simulated world, the processes on them, the network between them and the passing of time. This class
 * does not know which program a process runs. Hosts are numbered from 0; those of clients and of other clusters have no
 * number.
 */
public final class Processes implements AutoCloseable {
    private static final Duration FOR_EVER = Duration.ofDays(10_000);

    private final SplittableRandom random;
    private final EventQueue events = new EventQueue();
    private final SimulatedNetwork network;
    private final List<Host> hosts = new ArrayList<>();

    /** The hosts without a number: those of clients and of other clusters. */
    private final List<Host> outsiders = new ArrayList<>();

    private Supplier<@Nullable Violation> stepCheck = () -> null;

    /** The first violation that was found. From then on, every attempt to let time pass throws it. */
    private @Nullable Violation violation;

    private @Nullable Consumer<String> diary;
    private int moves;

    public Processes(long seed) {
        random = new SplittableRandom(seed);
        network = new SimulatedNetwork(events, random.split());
    }

    /** Sets who hears, a line each, of what happens to hosts and members. */
    public void setDiary(Consumer<String> newDiary) {
        diary = newDiary;
    }

    /** Tells something to whoever keeps a diary. */
    public void note(String text) {
        if (diary != null) {
            diary.accept(String.format("%12.6f  %s", events.nowNanos() / 1e9, text));
        }
    }

    /** Adds a host whose disk is empty and returns its number. */
    public int addHost() {
        int number = hosts.size();
        hosts.add(new Host("10.0.0." + (number + 1) + ":7000", events, random.split()));
        return number;
    }

    /** The number of hosts. */
    public int hosts() {
        return hosts.size();
    }

    /** Gives a host another address, as a container gets one whenever it starts. Nothing may run on it. */
    public void move(int host) {
        if (isUp(host)) {
            throw new IllegalStateException("host " + host + " runs; end its member before");
        }
        moves++;
        host(host).move("10.1." + moves / 250 + "." + (moves % 250 + 1) + ":7000");
    }

    /** Where the member on a host is found by the others. */
    public String address(int host) {
        return host(host).address();
    }

    /** Cuts a host's power: of what its disk was not told to keep, chance takes what it wants. */
    public void crash(int host) {
        host(host).crash();
    }

    /** Ends a member's process at once; the machine below it goes on. */
    public void kill(int host) {
        host(host).kill();
        network.ended(address(host));
    }

    /** Stops all threads of a member for a while, as a debugger or a garbage collection does. */
    public void pause(int host, Duration time) {
        SimProcess process = host(host).process();
        if (process != null) {
            process.pause(time.toNanos());
        }
    }

    /** Tells whether a process runs on a host, started or not. */
    public boolean isUp(int host) {
        SimProcess process = host(host).process();
        return process != null && !process.hasEnded();
    }

    /** The process of a host that is up. */
    public SimProcess process(int host) {
        return Objects.requireNonNull(host(host).process());
    }

    public Host host(int number) {
        if (number < 0 || number >= hosts.size()) {
            throw new IllegalArgumentException(
                    "host: " + number + " is none of the " + hosts.size() + " that addHost has added, counted from 0");
        }
        return hosts.get(number);
    }

    /** Cuts the way from one host to another; the way back stays as it is. */
    public void cut(int from, int to) {
        network.cut(address(from), address(to));
    }

    /** Cuts a host off from all others, both ways. */
    public void isolate(int host) {
        for (int other = 0; other < hosts.size(); other++) {
            if (other != host) {
                cut(host, other);
                cut(other, host);
            }
        }
    }

    /** Mends every way that was cut. */
    public void mend() {
        network.mend();
    }

    public SimulatedNetwork network() {
        return network;
    }

    /** Lets time pass. */
    public void run(Duration time) {
        runUntil(() -> false, time);
    }

    /** Lets time pass until something holds, but not more than so much; tells whether it holds. */
    public boolean runUntil(BooleanSupplier condition, Duration atMost) {
        long untilNanos = events.nowNanos() + atMost.toNanos();
        while (!condition.getAsBoolean()) {
            boolean more = events.next(untilNanos);
            check();
            if (!more) {
                return condition.getAsBoolean();
            }
        }
        return true;
    }

    /** Lets time pass until a future is done, but not more than so much; tells whether it is. */
    public boolean runUntilDone(CompletableFuture<?> future, Duration atMost) {
        return runUntil(future::isDone, atMost);
    }

    /** Lets time pass for a test that waits for a member's answer, as {@code join} does. Members end each request in time. */
    private void awaitAnswer(BooleanSupplier answered) {
        if (events.isInEvent()) {
            throw new IllegalStateException(
                    "what happens in the simulated world cannot wait for an answer: let whenComplete go on with it");
        }
        runUntil(answered, FOR_EVER);
    }

    /** The current addresses of all hosts. */
    public List<String> addresses() {
        return hosts.stream().map(Host::address).toList();
    }

    /** A process on a new machine without a member. */
    public SimProcess bootClient() {
        return boot(addOutsider("10.2.0." + (outsiders.size() + 1) + ":7000"));
    }

    /** Adds a machine that has no number and no member of this cluster. */
    public Host addOutsider(String address) {
        Host machine = new Host(address, events, random.split());
        outsiders.add(machine);
        return machine;
    }

    /** Begins a process that is no member of this cluster. */
    public SimProcess boot(Host machine) {
        return boot(machine, turned -> {});
    }

    /** Starts a process on a host. {@code afterTurn} is called after each step that the process takes. */
    public SimProcess boot(Host machine, Consumer<SimProcess> afterTurn) {
        return machine.boot(network, afterTurn, this::awaitAnswer);
    }

    /** The simulated time since the beginning. */
    public Duration time() {
        return Duration.ofNanos(events.nowNanos());
    }

    /** Plans something outside of all members: what clients do, or a fault. */
    public void after(Duration delay, Runnable action) {
        events.after(delay.toNanos(), action);
    }

    /** Plans something that happens within a member's process, and waits while that is paused; nothing if it is down. */
    public void within(int host, Runnable action) {
        SimProcess process = host(host).process();
        if (process != null) {
            process.after(0, action);
        }
    }

    /** How much has happened so far. */
    public long happened() {
        return events.happened();
    }

    /** Runs an action at once if a process runs on the host, and returns whether one does. */
    public boolean ifUp(int host, Runnable action) {
        if (!isUp(host)) {
            return false;
        }
        action.run();
        return true;
    }

    /** Ends the faults of the network and of all numbered hosts. It starts no process. */
    public void endFaults() {
        mend();
        network.recover();
        for (int i = 0; i < hosts.size(); i++) {
            pause(i, Duration.ZERO);
            host(i).recover();
            host(i).reception().onFaultsEnded();
        }
    }

    /** Sets a check that runs after each event. It returns a violation, or null if it has found none. */
    public void setStepCheck(Supplier<@Nullable Violation> check) {
        stepCheck = check;
    }

    /** Records a violation. The first one is thrown after the current event. */
    public void violated(Invariant invariant, String text) {
        violated(invariant, text, null);
    }

    public void violated(Invariant invariant, String text, @Nullable Throwable cause) {
        if (violation == null) {
            violation = new Violation(invariant, "at " + time() + ": " + text, cause);
        }
    }

    private void check() {
        if (violation == null) {
            violation = stepCheck.get();
        }
        if (violation != null) {
            throw violation;
        }
    }

    /** Kills every process. */
    @Override
    public void close() {
        for (int host = 0; host < hosts.size(); host++) {
            kill(host);
        }
        outsiders.forEach(Host::kill);
    }
}
