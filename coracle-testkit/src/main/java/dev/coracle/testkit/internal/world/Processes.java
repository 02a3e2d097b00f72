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
 * The hosts of one simulation, the processes on them, the network between them, and the simulated time. This class does
 * not know which program a process runs. The hosts of the cluster under test are identified by an index from 0. Hosts
 * of clients and of other clusters have no index.
 */
public final class Processes implements AutoCloseable {
    private static final Duration FOR_EVER = Duration.ofDays(10_000);

    private final SplittableRandom random;
    private final EventQueue events = new EventQueue();
    private final SimulatedNetwork network;
    private final List<Host> hosts = new ArrayList<>();

    /** The hosts outside of the cluster under test: those of clients and of other clusters. */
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

    /** Sets a callback that gets a line of text for each notable event. */
    public void setDiary(Consumer<String> newDiary) {
        diary = newDiary;
    }

    /**
     * Passes a line of text, prefixed with the simulated time, to the callback set by {@link #setDiary}, if there is
     * one.
     */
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

    /** Returns the number of hosts, not counting those of clients and of other clusters. */
    public int hosts() {
        return hosts.size();
    }

    /** Gives a host a new address, as a container gets one at each start. No process may be running on the host. */
    public void move(int host) {
        if (isUp(host)) {
            throw new IllegalStateException("host " + host + " runs; end its member before");
        }
        moves++;
        host(host).move("10.1." + moves / 250 + "." + (moves % 250 + 1) + ":7000");
    }

    /** Returns the current network address of a host. */
    public String address(int host) {
        return host(host).address();
    }

    /** Cuts a host's power. A random part of the writes that its disk has not synced is lost. */
    public void crash(int host) {
        host(host).crash();
    }

    /** Kills the process on a host. The host keeps running, so unsynced writes survive. */
    public void kill(int host) {
        host(host).kill();
        network.ended(address(host));
    }

    /** Pauses all threads of the process on a host for a time, as a debugger or a garbage collection does. */
    public void pause(int host, Duration time) {
        SimProcess process = host(host).process();
        if (process != null) {
            process.pause(time.toNanos());
        }
    }

    /** Tells whether a process runs on a host. */
    public boolean isUp(int host) {
        SimProcess process = host(host).process();
        return process != null && !process.hasEnded();
    }

    /** Returns the process on a host, which must be up. */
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

    /** Cuts the link from one host to another. The opposite direction is not affected. */
    public void cut(int from, int to) {
        network.cut(address(from), address(to));
    }

    /**
     * Cuts the links between a host and the cluster's other hosts, in both directions. Links to clients are not
     * affected.
     */
    public void isolate(int host) {
        for (int other = 0; other < hosts.size(); other++) {
            if (other != host) {
                cut(host, other);
                cut(other, host);
            }
        }
    }

    /** Repairs all links that were cut. */
    public void mend() {
        network.mend();
    }

    public SimulatedNetwork network() {
        return network;
    }

    /** Lets the given amount of simulated time pass. */
    public void run(Duration time) {
        runUntil(() -> false, time);
    }

    /**
     * Lets simulated time pass until a condition holds or {@code atMost} has passed. Returns whether the condition
     * holds.
     */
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

    /**
     * Lets simulated time pass until a future is done or {@code atMost} has passed. Returns whether the future is done.
     */
    public boolean runUntilDone(CompletableFuture<?> future, Duration atMost) {
        return runUntil(future::isDone, atMost);
    }

    /**
     * Runs the simulation while the test's own thread waits for an answer, as in {@code join}. It needs no time limit,
     * because every request has a deadline.
     */
    private void awaitAnswer(BooleanSupplier answered) {
        if (events.isInEvent()) {
            throw new IllegalStateException(
                    "what happens in the simulated world cannot wait for an answer: let whenComplete go on with it");
        }
        runUntil(answered, FOR_EVER);
    }

    /** Returns the current addresses of all hosts, except those of clients and of other clusters. */
    public List<String> addresses() {
        return hosts.stream().map(Host::address).toList();
    }

    /** Starts a process for a client, on a new host outside of the cluster. */
    public SimProcess bootClient() {
        return boot(addOutsider("10.2.0." + (outsiders.size() + 1) + ":7000"));
    }

    /** Adds a host outside of the cluster under test, for a client or for a member of another cluster. */
    public Host addOutsider(String address) {
        Host machine = new Host(address, events, random.split());
        outsiders.add(machine);
        return machine;
    }

    /** Starts a process on a host, with no callback after each of its steps. */
    public SimProcess boot(Host machine) {
        return boot(machine, turned -> {});
    }

    /** Starts a process on a host. {@code afterTurn} is called after each step that the process takes. */
    public SimProcess boot(Host machine, Consumer<SimProcess> afterTurn) {
        return machine.boot(network, afterTurn, this::awaitAnswer);
    }

    /** Returns the simulated time that has passed since the simulation began. */
    public Duration time() {
        return Duration.ofNanos(events.nowNanos());
    }

    /** Schedules an action that runs outside of all processes, such as a fault or a step of a test's client. */
    public void after(Duration delay, Runnable action) {
        events.after(delay.toNanos(), action);
    }

    /**
     * Schedules an action in the process on a host. The action waits while that process is paused, and is dropped if no
     * process runs.
     */
    public void within(int host, Runnable action) {
        SimProcess process = host(host).process();
        if (process != null) {
            process.after(0, action);
        }
    }

    /** Returns the number of simulated events so far. */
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

    /**
     * Repairs the network and all hosts of the cluster, and resumes their paused processes. Processes that have ended
     * are not restarted.
     */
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

    /** Records a violation. The first violation is thrown when the current event has finished. */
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
