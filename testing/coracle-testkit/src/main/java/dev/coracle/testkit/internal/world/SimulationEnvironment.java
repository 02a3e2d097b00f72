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
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The simulated environment of one run: hosts, the processes on those hosts, the network, and the time. This class does
 * not know which program a process runs. Methods identify each host of the cluster under test by a number, counted from
 * 0. Hosts of clients and of other clusters have no number.
 */
public final class SimulationEnvironment implements AutoCloseable {
    private static final Duration FOR_EVER = Duration.ofDays(10_000);

    private final SplittableRandom random;
    private final EventQueue events = new EventQueue();
    private final SimulatedNetwork network;
    private final List<SimulatedMachine> hosts = new ArrayList<>();

    /** The hosts outside of the cluster under test: those of clients and of other clusters. */
    private final List<SimulatedMachine> outsiders = new ArrayList<>();

    private Duration skipped = Duration.ZERO;

    private Supplier<@Nullable Violation> stepCheck = () -> null;

    /**
     * The first invariant violation found in this run, or null. Once this field is set, every method that advances the
     * simulated time throws the violation.
     */
    private @Nullable Violation violation;

    private boolean defersViolations;

    private @Nullable Consumer<String> diary;
    private int moves;

    public SimulationEnvironment(long seed) {
        random = new SplittableRandom(seed);
        network = new SimulatedNetwork(events, random.split());
    }

    /** Sets the callback that receives the simulation's event log, one line of text at a time. */
    public void setDiary(Consumer<String> newDiary) {
        diary = newDiary;
    }

    /**
     * Adds a line to the simulation's event log, prefixed with the simulated time. Does nothing unless
     * {@link #setDiary} has set a receiver for that log.
     */
    public void note(String text) {
        if (diary != null) {
            diary.accept(String.format("%12.6f  %s", events.nowNanos() / 1e9, text));
        }
    }

    /** Adds a host with an empty disk for the cluster under test. Returns the number that identifies the new host. */
    public int addHost() {
        int number = hosts.size();
        hosts.add(new SimulatedMachine("10.0.0." + (number + 1) + ":7000", events, random.split()));
        if (!skipped.isZero()) {
            hosts.get(number).setCalendar(skipped.toMillis());
        }
        return number;
    }

    /** Returns how many hosts the cluster under test has. Hosts of clients and of other clusters do not count. */
    public int hosts() {
        return hosts.size();
    }

    /** Advances the wall clocks of all present and future hosts, without simulating the time in between. */
    public void skipCalendars(Duration time) {
        skipped = skipped.plus(time);
        hosts.forEach(host -> host.setCalendar(skipped.toMillis()));
    }

    /**
     * Gives a host a new network address, as happens when a container restarts. The host must have no running process.
     */
    public void move(int host) {
        if (isUp(host)) {
            throw new IllegalStateException("host " + host + " runs; end its member before");
        }
        moves++;
        host(host).move("10.1." + moves / 250 + "." + (moves % 250 + 1) + ":7000");
    }

    /** Tells whether any host has ever got a new address. */
    public boolean hasMoved() {
        return moves > 0;
    }

    /** Returns the current network address of a host. */
    public String address(int host) {
        return host(host).address();
    }

    /** Cuts a host's power. Of the disk writes that were not yet synced, a random subset is lost. */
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

    /** Returns the process that runs on a host. Call this only while a process is running there. */
    public SimProcess process(int host) {
        return Objects.requireNonNull(host(host).process());
    }

    public SimulatedMachine host(int number) {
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
        boolean entered = events.guard().enter();
        try {
            events.guard().check();
            long untilNanos = events.nowNanos() + atMost.toNanos();
            while (!condition.getAsBoolean()) {
                boolean more = events.next(untilNanos);
                check();
                if (!more) {
                    return condition.getAsBoolean();
                }
            }
            return true;
        } finally {
            events.guard().leave(entered);
        }
    }

    /**
     * Lets simulated time pass until a future is done or {@code atMost} has passed. Returns whether the future is done.
     */
    public boolean runUntilDone(CompletableFuture<?> future, Duration atMost) {
        return runUntil(future::isDone, atMost);
    }

    /**
     * Advances the simulation until {@code answered} is true. This is how the test's own thread waits for the result of
     * a request, for example in {@code CompletableFuture.join}. The wait needs no time limit, because every request has
     * a deadline.
     */
    private void awaitAnswer(BooleanSupplier answered) {
        boolean entered = events.guard().enter();
        try {
            if (events.isInEvent()) {
                throw new IllegalStateException(
                        "what happens in the simulated world cannot wait for an answer: let whenComplete go on with it");
            }
            runUntil(answered, FOR_EVER);
        } finally {
            events.guard().leave(entered);
        }
    }

    /** Returns the current network address of each host of the cluster under test. */
    public List<String> addresses() {
        return hosts.stream().map(SimulatedMachine::address).toList();
    }

    /** Starts a process for a client, on a new host outside of the cluster. */
    public SimProcess bootClient() {
        return boot(addOutsider("10.2.0." + (outsiders.size() + 1) + ":7000"));
    }

    /** Adds a host outside of the cluster under test, for a client or for a member of another cluster. */
    public SimulatedMachine addOutsider(String address) {
        network.onTakenOver(address);
        SimulatedMachine machine = new SimulatedMachine(address, events, random.split());
        outsiders.add(machine);
        return machine;
    }

    /** Starts a new simulated process on the given host. */
    public SimProcess boot(SimulatedMachine machine) {
        return boot(machine, turned -> {});
    }

    /**
     * Starts a new simulated process on the given host. Each time that the process has run a piece of its code, the
     * simulation calls {@code afterTurn}, so that the caller can inspect the process.
     */
    public SimProcess boot(SimulatedMachine machine, Consumer<SimProcess> afterTurn) {
        return machine.boot(network, afterTurn, this::awaitAnswer);
    }

    /** Returns the simulated time that has passed since the simulation began. */
    public Duration time() {
        return Duration.ofNanos(events.nowNanos());
    }

    /**
     * Schedules an action to run after {@code delay}. The action belongs to no simulated process, so pausing or killing
     * a process does not affect it. Faults and test code use this method.
     */
    public void after(Duration delay, Runnable action) {
        events.after(delay.toNanos(), action);
    }

    /**
     * Schedules an action to run as part of the process that is now on {@code host}. While that process is paused, the
     * action is delayed. If the host has no running process, the action is dropped.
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

    /** Runs {@code action} at once and returns true if the host has a running process. Otherwise returns false. */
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

    /** Sets a check to run after each simulated event. The check returns the violation that it has found, or null. */
    public void setStepCheck(Supplier<@Nullable Violation> check) {
        stepCheck = check;
    }

    /**
     * Records an invariant violation without throwing. The first recorded violation is thrown after the current
     * simulated event, by the method that is running the simulation.
     */
    public void violated(Invariant invariant, String text) {
        violated(invariant, text, null);
    }

    public void violated(Invariant invariant, String text, @Nullable Throwable cause) {
        if (violation == null) {
            violation = new Violation(invariant, "at " + time() + ": " + text, cause);
        }
    }

    /** Runs the steps to their end before a recorded violation is thrown, so that they can check its consequences. */
    public void deferViolations(Runnable steps) {
        defersViolations = true;
        try {
            steps.run();
        } finally {
            defersViolations = false;
        }
        check();
    }

    private void check() {
        events.guard().check();
        if (violation == null) {
            violation = stepCheck.get();
        }
        if (violation != null && !defersViolations) {
            throw violation;
        }
    }

    /** Kills every process. */
    @Override
    public void close() {
        boolean entered = events.guard().takeOver();
        try {
            for (int host = 0; host < hosts.size(); host++) {
                kill(host);
            }
            outsiders.forEach(SimulatedMachine::kill);
        } finally {
            events.guard().leave(entered);
        }
    }

    public int numberOf(SimulatedMachine machine) {
        return IntStream.range(0, hosts())
                .filter(number -> host(number).equals(machine))
                .findFirst()
                .orElseThrow();
    }
}
