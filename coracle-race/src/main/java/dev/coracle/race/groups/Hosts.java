package dev.coracle.race.groups;

import dev.coracle.race.AeronIdle;
import dev.coracle.race.Contestant;
import dev.coracle.race.Node;
import dev.coracle.race.Program;
import dev.coracle.race.Sample;
import dev.coracle.race.Site;
import dev.coracle.race.Timeouts;
import dev.coracle.race.TrialException;
import dev.coracle.race.TrialProcess;
import dev.coracle.race.Trials;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;

/** The child processes of one cluster of hosts, which the benchmark can query, kill and restart. */
final class Hosts implements AutoCloseable {
    static final String SMALL_HEAP = "-Xmx256m";

    private final Trials trials;
    private final Site site;
    private final List<List<String>> commands = new ArrayList<>();
    private final List<TrialProcess> processes = new ArrayList<>();

    private Hosts(Trials trials) throws IOException, TrialException {
        this.trials = trials;
        site = trials.newSite(Timeouts.USUAL, AeronIdle.YIELD);
    }

    /** Starts all hosts in one process, with the same heap size as the other single-process benchmarks. */
    static Hosts together(Trials trials, int groups) throws IOException, TrialException {
        Hosts hosts = new Hosts(trials);
        hosts.start(Program.SHARED_HEAP, "0,1,2", groups);
        return hosts;
    }

    /** Starts a process with a small heap for each host. */
    static Hosts apart(Trials trials, int groups) throws IOException, TrialException {
        Hosts hosts = new Hosts(trials);
        for (int number = 0; number < Node.COUNT; number++) {
            hosts.start(List.of(SMALL_HEAP, "-XX:+ExitOnOutOfMemoryError"), String.valueOf(number), groups);
        }
        return hosts;
    }

    private void start(List<String> jvmOptions, String numbers, int groups) throws IOException, TrialException {
        List<String> command = Program.of(Contestant.CORACLE)
                .command(jvmOptions, HostProcess.class, List.of(numbers, String.valueOf(groups)), site);
        commands.add(command);
        processes.add(trials.start(command));
    }

    List<String> addresses() {
        return site.addresses();
    }

    /** Waits until each process knows a leader of every group. */
    void awaitLeaders() throws InterruptedException, TrialException {
        for (int process = 0; process < processes.size(); process++) {
            awaitLeaders(process, 0);
        }
    }

    /**
     * Waits until the given process knows a leader for every group, and none of those leaders is on the host
     * {@code deadId}.
     */
    void awaitLeaders(int process, long deadId) throws InterruptedException, TrialException {
        processes.get(process).ask(HostProcess.Verb.AWAIT_LEADERS + " " + deadId, Duration.ZERO);
    }

    /**
     * Makes the first child process send commands to the groups' leaders, and returns the measurement. All hosts must
     * run in that one process.
     */
    Sample propose(int inFlight, Duration time) throws InterruptedException, TrialException {
        return Sample.parse(
                processes.get(0).ask(HostProcess.Verb.PROPOSE + " " + inFlight + " " + time.toMillis(), time));
    }

    /**
     * Measures requests like {@link #propose}, with two differences. A request may be sent through any host rather than
     * the leader's, and only {@code groups} of the groups receive requests.
     */
    Sample callAnywhere(HostProcess.Verb verb, int inFlight, int groups, Duration time)
            throws InterruptedException, TrialException {
        return Sample.parse(processes.get(0).ask(verb + " " + inFlight + " " + time.toMillis() + " " + groups, time));
    }

    /** Requests a metric from every process, and returns the maximum. */
    long most(HostProcess.Verb figure) throws InterruptedException, TrialException {
        return askAll(figure).getMax();
    }

    long sum(HostProcess.Verb figure) throws InterruptedException, TrialException {
        return askAll(figure).getSum();
    }

    private LongSummaryStatistics askAll(HostProcess.Verb figure) throws InterruptedException, TrialException {
        LongSummaryStatistics answers = new LongSummaryStatistics();
        for (TrialProcess process : processes) {
            answers.accept(Long.parseLong(process.ask(figure.name(), Duration.ZERO)));
        }
        return answers;
    }

    /** Kills a process with SIGKILL, without waiting for it to exit. */
    void kill(int process) {
        processes.get(process).process().destroyForcibly();
    }

    /** Restarts a killed process with its existing data files. */
    void restart(int process) throws IOException, InterruptedException, TrialException {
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
        trials.discard(processes.stream().map(TrialProcess::process).toList(), site);
    }
}
