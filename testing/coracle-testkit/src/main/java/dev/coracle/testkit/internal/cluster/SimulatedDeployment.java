package dev.coracle.testkit.internal.cluster;

import dev.coracle.Codec;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftStatus;
import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.RaftNode;
import dev.coracle.node.StorageException;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.application.DiskStateMachineFactory;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.check.CallDeadlineChecker;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The simulated processes of one cluster, each of which runs a standalone member or a multi-group host. This class
 * starts the processes and records why each one stopped. As a {@link RaftGroupTracker}, it also tracks the Raft group
 * to which every process belongs.
 */
public abstract class SimulatedDeployment<C, R extends @Nullable Object> extends RaftGroupTracker<C, R>
        implements AutoCloseable {
    /**
     * How long a process stays alive after its member has stopped. In this time the process delivers the member's last
     * answers to the callers that are waiting for them.
     */
    private static final long LAST_ANSWERS_NANOS = 1_000_000;

    /**
     * The default size of one file of a member's Raft log. The size is small because all simulated disks are kept in
     * the test JVM's heap.
     */
    static final int SEGMENT_BYTES = 4 << 20;

    /** The outcome of the most recent start on one host. */
    private static final class Start {
        private boolean starting;
        private @Nullable Throwable failure;
        private @Nullable StopReason stopReason;
    }

    /** The blocking code that starts a member or a host. */
    interface Launch {
        void run() throws StartException, StorageException;
    }

    private final Map<Integer, Start> latest = new HashMap<>();
    private long starts;

    SimulatedDeployment(SimulationEnvironment processes, Codec<C> commands, Codec<R> results) {
        super(processes, new CallDeadlineChecker(processes::violated), processes::violated, commands, results);
    }

    /** Starts one of the initial members of a cluster, which are those on the hosts 0 to {@code count} - 1. */
    public abstract void startFirst(int host, int count);

    /**
     * Starts a member on {@code host}. If the host's disk has data, the member resumes from that data. Otherwise the
     * member asks to join the cluster that runs on the hosts {@code others}.
     *
     * @param replaces the id of an existing member that the joining member replaces, or 0 to replace none
     */
    public abstract void startJoining(int host, List<Integer> others, long replaces);

    /** Starts an orderly shutdown of the member on a host. Does not wait for the shutdown to finish. */
    public abstract void close(int host);

    /** Asks the member that runs on a host to leave. */
    public abstract CompletableFuture<?> leave(int host);

    /**
     * Asks the member on the host {@code asked} to remove the member {@code id}. Returns null if no member runs on that
     * host.
     */
    public abstract @Nullable CompletableFuture<?> remove(int asked, long id);

    /**
     * Requests the status that a host's health probes would see. Returns null if the host has not finished starting.
     */
    public @Nullable CompletableFuture<RaftStatus> status(int host) {
        Raft<?, ?, ?> raft = member(host);
        return raft == null
                ? null
                : calls().make(
                                processes.process(host),
                                "Raft.statusAsync/0",
                                SimulationTimeouts.REQUEST_TIMEOUT,
                                raft::statusAsync);
    }

    /** Returns the directory in which each process keeps its write-ahead log segments. */
    public abstract Path logDirectory();

    /** Returns the other groups that these processes host, in addition to this group. */
    public List<HostedGroupTracker<?, ?>> hostedGroups() {
        return List.of();
    }

    List<Member> firstMembers(int count) {
        raftChecker().onFirstVoters(LongStream.rangeClosed(1, count).boxed().collect(Collectors.toSet()));
        return IntStream.range(0, count)
                .mapToObj(i -> Member.voter(i + 1, processes.address(i)))
                .toList();
    }

    SimProcess boot(int host) {
        latest.put(host, new Start());
        starts++;
        return processes.boot(processes.host(host), turned -> afterTurn(host, turned));
    }

    /**
     * Starts a member by running {@code launch} on a thread of the host's newly created process. If the start fails,
     * reports a violation unless the failure is expected in this simulation.
     */
    void launch(int host, Launch launch) {
        SimProcess process = processes.process(host);
        Start start = latest(host);
        start.starting = true;
        processes.note("host " + host + ": a member starts");
        process.start(() -> {
            try {
                launch.run();
            } catch (StartException | StorageException e) {
                start.failure = e;
                if (String.valueOf(e.getMessage()).contains(", and this member has application version")) {
                    processes.violated(
                            Invariant.VERSIONS_SUFFICE, "host " + host + " was refused too late: " + e.getMessage());
                }
                skips().onStop(process.host(), String.valueOf(e.getMessage()), e.getCause());
                if (!isDamaged(host) && saysDamaged(String.valueOf(e.getMessage()))) {
                    processes.violated(
                            Invariant.SOUND_DISK_ACCEPTED, "host " + host + " refuses its disk: " + e.getMessage());
                }
                processes.note("host " + host + ": does not start: " + e.getMessage());
                process.after(0, () -> endProcess(host, process));
            }
            start.starting = false;
        });
    }

    void onStarted(int host, long id, CompletableFuture<StopReason> stopped) {
        SimProcess process = Objects.requireNonNull(processes.host(host).process());
        processes.note("host " + host + ": node " + id + " has started");
        var unused = stopped.thenAccept(reason -> {
            latest(host).stopReason = reason;
            checkStop(host, reason);
            processes.note(processes.address(host) + ": stops: " + reason.kind() + ", " + reason.text());
            process.after(LAST_ANSWERS_NANOS, () -> endProcess(host, process));
        });
    }

    private void endProcess(int host, SimProcess process) {
        if (!process.hasEnded()) {
            diskMachines().ifPresent(all -> all.onStopped(process.host()));
            hostedGroups().forEach(group -> group.diskMachines().ifPresent(all -> all.onStopped(process.host())));
            processes.kill(host);
        }
    }

    void closeBy(int host, String name, Runnable close) {
        var unused = calls().block(processes.process(host), name, SimulationTimeouts.RECOVERY_LIMIT, () -> {
            close.run();
            return true;
        });
    }

    /** Kills all simulated processes, and deletes the real temporary directories that on-disk state machines used. */
    @Override
    public void close() {
        try {
            processes.close();
        } finally {
            deleteRealFiles();
            hostedGroups().forEach(RaftGroupTracker::deleteRealFiles);
        }
    }

    private Start latest(int host) {
        var unused = processes.host(host);
        return latest.computeIfAbsent(host, absent -> new Start());
    }

    /** Tells whether the member on a host is still starting up. */
    public boolean isStarting(int host) {
        return latest(host).starting && processes.isUp(host);
    }

    /** Returns the exception thrown by the latest attempt to start a member on a host, or null if it threw none. */
    public @Nullable Throwable startFailure(int host) {
        return latest(host).failure;
    }

    /** Forgets a host's failed start. Call this once the cause has been fixed. */
    public void forgetStartFailure(int host) {
        latest(host).failure = null;
    }

    /**
     * Returns why the most recently started member on a host has stopped. Returns null if that member is still running,
     * or if its process was killed before the member could report a reason.
     */
    public @Nullable StopReason stopReason(int host) {
        return latest(host).stopReason;
    }

    /** Returns how often a member has been started, summed over all hosts. Restarts count too. */
    public long starts() {
        return starts;
    }

    String[] addresses(List<Integer> hosts) {
        return hosts.stream().map(processes::address).toArray(String[]::new);
    }

    /** Describes the state of each host, one line per host. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < processes.hosts(); i++) {

            RaftNode node = node(i);
            text.append("\n  ").append(i).append(": ");
            if (node != null) {
                text.append("node ").append(node.id()).append(' ').append(node.view());
            } else if (processes.isUp(i)) {
                text.append("starting");
            } else {
                text.append("down; ").append(stopReason(i)).append("; ").append(startFailure(i));
            }
        }
        hostedGroups().forEach(text::append);
        return text.toString();
    }

    /** Tells whether an error's text reports damaged or missing files, as opposed to a failed disk operation. */
    static boolean saysDamaged(String text) {
        return Stream.of(
                        "is corrupt",
                        "cannot be used",
                        "is damaged",
                        "is missing",
                        "holds no log",
                        DiskStateMachineFactory.DAMAGE)
                .anyMatch(text::contains);
    }

    /** Work that an operator does on a host's disk while no member runs there, such as restoring a backup. */
    public interface Maintenance {
        void run(World world) throws IOException, StartException, StorageException;
    }

    /** Runs {@code work} on a host's disk, in a temporary process. No member may be running on that host. */
    public void maintain(int host, Maintenance work) throws IOException, StartException, StorageException {
        SimulatedMachine machine = processes.host(host);
        try {
            work.run(processes.boot(machine).world());
        } finally {
            machine.kill();
        }
    }

    /**
     * Replaces a host's disk with {@code copy}, an earlier copy of the disk of member {@code id}. The copy may lack
     * votes and log entries that the member stored later. So this method turns off the checks that assume that a member
     * never forgets a vote or an entry.
     */
    public void putCopy(int host, SimDisk copy, long id) {
        processes.host(host).replaceDisk(copy);
        setDamaged(host, true);
        raftChecker().onCopy(id);
        hostedGroups().forEach(group -> group.onCopy(id));
    }
}
