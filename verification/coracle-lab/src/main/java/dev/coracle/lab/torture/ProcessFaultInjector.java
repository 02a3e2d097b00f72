package dev.coracle.lab.torture;

import dev.coracle.examples.demo.MemstoreHttpClient;
import dev.coracle.lab.torture.ExternalCommandRunner.ShellException;
import dev.coracle.lab.torture.FaultSchedule.Step;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Injects the planned faults into the members, undoes each fault after its duration, and checks that no member exits
 * unexpectedly.
 *
 * <p>At most two faults are active at a time, on different members. A fault that affects all members waits until no
 * other fault is active. Most faults also wait until their member has recovered from its previous fault. Faults that
 * have not started when the run ends are skipped.
 */
final class ProcessFaultInjector {
    private static final int MAX_AT_ONCE = 2;
    private static final int TURN_MILLIS = 20;
    private static final int MAX_RESTARTS = 3;
    private static final Duration EIO_PATIENCE = Duration.ofSeconds(10);

    private final TortureEnvironment lab;
    private final List<ClusterMemberProcess> members;
    private final Path folder;
    private final Consumer<String> out;
    /** The HTTP client for use during faults. Its timeout is short because a member may be paused. */
    private final MemstoreHttpClient web = new MemstoreHttpClient(Duration.ofMillis(300));

    /**
     * The HTTP client for use while no fault is active. Its timeout is longer because a host queries all other hosts
     * before it responds.
     */
    private final MemstoreHttpClient patientWeb = new MemstoreHttpClient(Duration.ofSeconds(3));

    private final long beginNanos = System.nanoTime();
    private final List<Active> active = new ArrayList<>();
    private final Map<FaultType, Integer> done = new EnumMap<>(FaultType.class);
    private final List<String> ends = new ArrayList<>();
    private final List<String> survivors = new ArrayList<>();
    private int injectedErrors;
    private int refusals;
    private int traces;

    /** Undoes a fault. */
    @FunctionalInterface
    private interface Undo {
        void run() throws IOException, ShellException, InterruptedException;
    }

    private record Active(long untilNanos, List<ClusterMemberProcess> members, Undo undo) {}

    /**
     * Creates a fault injector for the given members.
     *
     * @param folder the directory for the traces of system calls
     * @param out receives a description of each action
     */
    ProcessFaultInjector(
            TortureEnvironment lab, List<ClusterMemberProcess> members, Path folder, Consumer<String> out) {
        this.lab = lab;
        this.members = members;
        this.folder = folder;
        this.out = out;
    }

    /** Returns how often each fault was injected. */
    Map<FaultType, Integer> done() {
        return done;
    }

    /** Describes each unexpected exit of a member: which member, after which fault, and its last output. */
    List<String> endsByThemselves() {
        return ends;
    }

    /** Describes the members that kept running after one of their syncs had failed. */
    List<String> survivorsOfErrors() {
        return survivors;
    }

    /** Returns how often a member refused to start because its disk was full. */
    int refusals() {
        return refusals;
    }

    /** Returns the number of sync failures that were injected. */
    int injectedErrors() {
        return injectedErrors;
    }

    /**
     * Executes the steps of the plan. Returns when the run is over and all faults have been undone.
     *
     * @param isOver tells from the elapsed time whether the run is over
     * @param progress called periodically
     */
    void run(List<Step> steps, Predicate<Duration> isOver, Runnable progress)
            throws IOException, ShellException, InterruptedException {
        int next = 0;
        while (!isOver.test(Duration.ofMillis(elapsedMillis()))) {
            undoWhatIsDue();
            if (next < steps.size() && elapsedMillis() >= steps.get(next).atMillis() && begin(steps.get(next))) {
                next++;
            }
            watch();
            progress.run();
            Thread.sleep(TURN_MILLIS);
        }
        while (!active.isEmpty()) {
            undo(active.remove(0));
        }
    }

    private long elapsedMillis() {
        return (System.nanoTime() - beginNanos) / 1_000_000;
    }

    private void undoWhatIsDue() throws IOException, ShellException, InterruptedException {
        List<Active> due = new ArrayList<>();
        for (Iterator<Active> each = active.iterator(); each.hasNext(); ) {
            Active one = each.next();
            if (System.nanoTime() - one.untilNanos >= 0) {
                each.remove();
                due.add(one);
            }
        }
        for (Active one : due) {
            undo(one);
        }
    }

    private static void undo(Active one) throws IOException, ShellException, InterruptedException {
        one.undo.run();
    }

    /** Records the members that have exited unexpectedly, and restarts them so that their recovery is tested too. */
    void watch() throws IOException, ShellException, InterruptedException {
        for (ClusterMemberProcess member : members) {
            member.look(web);
            if (member.hasEndedByItself()) {
                ends.add(member.name() + " ended by itself, status "
                        + member.process().exitStatus() + ", after "
                        + String.format(Locale.ROOT, "%.1f", elapsedMillis() / 1e3) + " s. Its last words:\n"
                        + member.process().tail().indent(4).stripTrailing());
                say(ends.get(ends.size() - 1));
                long times = ends.stream()
                        .filter(end -> end.startsWith(member.name()))
                        .count();
                member.kill();
                if (times <= MAX_RESTARTS) {
                    member.start();
                }
            }
        }
    }

    private boolean isFree(ClusterMemberProcess member, boolean hasAnswered) {
        return member.isUp(hasAnswered) && active.stream().noneMatch(one -> one.members.contains(member));
    }

    /** Starts a step's fault. Returns false if the step must wait. */
    private boolean begin(Step step) throws IOException, ShellException, InterruptedException {
        if (step.fault().isOfAll()) {
            if (!members.stream().allMatch(member -> isFree(member, !step.isEarly()))) {
                return false;
            }
            begin(step, members, "all");
            return true;
        }
        if (active.size() >= MAX_AT_ONCE || (step.fault().destroysData() && !allAreWhole())) {
            return false;
        }
        int first = step.onLeader() ? leaderOr(step.member()) : step.member();
        for (int i = 0; i < members.size(); i++) {
            ClusterMemberProcess member = members.get((first + i) % members.size());
            if (isFree(member, !step.isEarly())) {
                begin(step, List.of(member), member.name());
                return true;
            }
        }
        return false;
    }

    /**
     * Checks that no fault is active and that every member is a serving voter. Only then may a member's data be
     * destroyed.
     */
    private boolean allAreWhole() throws InterruptedException {
        return active.isEmpty()
                && ProcessPoller.all(
                        members,
                        member -> patientWeb.get(member.process(), "/digest").isOk());
    }

    private int leaderOr(int otherwise) throws InterruptedException {
        for (ClusterMemberProcess member : members) {
            if (isFree(member, true)) {
                // Trust only a member that names itself as the leader, because other members may have outdated
                // information.
                OptionalLong leader = web.leader(member.process());
                if (leader.isPresent() && leader.getAsLong() == member.index() + 1) {
                    return member.index();
                }
            }
        }
        return otherwise;
    }

    private void begin(Step step, List<ClusterMemberProcess> targets, String whom)
            throws IOException, ShellException, InterruptedException {
        FaultType fault = step.fault();
        ClusterMemberProcess target = targets.get(0);
        int here = target.index();
        int there = (here + step.others()) % members.size();
        String other = switch (fault) {
            case CUT -> " and member " + (there + 1);
            case ONE_WAY -> " to member " + (there + 1);
            default -> "";
        };
        say(String.format(Locale.ROOT, "%-9s %s%s%s", fault, whom, other, lasting(step)));
        Undo undo = switch (fault) {
            case KILL, KILL_ALL -> kill(targets);
            case PAUSE -> {
                target.pause();
                yield target::resume;
            }
            case POWER, POWER_ALL -> cutPower(targets);
            case FULL_DISK -> {
                target.volume().fill();
                yield () -> target.volume().free();
            }
            case KILL_FULL -> {
                target.volume().fill();
                target.kill();
                target.start();
                target.mayEnd();
                yield () -> {
                    target.volume().free();
                    if (!target.process().isAlive()) {
                        refusals++;
                        target.start();
                    } else {
                        target.mustRun();
                    }
                };
            }
            case EIO -> failSyncs(target);
            case CUT -> {
                net().cut(here, there);
                net().cut(there, here);
                yield () -> {
                    net().join(here, there);
                    net().join(there, here);
                };
            }
            case ONE_WAY -> {
                net().cut(here, there);
                yield () -> net().join(here, there);
            }
            case ISOLATE -> {
                forEachOther(here, one -> {
                    net().cut(here, one);
                    net().cut(one, here);
                });
                yield () -> forEachOther(here, one -> {
                    net().join(here, one);
                    net().join(one, here);
                });
            }
            case RESET -> {
                net().reset(here);
                yield () -> {};
            }
            case SLOW_LINK -> {
                net().slow(here);
                yield () -> net().hurry(here);
            }
            case SLOW_SYNC ->
                StraceFaultInjector.attach(
                        target.process().pid(), StraceFaultInjector.DELAY, folder.resolve("slow-" + ++traces))::detach;
            case REPLACE -> wipe(target);
            case DAMAGE -> {
                target.kill();
                target.volume().damageGroup(step.atMillis());
                target.start();
                yield () -> wipe(target).run();
            }
        };
        done.merge(fault, 1, Integer::sum);
        active.add(new Active(
                System.nanoTime() + Duration.ofMillis(step.holdMillis()).toNanos(), targets, undo));
    }

    private static String lasting(Step step) {
        return step.holdMillis() == 0 ? "" : String.format(Locale.ROOT, ", %.1f s", step.holdMillis() / 1e3);
    }

    private VirtualNetwork net() {
        return Objects.requireNonNull(lab.network(), "a fault of links without a network");
    }

    /** An action that {@code forEachOther} runs for each member except one. The argument is the member's index. */
    @FunctionalInterface
    private interface OnOther {
        void accept(int other) throws ShellException, InterruptedException;
    }

    private void forEachOther(int member, OnOther action) throws ShellException, InterruptedException {
        for (int other = 0; other < members.size(); other++) {
            if (other != member) {
                action.accept(other);
            }
        }
    }

    private static Undo kill(List<ClusterMemberProcess> targets) {
        targets.forEach(ClusterMemberProcess::kill);
        return () -> startAll(targets);
    }

    private static Undo wipe(ClusterMemberProcess target) throws IOException, ShellException, InterruptedException {
        target.kill();
        target.volume().wipe();
        return target::start;
    }

    private static void startAll(List<ClusterMemberProcess> targets)
            throws IOException, ShellException, InterruptedException {
        for (ClusterMemberProcess target : targets) {
            target.start();
        }
    }

    private static Undo cutPower(List<ClusterMemberProcess> targets) throws ShellException, InterruptedException {
        targets.forEach(ClusterMemberProcess::mayEnd);
        // Cut the disks' power before killing the processes, so that nothing they do in their last moments reaches the
        // disk.
        MemberDiskVolume.cutPower(
                targets.stream().map(ClusterMemberProcess::volume).toList());
        targets.forEach(ClusterMemberProcess::kill);
        for (ClusterMemberProcess target : targets) {
            target.volume().unmount();
            target.volume().mount();
        }
        return () -> startAll(targets);
    }

    /**
     * Makes the first fsync of each of the member's threads fail. Later fsyncs succeed. This imitates Linux, which
     * reports a failed page write only once.
     */
    private Undo failSyncs(ClusterMemberProcess target) throws IOException, ShellException, InterruptedException {
        target.mayEnd();
        StraceFaultInjector strace = StraceFaultInjector.attach(
                target.process().pid(), "error=EIO:when=1", folder.resolve("eio-" + ++traces));
        return () -> {
            boolean hasFailed = strace.injected() > 0;
            if (hasFailed) {
                injectedErrors++;
                long deadline = System.nanoTime() + EIO_PATIENCE.toNanos();
                while (target.process().isAlive() && System.nanoTime() - deadline < 0) {
                    Thread.sleep(TURN_MILLIS);
                }
                if (target.process().isAlive()) {
                    survivors.add(target.name() + " went on after a sync had failed");
                } else if (target.process().exitStatus() == 0) {
                    survivors.add(target.name() + " ended with status 0 after a sync had failed");
                }
            }
            strace.detach();
            target.kill();
            target.start();
        };
    }

    private void say(String text) {
        out.accept(String.format(Locale.ROOT, "%6.1f s  %s", elapsedMillis() / 1e3, text));
    }
}
