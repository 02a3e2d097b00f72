package dev.coracle.lab.torture;

import dev.coracle.lab.torture.ExternalCommandRunner.ShellException;
import dev.coracle.lab.torture.FaultSchedule.Step;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * Injects faults into a store's members and into the client processes that hold its locks. Faults are injected in
 * rounds.
 *
 * <p>In each round, a lock holder checks that it still holds its lock, and then waits just before writing to the
 * protected resource. This class then pauses or kills the holder's process, which also interrupts the process's watch
 * at an arbitrary point. Every second round also injects a fault into the store's members.
 */
final class StoreFaultInjector {
    /**
     * How long a dead holder's lock may stay taken while all members are available: the lease TTL, plus a margin for a
     * busy machine.
     */
    private static final Duration FREE_WITHIN = LockHolderProgram.LEASE.plusSeconds(8);

    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** The faults that can be injected into a process that holds a lock. They are used in turn. */
    private enum Harm {
        /** Suspends the holder with SIGSTOP until its lease has expired and another holder has written. */
        LONG_PAUSE,
        KILL,
        /** Suspends the lock holder with SIGSTOP for less than its lease TTL, so that it may keep its lock. */
        SHORT_PAUSE
    }

    /**
     * A process that holds a lock or the leadership of an election, and is waiting just before its write for a fault to
     * be injected.
     */
    private record Caught(ChildProcess holder, String name, long token) {}

    /** Undoes a fault that was injected into members. */
    @FunctionalInterface
    private interface Cure {
        void apply() throws IOException, ShellException, InterruptedException;
    }

    private final StoreProcessManager processes;
    private final LockReportCollector evidence;
    private final Consumer<String> out;
    private final SplittableRandom random;
    private final long seed;

    StoreFaultInjector(StoreProcessManager processes, LockReportCollector evidence, long seed, Consumer<String> out) {
        this.processes = processes;
        this.evidence = evidence;
        this.out = out;
        this.seed = seed;
        random = new SplittableRandom(seed);
    }

    /**
     * Injects faults in rounds, until the given time has passed and every kind of fault has been injected. Returns
     * false if a client process was told to acquire a lock, but did not acquire it in time.
     */
    boolean run(Duration time) throws IOException, ShellException, InterruptedException {
        Set<FaultType> faults = EnumSet.of(FaultType.KILL, FaultType.KILL_ALL, FaultType.PAUSE);
        // Take only the sequence of faults from the plan, and ignore the planned times. The rounds below decide when
        // each fault is injected.
        Iterator<Step> steps = FaultSchedule.of(seed, processes.members.size(), faults, time.plus(PATIENCE))
                .iterator();
        Harm[] harms = Harm.values();
        int leastRounds = Math.max(harms.length, 2 * faults.size());
        int holders = processes.holders.size();
        int victim = 0;
        long beginNanos = System.nanoTime();
        for (int round = 0; round < leastRounds || System.nanoTime() - beginNanos < time.toNanos(); round++) {
            // Pick a different process than in the last round. The last round's process may still be stalled, and would
            // then miss the instruction that this round sends.
            victim = (victim + random.nextInt(1, holders)) % holders;
            ChildProcess holder = processes.holders.get(victim);
            String name = random.nextBoolean() ? LockHolderProgram.LOCK : LockHolderProgram.ELECTION;
            holder.tell(name);
            if (!processes.await(PATIENCE, () -> evidence.isStalled(holder.name()))) {
                return false;
            }
            Caught caught = new Caught(holder, name, evidence.takeStalled(holder.name()));
            Harm harm = harms[round % harms.length];
            out.accept(String.format(
                    Locale.ROOT,
                    "%6.1f s  %s of %s, which has the %s with token %d",
                    (System.nanoTime() - beginNanos) / 1e9,
                    harm,
                    holder.name(),
                    name,
                    caught.token));
            Cure cure = round % 2 == 1 && steps.hasNext() ? hurtMembers(steps.next()) : () -> {};
            switch (harm) {
                case LONG_PAUSE -> pauseLong(caught, cure);
                case KILL -> kill(caught, cure);
                case SHORT_PAUSE -> pauseShortly(caught, cure);
            }
            processes.awaitMembers();
        }
        return true;
    }

    private Cure hurtMembers(Step step) throws ShellException, InterruptedException {
        ChildProcess chosen = processes.members.get(step.member());
        ChildProcess member = step.onLeader() ? processes.leader().orElse(chosen) : chosen;
        List<ChildProcess> victims = step.fault().isOfAll() ? processes.members : List.of(member);
        String whom = member.name() + (processes.leader().filter(member::equals).isPresent() ? ", the leader," : "");
        out.accept("          and " + step.fault() + (step.fault().isOfAll() ? "" : " of " + whom) + " for "
                + ClusterTortureRun.text(Duration.ofMillis(step.holdMillis())));
        long endNanos = System.nanoTime() + Duration.ofMillis(step.holdMillis()).toNanos();
        if (step.fault() == FaultType.PAUSE) {
            member.pause();
        } else {
            victims.forEach(ChildProcess::kill);
        }
        return () -> {
            processes.await(PATIENCE, () -> System.nanoTime() - endNanos >= 0);
            for (ChildProcess victim : victims) {
                if (step.fault() == FaultType.PAUSE) {
                    victim.resume();
                } else {
                    processes.restart(victim);
                }
            }
        };
    }

    private void pauseLong(Caught caught, Cure cure) throws IOException, ShellException, InterruptedException {
        caught.holder.pause();
        evidence.resources.paused(caught.name, caught.token);
        cure.apply();
        awaitSuccessor(caught);
        caught.holder.tell(LockHolderProgram.GO);
        caught.holder.resume();
        processes.await(PATIENCE, () -> evidence.resources.hasRefused(caught.name, caught.token));
    }

    private void kill(Caught caught, Cure cure) throws IOException, ShellException, InterruptedException {
        caught.holder.kill();
        long deathNanos = System.nanoTime();
        cure.apply();
        processes.awaitMembers();
        Duration allowed = FREE_WITHIN.plusNanos(System.nanoTime() - deathNanos);
        evidence.holds.died(caught.name, caught.token, deathNanos, allowed);
        awaitSuccessor(caught);
        processes.restart(caught.holder);
    }

    private void pauseShortly(Caught caught, Cure cure) throws IOException, ShellException, InterruptedException {
        caught.holder.pause();
        Thread.sleep(random.nextLong(LockHolderProgram.LEASE.toMillis()));
        caught.holder.resume();
        cure.apply();
        // Before letting the holder write, wait up to one lease TTL for another process to acquire the lock. If the
        // cluster has expired the lease but the holder has not noticed, the holder will then write with an outdated
        // fencing token, which exposes the bug.
        processes.await(LockHolderProgram.LEASE, () -> evidence.resources.isOvertaken(caught.name, caught.token));
        caught.holder.tell(LockHolderProgram.GO);
        awaitSuccessor(caught);
    }

    /**
     * Waits until another lock holder has written with a higher fencing token than {@code caught}. Returns normally on
     * a timeout, because the checks at the end of the run report that failure.
     */
    private void awaitSuccessor(Caught caught) throws IOException, ShellException, InterruptedException {
        processes.await(PATIENCE, () -> evidence.resources.isOvertaken(caught.name, caught.token));
    }
}
