package dev.coracle.race;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Declares and validates the options of {@code race}, and converts them to a {@link BenchmarkPlan}. */
final class BenchmarkOptions {
    /** The help for {@code --dir}. */
    static final String DIRECTORY =
            "A directory on the file system to measure; default: the system's temporary directory.";

    private static final int MOST_ROUNDS = 100;
    private static final int MOST_SECONDS = 3_600;
    private static final int MOST_WARM = 10_000_000;
    private static final int MOST_RATE = 1_000_000;
    private static final int MOST_BYTES = 8_192;

    /**
     * The maximum request size when MicroRaft uses its SQLite store. That store puts 1,000 commands into one SQL
     * statement, and SQLite limits a statement to a million characters.
     */
    private static final int MOST_SQLITE_BYTES = 400;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    @Option(
            names = "--rounds",
            paramLabel = "NUMBER",
            defaultValue = "5",
            description = "How often each system is started, warmed up and measured, 1 to " + MOST_ROUNDS
                    + "; default ${DEFAULT-VALUE}.")
    private int rounds;

    @Option(
            names = "--turns",
            paramLabel = "NUMBER",
            description =
                    "Keeps all systems started, suspends the idle ones, and measures each this many times per round, 1 to "
                            + MOST_ROUNDS + ". By default a system is measured once and exits before the next starts.")
    private @Nullable Integer turns;

    @Option(
            names = "--in-flight",
            paramLabel = "NUMBER",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            defaultValue = "1,64,256,1024",
            description = "How many requests are in flight, 1 to " + LoadProfile.MOST_IN_FLIGHT
                    + "; each value is measured separately; default ${DEFAULT-VALUE}, and none with --rate.")
    private List<Integer> inFlight;

    @Option(
            names = "--rate",
            paramLabel = "NUMBER",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            description = "Requests per second, with random arrivals, 1 to " + MOST_RATE
                    + ", and a latency counts from when the request was due; each value is measured separately.")
    private List<Integer> rates = new ArrayList<>();

    @Option(
            names = "--callers",
            paramLabel = "PLACE",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            description =
                    "Where the callers are: leader, follower, all (members, in turn) or client; each value is"
                            + " measured separately; default leader, and client too if aeron takes part; with --failover client.")
    private @Nullable List<ClientLocation> callers;

    @Option(
            names = "--requests",
            paramLabel = "KIND",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            defaultValue = "write",
            description = "The request type: write or, for coracle, a linearizable read; each value is measured"
                    + " separately; default ${DEFAULT-VALUE}.")
    private List<BenchmarkRequestType> requests;

    @Option(
            names = "--size",
            paramLabel = "BYTES",
            defaultValue = "128",
            description = "The size of a command or query, 1 to " + MOST_BYTES + "; default ${DEFAULT-VALUE}.")
    private int size;

    @Option(
            names = "--seconds",
            paramLabel = "SECONDS",
            defaultValue = "5",
            description = "How long one measurement takes, 1 to " + MOST_SECONDS + "; default ${DEFAULT-VALUE}.")
    private int seconds;

    @Option(
            names = "--warm",
            paramLabel = "NUMBER",
            defaultValue = "100000",
            description = "The minimum number of warm-up requests, 0 to " + MOST_WARM + "; default ${DEFAULT-VALUE}.")
    private int warm;

    @Option(
            names = "--warm-seconds",
            paramLabel = "SECONDS",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            defaultValue = "15",
            description = "The minimum warm-up time, 0 to " + MOST_SECONDS
                    + "; shared by all caller locations and request types. With several values, the same processes"
                    + " are measured after each; default ${DEFAULT-VALUE}.")
    private List<Integer> warmSeconds;

    @Option(
            names = "--processes",
            description = "Each node runs in a process of its own, and so does a client. JIT compilation then takes"
                    + " longer, so use more --warm-seconds.")
    private boolean processes;

    @Option(
            names = "--failover",
            description = "Measures the time from kill -9 of the leader to the next acknowledged write, once in each"
                    + " round; implies --processes.")
    private boolean failover;

    @Option(
            names = "--only",
            paramLabel = "NAME",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            description = "The systems to measure, in this order; default all: coracle, jraft, aeron, microraft,"
                    + " microraft-file, ratis, and the baselines pipeline and disk.")
    private @Nullable List<SystemUnderTest> only;

    @Option(
            names = "--aeron-idle",
            paramLabel = "STRATEGY",
            defaultValue = "yield",
            description = "What Aeron's threads do without work: yield, backoff, sleep or spin; default"
                    + " ${DEFAULT-VALUE}, the fastest on two cores.")
    private AeronIdleStrategy aeronIdle;

    @Option(names = "--dir", paramLabel = "DIR", description = DIRECTORY)
    private @Nullable Path directory;

    /**
     * Returns the benchmark plan that the options describe.
     *
     * @throws ParameterException if the options are invalid
     */
    BenchmarkPlan plan() {
        requireRanges();
        List<SystemUnderTest> contestants = only == null ? List.of(SystemUnderTest.values()) : distinct(only);
        BenchmarkPlan plan = new BenchmarkPlan(
                contestants,
                callers(contestants),
                distinct(requests),
                loads(),
                size,
                seconds,
                warm,
                warmSeconds.stream().distinct().sorted().toList(),
                rounds,
                turns == null ? 1 : turns,
                mode(),
                processes || failover,
                aeronIdle);
        if (failover) {
            requireFailoverRules(plan);
        }
        requireContestantsFit(plan);
        return plan;
    }

    private List<ClientLocation> callers(List<SystemUnderTest> contestants) {
        if (callers != null) {
            return distinct(callers);
        }
        if (failover) {
            return List.of(ClientLocation.CLIENT);
        }
        return contestants.contains(SystemUnderTest.AERON)
                ? List.of(ClientLocation.LEADER, ClientLocation.CLIENT)
                : List.of(ClientLocation.LEADER);
    }

    private List<LoadProfile> loads() {
        if (failover) {
            return List.of(FailoverBenchmark.LIGHT_LOAD);
        }
        List<Integer> numbers = rates.isEmpty() || isGiven("--in-flight") ? inFlight : List.of();
        return Stream.concat(
                        numbers.stream().map(LoadProfile::inFlight),
                        rates.stream().map(LoadProfile::random))
                .distinct()
                .toList();
    }

    private BenchmarkPlan.Mode mode() {
        if (failover) {
            return BenchmarkPlan.Mode.FAILOVER;
        }
        return turns == null ? BenchmarkPlan.Mode.ONE_BY_ONE : BenchmarkPlan.Mode.SIDE_BY_SIDE;
    }

    private void requireRanges() {
        requireRange("--rounds", rounds, 1, MOST_ROUNDS, "more rounds make medians steadier");
        if (turns != null) {
            requireRange("--turns", turns, 1, MOST_ROUNDS, "more turns make medians steadier");
        }
        inFlight.forEach(number -> requireRange(
                "--in-flight", number, 1, LoadProfile.MOST_IN_FLIGHT, "some of the contestants take no more at once"));
        rates.forEach(rate -> requireRange("--rate", rate, 1, MOST_RATE, "one thread sends all requests"));
        requireRange("--size", size, 1, MOST_BYTES, "so that all commands in flight fit the contestants' queues");
        requireRange("--seconds", seconds, 1, MOST_SECONDS, "use --rounds to measure longer");
        requireRange("--warm", warm, 0, MOST_WARM, "100000 have most of the code compiled");
        warmSeconds.forEach(time ->
                requireRange("--warm-seconds", time, 0, MOST_SECONDS, "15 have the compiler of most contestants rest"));
    }

    private void requireRange(String option, int value, int least, int most, String advice) {
        if (value < least || value > most) {
            throw refusal(option, value, "must be from " + least + " to " + most + "; " + advice);
        }
    }

    private void requireFailoverRules(BenchmarkPlan plan) {
        for (String option : List.of("--turns", "--in-flight", "--rate", "--requests", "--seconds")) {
            if (isGiven(option)) {
                throw refusal(
                        option,
                        given(option),
                        "must be left out with --failover, which has its own load and one kill a round");
            }
        }
        if (plan.callers().contains(ClientLocation.LEADER)) {
            throw refusal(
                    "--callers",
                    "leader",
                    "must be follower or client with --failover; callers at the leader die with it");
        }
        if (plan.warmSeconds().size() > 1) {
            throw refusal(
                    "--warm-seconds",
                    given("--warm-seconds"),
                    "must be one number with --failover; a cluster loses its leader once");
        }
    }

    private void requireContestantsFit(BenchmarkPlan plan) {
        if (size > MOST_SQLITE_BYTES && !plan.cellsOf(SystemUnderTest.MICRORAFT).isEmpty()) {
            throw refusal(
                    "--size",
                    size,
                    "must be at most " + MOST_SQLITE_BYTES
                            + " for microraft, whose store fails with more; name the others with --only");
        }
        if (plan.processes() && plan.callers().contains(ClientLocation.ALL)) {
            throw refusal(
                    "--callers",
                    "all",
                    "must be leader, follower or client with --processes or --failover; one thread calls all members, so"
                            + " they share its process");
        }
        if (turns != null && !plan.cellsOf(SystemUnderTest.RATIS).isEmpty()) {
            throw refusal(
                    "--turns",
                    turns,
                    "must be left out for ratis, which steps down or shuts down after it was stopped;"
                            + " name the others with --only");
        }
        if (plan.cells().stream().noneMatch(BenchmarkConfiguration::exists)) {
            throw refusal(
                    "--only",
                    given("--only"),
                    "must name a contestant that has such callers, requests and loads: "
                            + plan.contestants().stream()
                                    .map(contestant -> "for " + contestant.title() + ", " + contestant.scope())
                                    .collect(Collectors.joining("; ")));
        }
    }

    /**
     * Returns the directory in which the benchmark creates its working directories.
     *
     * @throws ParameterException if that directory is not usable
     */
    Path directory() {
        return directory(spec, directory);
    }

    /**
     * Validates the value of a command's {@code --dir} option, and returns it. Returns the system's temporary directory
     * if the value is null.
     */
    static Path directory(CommandSpec spec, @Nullable Path directory) {
        if (directory == null) {
            return Path.of(System.getProperty("java.io.tmpdir"));
        }
        if (!(Files.isDirectory(directory) && Files.isWritable(directory))) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--dir: " + directory + " must be a folder in which you may write; create it or name another");
        }
        return directory;
    }

    private boolean isGiven(String option) {
        return spec.commandLine().getParseResult().hasMatchedOption(option);
    }

    private String given(String option) {
        return String.join(",", spec.findOption(option).originalStringValues());
    }

    private ParameterException refusal(String option, Object value, String rule) {
        return new ParameterException(spec.commandLine(), option + ": " + value + " " + rule);
    }

    private static <T> List<T> distinct(List<T> values) {
        return values.stream().distinct().toList();
    }
}
