package dev.coracle.race;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The processes of one contestant in one round: one for everything, or one for each node and, if callers are there, one for
 * the client. Every method throws a {@link TrialException} if a process has failed or takes too long.
 */
public final class Cluster implements AutoCloseable {
    /** What a contestant has for its start, for an election, and for an order beside the time that the order names. */
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    /** Aeron's library Agrona calls an internal method of the JDK that Java 25 has changed. */
    private static final int LAST_JAVA_OF_AERON = 24;

    private static final int ANSWER_POLL_MILLIS = 200;
    private static final int LEADER_POLL_MILLIS = 50;
    private static final int SETTLE_MILLIS = 1_000;

    private final Trials trials;
    private final Plan plan;
    private final Contestant contestant;
    private final int round;
    private final Site site;

    /** Those of the nodes by their numbers, and the client's last. */
    private final List<TrialProcess> processes = new ArrayList<>();

    private @Nullable TrialProcess killed;
    private @Nullable Pause pause;
    private int leader;
    private int leaderChanges;

    /** A cluster that is not started yet. */
    public Cluster(Trials trials, Plan plan, Contestant contestant, int round) throws IOException, TrialException {
        this.trials = trials;
        this.plan = plan;
        this.contestant = contestant;
        this.round = round;
        site = trials.newSite(plan.timeouts(), plan.aeronIdle());
    }

    /** Starts the processes, and waits for a leader. */
    public void start() throws IOException, InterruptedException, TrialException {
        int java = Runtime.version().feature();
        if (contestant == Contestant.AERON && java > LAST_JAVA_OF_AERON) {
            throw new TrialException("aeron does not run on Java " + java
                    + ": set JAVA_HOME to Java 17 or 21, or leave it out with --only");
        }
        for (String nodes : nodesOfProcesses()) {
            processes.add(trials.start(Program.of(contestant).command(contestant, nodes, plan, site)));
        }
        for (TrialProcess process : processes) {
            awaitAnswer(process, PATIENCE);
        }
        // Nodes that start together may replace their first leader at once.
        findLeader();
        TimeUnit.MILLISECONDS.sleep(SETTLE_MILLIS);
        leader = findLeader();
    }

    private List<String> nodesOfProcesses() {
        if (contestant == Contestant.DISK) {
            return List.of("");
        }
        if (!plan.processes()) {
            return List.of("0,1,2");
        }
        boolean hasClient = plan.cellsOf(contestant).stream().anyMatch(cell -> cell.callers() == Callers.CLIENT);
        return hasClient ? List.of("0", "1", "2", "") : List.of("0", "1", "2");
    }

    /** Has callers make a load for so long. */
    public Sample call(Callers callers, Request request, Load load, Duration time)
            throws InterruptedException, TrialException {
        int target = target(callers);
        String answer = ask(target, new Order.Call(target, request, load, time.toMillis()), PATIENCE.plus(time));
        followLeader();
        return Sample.parse(answer);
    }

    /** Kills the leader's process, and returns the time until the callers have a write acknowledged. */
    Duration killLeader(Callers callers) throws InterruptedException, TrialException {
        int target = target(callers);
        killed = processOf(leader);
        Order order = new Order.Kill(target, killed.process().pid());
        return Duration.ofNanos(Long.parseLong(ask(target, order, PATIENCE.plus(Outage.LIMIT))));
    }

    /** The rounds take both followers in turn, since an implementation may prefer one of them. */
    private int target(Callers callers) {
        return switch (callers) {
            case LEADER -> leader;
            case FOLLOWER -> (leader + 1 + round % (Node.COUNT - 1)) % Node.COUNT;
            case ALL -> Order.ALL_NODES;
            case CLIENT -> Order.CLIENT;
        };
    }

    private TrialProcess processOf(int target) {
        return processes.get(target == Order.CLIENT || processes.size() == 1 ? processes.size() - 1 : target);
    }

    private void followLeader() throws InterruptedException, TrialException {
        int found = findLeader();
        if (found != leader) {
            leader = found;
            leaderChanges++;
        }
    }

    /** How often another node was the leader after a load than before it. */
    int leaderChanges() {
        return leaderChanges;
    }

    private int findLeader() throws InterruptedException, TrialException {
        if (contestant == Contestant.DISK) {
            return 0;
        }
        long begin = System.nanoTime();
        while (System.nanoTime() - begin < PATIENCE.toNanos()) {
            for (int node = 0; node < Node.COUNT; node++) {
                if (Boolean.parseBoolean(ask(node, new Order.Leads(node), PATIENCE))) {
                    return node;
                }
            }
            TimeUnit.MILLISECONDS.sleep(LEADER_POLL_MILLIS);
        }
        throw new TrialException(
                contestant.title() + " had no leader for " + PATIENCE.toSeconds() + " s and was ended");
    }

    private String ask(int target, Order order, Duration limit) throws InterruptedException, TrialException {
        TrialProcess process = processOf(target);
        process.tell(order.toLine());
        return awaitAnswer(process, limit);
    }

    private String awaitAnswer(TrialProcess process, Duration limit) throws InterruptedException, TrialException {
        long begin = System.nanoTime();
        while (System.nanoTime() - begin < limit.toNanos()) {
            String answer = process.poll(ANSWER_POLL_MILLIS);
            for (TrialProcess any : processes) {
                if (!any.equals(killed) && !any.process().isAlive()) {
                    throw new TrialException(contestant.title() + " " + any.failure());
                }
            }
            if (answer != null) {
                return answer;
            }
        }
        throw new TrialException(contestant.title() + " was not done after " + limit.toSeconds()
                + " s and was ended: leave it out with --only");
    }

    /** Stops all processes, if they run. */
    void pause() throws IOException {
        if (pause == null) {
            pause = new Pause(systemProcesses());
        }
    }

    /** Continues all processes, if they are stopped. */
    void resume() throws IOException {
        if (pause != null) {
            pause.end();
            pause = null;
        }
    }

    private List<Process> systemProcesses() {
        return processes.stream().map(TrialProcess::process).toList();
    }

    @Override
    public void close() throws IOException {
        resume();
        trials.discard(systemProcesses(), site);
    }
}
