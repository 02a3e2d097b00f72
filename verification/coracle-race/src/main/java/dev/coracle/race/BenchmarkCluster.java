package dev.coracle.race;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The processes of one benchmarked implementation in one round. Either one process runs all nodes and the client, or
 * each of them runs in a separate process. Every method throws a {@link BenchmarkFailedException} if a process has failed or
 * times out.
 */
public final class BenchmarkCluster implements AutoCloseable {
    /**
     * The timeout for starting a process or electing a leader. A measurement may also overrun its planned duration by
     * this much.
     */
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    /**
     * The newest Java version on which Aeron runs. Its library Agrona calls an internal JDK method that changed in Java
     * 25.
     */
    private static final int LAST_JAVA_OF_AERON = 24;

    private static final int ANSWER_POLL_MILLIS = 200;
    private static final int LEADER_POLL_MILLIS = 50;
    private static final int SETTLE_MILLIS = 1_000;

    private final BenchmarkProcessManager trials;
    private final BenchmarkPlan plan;
    private final SystemUnderTest contestant;
    private final int round;
    private final BenchmarkClusterConfig site;

    /** The nodes' processes in order of node number, followed by the client's process. */
    private final List<BenchmarkProcess> processes = new ArrayList<>();

    private @Nullable BenchmarkProcess killed;
    private @Nullable ProcessSuspender pause;
    private int leader;
    private int leaderChanges;

    /** Creates a cluster without starting it. */
    public BenchmarkCluster(BenchmarkProcessManager trials, BenchmarkPlan plan, SystemUnderTest contestant, int round)
            throws IOException, BenchmarkFailedException {
        this.trials = trials;
        this.plan = plan;
        this.contestant = contestant;
        this.round = round;
        site = trials.newSite(plan.timeouts(), plan.aeronIdle());
    }

    /** Starts the processes, and waits for a leader. */
    public void start() throws IOException, InterruptedException, BenchmarkFailedException {
        int java = Runtime.version().feature();
        if (contestant == SystemUnderTest.AERON && java > LAST_JAVA_OF_AERON) {
            throw new BenchmarkFailedException("aeron does not run on Java " + java
                    + ": set JAVA_HOME to Java 17 or 21, or leave it out with --only");
        }
        for (String nodes : nodesOfProcesses()) {
            processes.add(trials.start(BenchmarkJar.of(contestant).command(contestant, nodes, plan, site)));
        }
        for (BenchmarkProcess process : processes) {
            awaitAnswer(process, PATIENCE);
        }
        // Find the leader twice, with a pause in between. When nodes start together, their first leader is often
        // replaced quickly.
        findLeader();
        TimeUnit.MILLISECONDS.sleep(SETTLE_MILLIS);
        leader = findLeader();
    }

    private List<String> nodesOfProcesses() {
        if (contestant == SystemUnderTest.DISK) {
            return List.of("");
        }
        if (!plan.processes()) {
            return List.of("0,1,2");
        }
        boolean hasClient = plan.cellsOf(contestant).stream().anyMatch(cell -> cell.callers() == ClientLocation.CLIENT);
        return hasClient ? List.of("0", "1", "2", "") : List.of("0", "1", "2");
    }

    /** Runs a load for the given time, and returns the measurement. */
    public BenchmarkSample call(ClientLocation callers, BenchmarkRequestType request, LoadProfile load, Duration time)
            throws InterruptedException, BenchmarkFailedException {
        int target = target(callers);
        String answer =
                ask(target, new ChildProcessCommand.Call(target, request, load, time.toMillis()), PATIENCE.plus(time));
        followLeader();
        return BenchmarkSample.parse(answer);
    }

    /** Kills the leader's process, and returns how long it takes until a write succeeds again. */
    Duration killLeader(ClientLocation callers) throws InterruptedException, BenchmarkFailedException {
        int target = target(callers);
        killed = processOf(leader);
        ChildProcessCommand order =
                new ChildProcessCommand.Kill(target, killed.process().pid());
        return Duration.ofNanos(Long.parseLong(ask(target, order, PATIENCE.plus(FailoverTimeMeter.LIMIT))));
    }

    /**
     * Returns the node or client to which the load is sent. If the load goes to a follower, the two followers alternate
     * between benchmark rounds, because an implementation may serve one of them faster.
     */
    private int target(ClientLocation callers) {
        return switch (callers) {
            case LEADER -> leader;
            case FOLLOWER -> (leader + 1 + round % (BenchmarkNode.COUNT - 1)) % BenchmarkNode.COUNT;
            case ALL -> ChildProcessCommand.ALL_NODES;
            case CLIENT -> ChildProcessCommand.CLIENT;
        };
    }

    private BenchmarkProcess processOf(int target) {
        return processes.get(
                target == ChildProcessCommand.CLIENT || processes.size() == 1 ? processes.size() - 1 : target);
    }

    private void followLeader() throws InterruptedException, BenchmarkFailedException {
        int found = findLeader();
        if (found != leader) {
            leader = found;
            leaderChanges++;
        }
    }

    /** Returns how many of the workloads run so far have seen a change of leader. */
    int leaderChanges() {
        return leaderChanges;
    }

    private int findLeader() throws InterruptedException, BenchmarkFailedException {
        if (contestant == SystemUnderTest.DISK) {
            return 0;
        }
        long begin = System.nanoTime();
        while (System.nanoTime() - begin < PATIENCE.toNanos()) {
            for (int node = 0; node < BenchmarkNode.COUNT; node++) {
                if (Boolean.parseBoolean(ask(node, new ChildProcessCommand.Leads(node), PATIENCE))) {
                    return node;
                }
            }
            TimeUnit.MILLISECONDS.sleep(LEADER_POLL_MILLIS);
        }
        throw new BenchmarkFailedException(
                contestant.title() + " had no leader for " + PATIENCE.toSeconds() + " s and was ended");
    }

    private String ask(int target, ChildProcessCommand order, Duration limit)
            throws InterruptedException, BenchmarkFailedException {
        BenchmarkProcess process = processOf(target);
        process.tell(order.toLine());
        return awaitAnswer(process, limit);
    }

    private String awaitAnswer(BenchmarkProcess process, Duration limit)
            throws InterruptedException, BenchmarkFailedException {
        long begin = System.nanoTime();
        while (System.nanoTime() - begin < limit.toNanos()) {
            String answer = process.poll(ANSWER_POLL_MILLIS);
            for (BenchmarkProcess any : processes) {
                if (!any.equals(killed) && !any.process().isAlive()) {
                    throw new BenchmarkFailedException(contestant.title() + " " + any.failure());
                }
            }
            if (answer != null) {
                return answer;
            }
        }
        throw new BenchmarkFailedException(contestant.title() + " was not done after " + limit.toSeconds()
                + " s and was ended: leave it out with --only");
    }

    /** Suspends all processes, unless they are already suspended. */
    void pause() throws IOException {
        if (pause == null) {
            pause = new ProcessSuspender(systemProcesses());
        }
    }

    /** Resumes all processes if they are suspended. */
    void resume() throws IOException {
        if (pause != null) {
            pause.end();
            pause = null;
        }
    }

    private List<Process> systemProcesses() {
        return processes.stream().map(BenchmarkProcess::process).toList();
    }

    @Override
    public void close() throws IOException {
        resume();
        trials.discard(systemProcesses(), site);
    }
}
