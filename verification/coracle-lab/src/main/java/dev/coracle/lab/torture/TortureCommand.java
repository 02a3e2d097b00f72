package dev.coracle.lab.torture;

import dev.coracle.examples.ChildJvmCommandBuilder;
import dev.coracle.examples.WorkingDirectories;
import dev.coracle.lab.torture.ClusterTortureRun.Check;
import dev.coracle.lab.torture.ClusterTortureRun.NotHereException;
import dev.coracle.lab.torture.ExternalCommandRunner.ShellException;
import dev.coracle.lab.torture.host.ShardedMapClient;
import dev.coracle.lab.torture.host.TortureHostMain;
import dev.coracle.node.FileDisk;
import dev.coracle.server.Signals;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The {@code torture} command, which injects real faults into real processes. If the faults need mounts or virtual
 * networks, the test runs in a child process with private Linux namespaces. The operating system then removes those
 * mounts and networks, no matter how the child process ends.
 */
@Command(
        name = "torture",
        header = "Injects faults into real processes, and checks the results.",
        description = {
            "",
            "Starts memstore members, kills and pauses them, cuts their links and their power, fills"
                    + " their disks and fails their syncs, while clients write and read. Afterwards, all members"
                    + " must recover, agree and have every acknowledged write, and the clients' histories must be"
                    + " linearizable. Each backup must restore all writes that were acknowledged before it.",
            "",
            "The seed determines the schedule of faults, but not their outcome. Faults that need root or"
                    + " a missing program are listed and skipped.",
            ""
        },
        exitCodeListHeading = "%nExit status:%n",
        exitCodeList = {
            "0:all checks passed",
            "1:a check failed, or the members could not be started",
            "2:invalid arguments",
            "3:a requested fault or disk is not available on this machine",
            "130:interrupted",
        })
public final class TortureCommand implements Callable<Integer> {
    private static final int NOT_HERE = 3;
    private static final int INTERRUPTED = 130;
    private static final long MAX_MINUTES = 10_000;
    private static final String INSIDE = "--inside";
    private static final String CONFINED = "--confined";

    private final String mainClass;

    @Option(
            names = "--minutes",
            paramLabel = "M",
            description = "The duration in minutes, such as 0.5. Default: 1; with --lying-disk 0.25.")
    private @Nullable BigDecimal minutes;

    @Option(names = "--nodes", paramLabel = "N", description = "How many members, 3 to 5. Default: the seed decides.")
    private @Nullable Integer nodes;

    @Option(names = "--seed", paramLabel = "S", description = "The seed for the schedule of faults. Default: random.")
    private @Nullable Long seed;

    @Option(
            names = "--faults",
            paramLabel = "FAULT",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            description = "The faults to inject: ${COMPLETION-CANDIDATES}. Default: all that are available.")
    private @Nullable List<FaultType> faults;

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description = "An empty directory for disks and logs, which is kept; default: a fresh temporary one.")
    private @Nullable Path folder;

    @Option(
            names = "--lying-disk",
            description =
                    "Tests the checks: ignores syncs, and cuts the power of all members every six seconds. This run must fail.")
    private boolean isLying;

    @Option(
            names = "--upgrade-from",
            paramLabel = "JAR",
            description = "Tests a rolling upgrade from this older command-line jar, with a rollback of one member,"
                    + " instead of injecting faults.")
    private @Nullable Path older;

    @Option(names = "--on-disk", description = "The members keep their entries in RocksDB.")
    private boolean isOnDisk;

    @Option(
            names = "--hosts",
            description = "Tests hosts, 3 by default, with a map in " + ShardedMapClient.SHARDS
                    + " shards, and a bank. Only they get the faults SLOW_SYNC, REPLACE and DAMAGE (of one group's"
                    + " files). No backups are taken.")
    private boolean isOfHosts;

    @Option(
            names = "--moves",
            description =
                    "With --hosts, then 4 by default: each shard has three replicas, which are moved all the time.")
    private boolean hasMoves;

    @Option(
            names = "--entities",
            description = "With --hosts: the map and the bank are entities, and each process charges its own fee.")
    private boolean hasEntities;

    @Option(
            names = MultiGroupTortureSupport.AS_HOST,
            hidden = true,
            arity = "1..*",
            description = "This process is a tortured host.")
    private @Nullable List<String> hostArguments;

    @Option(
            names = "--store",
            description = "Tests members of a store, 3 by default, and processes that hold its locks and lead its"
                    + " elections. All are killed and paused, and write to a resource that checks tokens. The"
                    + " members have small heaps, and serve many waiters and stalled readers.")
    private boolean isOfStore;

    @Option(
            names = StoreProcessManager.PART,
            hidden = true,
            arity = "1..4",
            description = "This process is a member or a holder of a tortured store.")
    private @Nullable List<String> part;

    @Option(names = INSIDE, hidden = true, description = "This process is in namespaces of its own.")
    private boolean isInside;

    @Option(names = CONFINED, hidden = true, description = "Why there are no namespaces.")
    private @Nullable String confined;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help message and exit.")
    @SuppressWarnings("unused") // Only picocli uses this field. It stops parsing when the help option is given.
    private boolean help;

    @Spec
    private CommandSpec spec;

    /**
     * Creates the command.
     *
     * @param mainClass a class on this process's class path whose {@code main} takes a command name as its first
     *     argument
     */
    public TortureCommand(String mainClass) {
        this.mainClass = mainClass;
    }

    @Override
    public Integer call() throws IOException {
        require(nodes == null || (nodes >= 3 && nodes <= 5), "--nodes: " + nodes + " must be from 3 to 5");
        require(
                minutes == null || (minutes.signum() > 0 && minutes.compareTo(BigDecimal.valueOf(MAX_MINUTES)) <= 0),
                "--minutes: " + minutes + " must be greater than 0 and at most " + MAX_MINUTES);
        require(
                !isLying || faults == null,
                "--faults: cannot be given with --lying-disk, which selects its own faults");
        require(older == null || !isLying, "--upgrade-from: cannot be given with --lying-disk");
        require(
                older == null || faults == null,
                "--faults: cannot be given with --upgrade-from, which selects its own faults");
        require(older == null || Files.isRegularFile(older), "--upgrade-from: " + older + " is not a file");
        require(
                !isOfStore || (faults == null && !isLying && older == null),
                "--store: cannot be given with --faults, --lying-disk or --upgrade-from");
        require(
                !isOnDisk || (!isOfStore && older == null),
                "--on-disk: cannot be given with --store or --upgrade-from");
        require(!isOfHosts || (!isOfStore && older == null), "--hosts: cannot be given with --store or --upgrade-from");
        require(
                !hasMoves || (isOfHosts && (nodes == null || nodes > 3)),
                "--moves: needs --hosts, and more than 3 --nodes");
        require(!hasEntities || isOfHosts, "--entities: needs --hosts");
        for (FaultType fault : faults()) {
            require(isOfHosts || !fault.needsHosts(), "--faults: " + fault + " needs --hosts");
        }
        if (seed == null) {
            seed = ThreadLocalRandom.current().nextLong(1_000_000);
        }
        try {
            if (part != null) {
                StoreProcessManager.play(part, this::print);
                return CommandLine.ExitCode.OK;
            }
            if (hostArguments != null) {
                endWithInput(System.in, Thread.currentThread());
                print(TortureHostMain.run(hostArguments, isOnDisk, hasEntities));
                return CommandLine.ExitCode.SOFTWARE;
            }
            // Run the test in this process if it is already inside the private namespaces, or if namespaces are
            // unavailable. A test of the store needs no namespaces, because it injects faults only by sending signals.
            if (isInside || confined != null || isOfStore) {
                return torture();
            }
            List<String> unshare = unshare();
            try {
                List<String> trial = new ArrayList<>(unshare);
                trial.add("true");
                ExternalCommandRunner.run(trial);
            } catch (ShellException e) {
                confined = "no namespaces of our own: " + e.getMessage();
                return torture();
            }
            return again(unshare);
        } catch (InterruptedException e) {
            return INTERRUPTED;
        }
    }

    private void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new ParameterException(spec.commandLine(), otherwise);
        }
    }

    // ---- the outer process

    /**
     * Returns the command prefix that creates private mount, network and PID namespaces. All members die when the first
     * process in those namespaces exits.
     */
    private static List<String> unshare() throws InterruptedException {
        List<String> command = new ArrayList<>(
                List.of("unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"));
        String user;
        try {
            user = ExternalCommandRunner.run("id", "-u");
        } catch (ShellException e) {
            user = "";
        }
        if (!user.equals("0")) {
            command.add("--map-root-user");
        }
        return command;
    }

    /**
     * Runs this command again inside the private namespaces. That process exits when its standard input is closed, and
     * therefore also when this process is killed.
     */
    private int again(List<String> unshare) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(unshare);
        command.addAll(ChildJvmCommandBuilder.command(List.of(), mainClass));
        command.addAll(List.of("torture", INSIDE, "--seed", String.valueOf(seed)));
        if (minutes != null) {
            command.addAll(List.of("--minutes", minutes.toPlainString()));
        }
        if (nodes != null) {
            command.addAll(List.of("--nodes", String.valueOf(nodes)));
        }
        if (faults != null) {
            command.addAll(List.of(
                    "--faults",
                    String.join(",", faults.stream().map(FaultType::name).toList())));
        }
        if (folder != null) {
            command.addAll(List.of("--dir", folder.toString()));
        }
        if (isLying) {
            command.add("--lying-disk");
        }
        if (isOnDisk) {
            command.add("--on-disk");
        }
        if (isOfHosts) {
            command.add("--hosts");
        }
        if (hasMoves) {
            command.add("--moves");
        }
        if (hasEntities) {
            command.add("--entities");
        }
        if (older != null) {
            command.addAll(List.of("--upgrade-from", older.toString()));
        }
        Process inside = new ProcessBuilder(command)
                .redirectOutput(ProcessBuilder.Redirect.INHERIT)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        Signals.onStop(() -> {
            try {
                inside.getOutputStream().close();
            } catch (IOException e) {
                inside.destroy();
            }
        });
        return inside.waitFor();
    }

    // ---- the process that runs the test

    private int torture() throws IOException, InterruptedException {
        long chosen = seed == null ? 0 : seed;
        Path where = folder();
        int defaultNodes = hasMoves ? 4 : isOfStore || isOfHosts ? 3 : (int) Math.floorMod(chosen, 3L) + 3;
        ClusterTortureRun.Options asked = new ClusterTortureRun.Options(
                time(),
                nodes == null ? defaultNodes : nodes,
                chosen,
                faults(),
                isLying,
                isOnDisk,
                isOfHosts,
                hasMoves,
                hasEntities,
                older == null ? null : older.toRealPath(),
                where,
                mainClass,
                confined);
        TortureRun torture =
                isOfStore ? new StoreTortureRun(asked, this::print) : new ClusterTortureRun(asked, this::print);
        Thread main = Thread.currentThread();
        Signals.onStop(main::interrupt);
        if (isInside) {
            endWithInput(System.in, main);
        }
        // Kill the members on exit, in case this JVM cannot handle signals or other code calls System.exit.
        Runtime.getRuntime().addShutdownHook(new Thread(torture::kill, "torture-kill"));
        int status = INTERRUPTED;
        try {
            List<Check> checks = torture.run();
            long failed = checks.stream().filter(check -> !check.held()).count();
            print("again: ./coracle torture --seed " + chosen + options());
            status = failed == 0 ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
            keep(where, status);
            print(checks.size() - failed + " passed, " + failed + " failed");
            return status;
        } catch (InterruptedException e) {
            print("torture: interrupted; everything it started has ended");
            keep(where, status);
            return status;
        } catch (NotHereException e) {
            print("torture: " + e.getMessage());
            keep(where, NOT_HERE);
            return NOT_HERE;
        } catch (ShellException | IOException e) {
            spec.commandLine().getErr().println("torture: " + e.getMessage());
            keep(where, CommandLine.ExitCode.SOFTWARE);
            print("0 passed, 1 failed");
            return CommandLine.ExitCode.SOFTWARE;
        }
    }

    /** Interrupts the thread {@code main} when the stream {@code in} reaches its end. */
    static void endWithInput(InputStream in, Thread main) {
        Thread watch = new Thread(
                () -> {
                    try {
                        in.transferTo(OutputStream.nullOutputStream());
                    } catch (IOException e) {
                        // Treat a read error as the end of the stream.
                    }
                    main.interrupt();
                },
                "parent-watch");
        watch.setDaemon(true);
        watch.start();
    }

    private Duration time() {
        BigDecimal chosen = minutes != null ? minutes : new BigDecimal(isLying ? "0.25" : "1");
        return Duration.ofMillis(chosen.multiply(BigDecimal.valueOf(60_000)).longValue());
    }

    private Set<FaultType> faults() {
        if (isLying) {
            return EnumSet.of(FaultType.POWER_ALL);
        }
        return faults == null ? Set.of() : EnumSet.copyOf(faults);
    }

    /** Returns the command-line options that determine the fault plan, apart from the seed. */
    private String options() {
        return (nodes == null ? "" : " --nodes " + nodes)
                + (minutes == null ? "" : " --minutes " + minutes.toPlainString())
                + (faults == null
                        ? ""
                        : " --faults "
                                + String.join(
                                        ",",
                                        faults.stream().map(FaultType::name).toList()))
                + (isOfStore ? " --store" : "")
                + (isOfHosts ? " --hosts" : "")
                + (hasMoves ? " --moves" : "")
                + (hasEntities ? " --entities" : "")
                + (isOnDisk ? " --on-disk" : "")
                + (isLying ? " --lying-disk" : "")
                + (older == null ? "" : " --upgrade-from " + older);
    }

    private Path folder() throws IOException {
        if (folder == null) {
            return Files.createTempDirectory("coracle-torture-").toRealPath();
        }
        Files.createDirectories(folder);
        require(new FileDisk().list(folder).isEmpty(), "--dir: " + folder + " is not empty, must be empty or new");
        return folder.toRealPath();
    }

    private void keep(Path where, int status) throws IOException {
        if (status == CommandLine.ExitCode.SOFTWARE || folder != null) {
            print("Disks and logs are kept in " + where);
        } else {
            WorkingDirectories.delete(where);
        }
    }

    private void print(String text) {
        spec.commandLine().getOut().println(text);
    }
}
