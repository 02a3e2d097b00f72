package dev.coracle.examples.demo;

import com.fasterxml.jackson.databind.JsonNode;
import dev.coracle.examples.ChildJvmCommandBuilder;
import dev.coracle.examples.WorkingDirectories;
import dev.coracle.examples.bank.BankDemo;
import dev.coracle.examples.shards.ShardsDemo;
import dev.coracle.node.FileDisk;
import dev.coracle.server.Signals;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The {@code demo} command. It starts three members of the example key-value store (memstore), kills the leader halfway
 * through a thousand writes, and checks that no acknowledged write is lost.
 */
@Command(
        name = "demo",
        subcommands = {ShardsDemo.class, BankDemo.class},
        header = "Starts three members, kills the leader, and checks that no write is lost.",
        description = {
            "",
            "Starts three memstore processes, kills the leader during 1,000 writes, and restarts it."
                    + " Then checks that all three have the same state, with every acknowledged write. The cluster"
                    + " keeps running until you press Ctrl+C.",
            ""
        },
        exitCodeListHeading = "%nExit status:%n",
        exitCodeList = {
            "0:all checks passed",
            "1:a check failed, or the cluster could not be started",
            "2:invalid arguments",
            "130:interrupted before the checks were done",
        })
public final class Demo implements Callable<Integer> {
    private static final int KEYS = 1_000;
    private static final int INTERRUPTED = 130;
    private static final int PORT_ATTEMPTS = 5;
    private static final int POLL_MILLIS = 20;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final String mainClass;
    private final MemstoreHttpClient web = new MemstoreHttpClient(MemstoreHttpClient.PATIENT);
    /** The member processes. The shutdown hook's thread also reads this list. */
    private final List<MemstoreProcess> members = new CopyOnWriteArrayList<>();

    private final List<Row> table = new ArrayList<>();
    private @Nullable MemstoreProcess restarted;

    @Option(
            names = "--data-dir",
            paramLabel = "DIR",
            description =
                    "An empty directory for the data and the logs, which is kept; default: a fresh temporary one.")
    private @Nullable Path dataDirectory;

    @Option(names = "--exit", description = "Stops the cluster after the checks.")
    private boolean exits;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help message and exit.")
    @SuppressWarnings("unused") // Picocli reads this field by reflection.
    private boolean help;

    @Spec
    private CommandSpec spec;

    /** The process that was killed, its member ID, and the time of the kill. */
    private record Kill(MemstoreProcess victim, long id, long atNanos) {}

    /**
     * One row of the result table: what was checked, what was found, whether a required condition held, and how long it
     * took.
     */
    private record Row(
            String what,
            String found,
            @Nullable Boolean held,
            @Nullable Duration took) {}

    /** A condition that is polled until it holds. */
    @FunctionalInterface
    private interface Condition {
        boolean holds() throws InterruptedException, DemoFailedException;
    }

    /**
     * Creates the command, whose arguments picocli sets later.
     *
     * @param mainClass a class on this process's class path whose {@code main} takes {@code memstore} as its first
     *     argument
     */
    public Demo(String mainClass) {
        this.mainClass = mainClass;
    }

    @Override
    public Integer call() {
        try {
            return demonstrate(folder());
        } catch (IOException e) {
            spec.commandLine().getErr().println("demo: " + e);
            return CommandLine.ExitCode.SOFTWARE;
        }
    }

    private int demonstrate(Path folder) throws IOException {
        Signals.onStop(Thread.currentThread()::interrupt);
        // Also kill the member processes from a shutdown hook, in case the signal handler does not run. Some JVMs do
        // not support signal handlers.
        Runtime.getRuntime().addShutdownHook(new Thread(() -> members.forEach(MemstoreProcess::kill), "demo-kill"));
        int status = INTERRUPTED;
        try {
            status = run(folder) ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
            if (!exits) {
                offer();
                new CountDownLatch(1).await();
            }
        } catch (InterruptedException e) {
            // A signal interrupted the demo. Keep the exit status determined so far.
        } catch (IOException | DemoFailedException e) {
            status = CommandLine.ExitCode.SOFTWARE;
            print(String.valueOf(e.getMessage()));
            for (MemstoreProcess member : members) {
                print("The end of " + member.log() + ":\n" + member.tail().indent(2));
            }
        } finally {
            end();
        }
        boolean isInUse = false;
        for (MemstoreProcess member : members) {
            if (member.isDirectoryInUse()) {
                print(
                        "Member %d still runs, because the demo did not start its process. Stop it yourself.",
                        member.number());
                isInUse = true;
            }
        }
        if (status == CommandLine.ExitCode.SOFTWARE || dataDirectory != null || isInUse) {
            print("Data and logs are kept in " + folder);
        } else {
            WorkingDirectories.delete(folder);
        }
        return status;
    }

    private Path folder() throws IOException {
        if (dataDirectory == null) {
            return Files.createTempDirectory("coracle-demo-");
        }
        Files.createDirectories(dataDirectory);
        if (!new FileDisk().list(dataDirectory).isEmpty()) {
            throw new ParameterException(
                    spec.commandLine(), "--data-dir: " + dataDirectory + " is not empty, must be empty or new");
        }
        return dataDirectory;
    }

    private boolean run(Path folder) throws IOException, InterruptedException, DemoFailedException {
        long begin = System.nanoTime();
        print("Starting three members in " + folder);
        startMembers(folder);
        Duration startup = since(begin);
        printMembers(leader(members));

        try (ConcurrentWriteWorkload writers = new ConcurrentWriteWorkload(web, members, KEYS)) {
            table.addAll(writeAndKill(writers));
            table.addAll(verify(writers));
        }
        table.add(0, new Row("three members started", "", null, startup));
        printTable(since(begin));
        return table.stream().noneMatch(row -> Boolean.FALSE.equals(row.held));
    }

    /** Starts the members one by one, so that each gets its number as its ID. The first creates the cluster. */
    private void startMembers(Path folder) throws IOException, InterruptedException, DemoFailedException {
        for (int number = 1; number <= 3; number++) {
            members.add(new MemstoreProcess(
                    number,
                    folder.resolve("member-" + number),
                    folder.resolve("member-" + number + ".log"),
                    ChildJvmCommandBuilder.command(ChildJvmCommandBuilder.SMALL, mainClass)));
        }
        for (MemstoreProcess member : members) {
            startOnFreePorts(member);
        }
        await(
                "all three know three members",
                () -> all(member -> web.json(member, "/peers").size() == 3));
    }

    private void startOnFreePorts(MemstoreProcess process)
            throws IOException, InterruptedException, DemoFailedException {
        for (int attempt = 1; ; attempt++) {
            process.pickPorts();
            start(process);
            if (isReady(process)) {
                return;
            }
            if (!process.lostItsAddress() || attempt == PORT_ATTEMPTS) {
                throw new DemoFailedException("Member " + process.number() + " did not start.");
            }
        }
    }

    private void start(MemstoreProcess process) throws IOException {
        MemstoreProcess first = members.get(0);
        process.start(process == first ? List.of() : List.of("--peer-addr", first.raftAddress()));
    }

    /**
     * Waits until a member process responds to requests and reports a leader. Returns false if the process exits first.
     */
    private boolean isReady(MemstoreProcess process) throws InterruptedException, DemoFailedException {
        await(
                "member " + process.number() + " starts",
                () -> !process.isAlive() || web.leader(process).isPresent());
        return process.isAlive();
    }

    /**
     * Writes all keys, kills the leader when half of them are acknowledged, and records how the other members recover.
     */
    private List<Row> writeAndKill(ConcurrentWriteWorkload writers) throws InterruptedException, DemoFailedException {
        print("Writing %,d keys through all three", KEYS);
        long begin = System.nanoTime();
        CompletableFuture<Kill> kill = new CompletableFuture<>();
        writers.start(() -> {
            MemstoreProcess leader = leader(members);
            long id = id(leader);
            leader.kill();
            kill.complete(new Kill(leader, id, System.nanoTime()));
        });
        await("half of the writes are acknowledged", kill::isDone);
        Kill killed = kill.join();
        print(
                "  %,d are acknowledged: member %d, which leads, is killed (SIGKILL)",
                writers.acknowledged().size(), killed.victim.number());

        List<MemstoreProcess> survivors =
                members.stream().filter(member -> member != killed.victim).toList();
        await(
                "the others have a new leader",
                () -> any(survivors, member -> {
                    OptionalLong leader = web.leader(member);
                    return leader.isPresent() && leader.getAsLong() != killed.id;
                }));
        Duration leaderless = since(killed.atNanos);
        print("  member %d leads after %s", leader(survivors).number(), text(leaderless));

        boolean all = writers.await(TIMEOUT.toSeconds());
        Duration writing = since(begin);
        print(
                "  %,d are acknowledged: %d, %d and %d by members 1, 2 and 3; %d had to be sent again",
                writers.acknowledged().size(),
                writers.acknowledgedBy(0),
                writers.acknowledgedBy(1),
                writers.acknowledgedBy(2),
                writers.repeated());

        print("Starting member %d again", killed.victim.number());
        restarted = killed.victim;
        long restartNanos = System.nanoTime();
        catchUp(killed.victim, survivors);
        Duration caughtUp = since(restartNanos);
        print("  it has caught up after %s", text(caughtUp));
        return List.of(
                new Row("writes acknowledged", count(writers.acknowledged().size()), all, writing),
                new Row("writes sent again", String.valueOf(writers.repeated()), null, null),
                new Row("without a leader", "", null, leaderless),
                new Row("killed member back and caught up", "", true, caughtUp));
    }

    private void catchUp(MemstoreProcess victim, List<MemstoreProcess> survivors)
            throws InterruptedException, DemoFailedException {
        long target = web.json(leader(survivors), "/debug")
                .path("raft_log")
                .path("committed")
                .asLong();
        try {
            start(victim);
        } catch (IOException e) {
            throw new DemoFailedException("Member " + victim.number() + " cannot be started again: " + e);
        }
        await("member " + victim.number() + " catches up to index " + target, () -> {
            if (!victim.isAlive()) {
                throw new DemoFailedException("Member " + victim.number() + " did not start again");
            }
            return web.json(victim, "/debug").path("raft_log").path("applied").asLong(-1) >= target;
        });
    }

    /** Compares the states of the three members, and reads back every acknowledged key. */
    private List<Row> verify(ConcurrentWriteWorkload writers) throws InterruptedException {
        print("Comparing the three, and reading back what was acknowledged");
        Set<String> states = new LinkedHashSet<>();
        for (MemstoreProcess member : members) {
            JsonNode digest = web.json(member, "/digest");
            String hash = digest.path("sha256").asText("no answer");
            String state = digest.path("entries").asText("?") + " entries, SHA-256 " + hash;
            states.add(state);
            print("  member %d   %s", member.number(), state);
        }
        boolean equal = states.size() == 1 && states.iterator().next().startsWith(KEYS + " entries");

        long begin = System.nanoTime();
        List<Integer> lost = new ArrayList<>();
        for (int key : writers.acknowledged()) {
            // Read from the members in turn, because a write that one member has acknowledged must be visible on all of
            // them.
            MemstoreHttpClient.Answer answer = web.get(members.get(key % members.size()), "/store/" + key);
            if (!answer.isOk() || !answer.text().equals(ConcurrentWriteWorkload.value(key))) {
                lost.add(key);
            }
        }
        if (!lost.isEmpty()) {
            print("  lost: keys " + lost);
        }
        return List.of(
                new Row("states of the three", equal ? "equal" : "differ", equal, null),
                new Row(
                        "acknowledged writes read back",
                        count(writers.acknowledged().size() - lost.size()),
                        lost.isEmpty(),
                        since(begin)));
    }

    private void printTable(Duration total) {
        print("");
        for (Row row : table) {
            print(
                    "  %-34s %-18s %9s   %s",
                    row.what,
                    row.found,
                    row.took == null ? "" : text(row.took),
                    row.held == null ? "" : row.held ? "ok" : "FAILED");
        }
        print("  %-34s %-18s %9s", "altogether", "", text(total));
        print("");
    }

    private void offer() throws InterruptedException, DemoFailedException {
        MemstoreProcess leader = leader(members);
        // This member's page shows the demo's writes and its failover, and survives when the user kills the leader.
        MemstoreProcess follower = members.stream()
                .filter(member -> member != leader && member != restarted)
                .findFirst()
                .orElseThrow();
        print("The cluster stays up until Ctrl+C. See it at %s/ in a browser.", follower.url());
        printMembers(leader);
        print("Try in another terminal:");
        print("  curl -X PUT %s/store/1/hello", leader.url());
        print("  curl %s/store/1", follower.url());
        print("  ./coracle cluster status --at %s", follower.raftAddress());
        print("Kill the leader, start it again, and give it back the leadership:");
        print("  kill -9 %d", leader.pid());
        print("  ./coracle %s", leader.arguments().stream().map(Demo::quoted).collect(Collectors.joining(" ")));
        print("  curl -X POST %s/transfer_leader/%d", follower.url(), leader.number());
    }

    private void printMembers(MemstoreProcess leader) {
        for (MemstoreProcess member : members) {
            print(
                    "  member %d   process %d   raft %s   web %s%s",
                    member.number(),
                    member.pid(),
                    member.raftAddress(),
                    member.url(),
                    member == leader ? "   leads" : "");
        }
    }

    /** Quotes an argument for a POSIX shell, if necessary. */
    private static String quoted(String argument) {
        return argument.matches("[\\w./:-]+") ? argument : "'" + argument.replace("'", "'\\''") + "'";
    }

    /** Returns the leader's process, waiting until one of the {@code candidates} reports that it leads. */
    private MemstoreProcess leader(List<MemstoreProcess> candidates) throws InterruptedException, DemoFailedException {
        AtomicReference<@Nullable MemstoreProcess> found = new AtomicReference<>();
        await("one of the members leads", () -> {
            for (MemstoreProcess candidate : candidates) {
                OptionalLong leader = web.leader(candidate);
                // Accept only a member that names itself as leader, because the others' view may be stale.
                if (leader.isPresent() && leader.getAsLong() == id(candidate)) {
                    found.set(candidate);
                    return true;
                }
            }
            return false;
        });
        return Objects.requireNonNull(found.get());
    }

    private long id(MemstoreProcess member) throws InterruptedException {
        return web.json(member, "/debug").path("node_id").asLong();
    }

    /** A predicate that queries a member. */
    @FunctionalInterface
    private interface Question {
        boolean isTrueOf(MemstoreProcess member) throws InterruptedException;
    }

    private boolean all(Question question) throws InterruptedException {
        return !any(members, member -> !question.isTrueOf(member));
    }

    private static boolean any(List<MemstoreProcess> asked, Question question) throws InterruptedException {
        for (MemstoreProcess member : asked) {
            if (question.isTrueOf(member)) {
                return true;
            }
        }
        return false;
    }

    private void await(String what, Condition condition) throws InterruptedException, DemoFailedException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.holds()) {
            if (System.nanoTime() - deadline > 0) {
                throw new DemoFailedException("This did not happen within " + TIMEOUT.toSeconds() + " s: " + what);
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    /** Stops all member processes, and waits for them to exit. */
    private void end() {
        // Clear the interrupt flag, so that the waits below can run. The flag is set if an OS signal requested this
        // shutdown. A second signal can still interrupt the waits.
        Thread.interrupted();
        members.forEach(MemstoreProcess::stop);
        members.forEach(MemstoreProcess::awaitEnd);
    }

    private static Duration since(long beginNanos) {
        return Duration.ofNanos(System.nanoTime() - beginNanos);
    }

    private static String text(Duration duration) {
        long millis = duration.toMillis();
        return millis < 1_000 ? millis + " ms" : String.format(Locale.ROOT, "%.1f s", millis / 1e3);
    }

    private static String count(int found) {
        return String.format(Locale.ROOT, "%,d of %,d", found, KEYS);
    }

    private void print(String text) {
        spec.commandLine().getOut().println(text);
    }

    private void print(String format, Object... values) {
        print(String.format(Locale.ROOT, format, values));
    }
}
