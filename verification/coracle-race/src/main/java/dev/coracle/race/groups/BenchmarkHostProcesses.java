package dev.coracle.race.groups;

import dev.coracle.race.AeronIdleStrategy;
import dev.coracle.race.BenchmarkClusterConfig;
import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.race.BenchmarkJar;
import dev.coracle.race.BenchmarkNode;
import dev.coracle.race.BenchmarkProcess;
import dev.coracle.race.BenchmarkProcessManager;
import dev.coracle.race.BenchmarkSample;
import dev.coracle.race.ClusterTimeoutSettings;
import dev.coracle.race.SystemUnderTest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;

/** The child processes of one cluster of hosts, which the benchmark can query, kill and restart. */
final class BenchmarkHostProcesses implements AutoCloseable {
    static final String SMALL_HEAP = "-Xmx256m";

    private final BenchmarkProcessManager trials;
    private final BenchmarkClusterConfig site;
    private final List<List<String>> commands = new ArrayList<>();
    private final List<BenchmarkProcess> processes = new ArrayList<>();

    private BenchmarkHostProcesses(BenchmarkProcessManager trials) throws IOException, BenchmarkFailedException {
        this.trials = trials;
        site = trials.newSite(ClusterTimeoutSettings.USUAL, AeronIdleStrategy.YIELD);
    }

    /** Starts all hosts in one process, with the same heap size as the other single-process benchmarks. */
    static BenchmarkHostProcesses together(BenchmarkProcessManager trials, int groups)
            throws IOException, BenchmarkFailedException {
        BenchmarkHostProcesses hosts = new BenchmarkHostProcesses(trials);
        hosts.start(BenchmarkJar.SHARED_HEAP, "0,1,2", groups);
        return hosts;
    }

    /** Starts a process with a small heap for each host. */
    static BenchmarkHostProcesses apart(BenchmarkProcessManager trials, int groups)
            throws IOException, BenchmarkFailedException {
        BenchmarkHostProcesses hosts = new BenchmarkHostProcesses(trials);
        for (int number = 0; number < BenchmarkNode.COUNT; number++) {
            hosts.start(List.of(SMALL_HEAP, "-XX:+ExitOnOutOfMemoryError"), String.valueOf(number), groups);
        }
        return hosts;
    }

    private void start(List<String> jvmOptions, String numbers, int groups)
            throws IOException, BenchmarkFailedException {
        List<String> command = BenchmarkJar.of(SystemUnderTest.CORACLE)
                .command(jvmOptions, BenchmarkHostMain.class, List.of(numbers, String.valueOf(groups)), site);
        commands.add(command);
        processes.add(trials.start(command));
    }

    List<String> addresses() {
        return site.addresses();
    }

    /** Waits until each process knows a leader of every group. */
    void awaitLeaders() throws InterruptedException, BenchmarkFailedException {
        for (int process = 0; process < processes.size(); process++) {
            awaitLeaders(process, 0);
        }
    }

    /**
     * Waits until the given process knows a leader for every group, and none of those leaders is on the host
     * {@code deadId}.
     */
    void awaitLeaders(int process, long deadId) throws InterruptedException, BenchmarkFailedException {
        processes.get(process).ask(BenchmarkHostMain.Verb.AWAIT_LEADERS + " " + deadId, Duration.ZERO);
    }

    /**
     * Makes the first child process send commands to the groups' leaders, and returns the measurement. All hosts must
     * run in that one process.
     */
    BenchmarkSample propose(int inFlight, Duration time) throws InterruptedException, BenchmarkFailedException {
        return BenchmarkSample.parse(
                processes.get(0).ask(BenchmarkHostMain.Verb.PROPOSE + " " + inFlight + " " + time.toMillis(), time));
    }

    /**
     * Measures requests like {@link #propose}, with two differences. A request may be sent through any host rather than
     * the leader's, and only {@code groups} of the groups receive requests.
     */
    BenchmarkSample callAnywhere(BenchmarkHostMain.Verb verb, int inFlight, int groups, Duration time)
            throws InterruptedException, BenchmarkFailedException {
        return BenchmarkSample.parse(
                processes.get(0).ask(verb + " " + inFlight + " " + time.toMillis() + " " + groups, time));
    }

    /** Requests a metric from every process, and returns the maximum. */
    long most(BenchmarkHostMain.Verb figure) throws InterruptedException, BenchmarkFailedException {
        return askAll(figure).getMax();
    }

    long sum(BenchmarkHostMain.Verb figure) throws InterruptedException, BenchmarkFailedException {
        return askAll(figure).getSum();
    }

    private LongSummaryStatistics askAll(BenchmarkHostMain.Verb figure)
            throws InterruptedException, BenchmarkFailedException {
        LongSummaryStatistics answers = new LongSummaryStatistics();
        for (BenchmarkProcess process : processes) {
            answers.accept(Long.parseLong(process.ask(figure.name(), Duration.ZERO)));
        }
        return answers;
    }

    /** Kills a process with SIGKILL, without waiting for it to exit. */
    void kill(int process) {
        processes.get(process).process().destroyForcibly();
    }

    /** Restarts a killed process with its existing data files. */
    void restart(int process) throws IOException, InterruptedException, BenchmarkFailedException {
        processes.get(process).process().waitFor();
        processes.set(process, trials.start(commands.get(process)));
    }

    /** The processor time that the processes have used. */
    long processorNanos() {
        return processes.stream()
                .flatMap(host -> host.process().info().totalCpuDuration().stream())
                .mapToLong(Duration::toNanos)
                .sum();
    }

    @Override
    public void close() {
        trials.discard(processes.stream().map(BenchmarkProcess::process).toList(), site);
    }
}
