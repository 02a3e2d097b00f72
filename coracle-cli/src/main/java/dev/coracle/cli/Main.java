package dev.coracle.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.coracle.ClusterKind;
import dev.coracle.benchmarks.BenchCommand;
import dev.coracle.commands.ClusterCommand;
import dev.coracle.commands.DescribeCommand;
import dev.coracle.commands.WalCommand;
import dev.coracle.commands.internal.OptionsFromEnvironment;
import dev.coracle.examples.demo.Demo;
import dev.coracle.examples.raftexample.Raftexample;
import dev.coracle.server.EntitiesCommand;
import dev.coracle.server.LocksCommand;
import dev.coracle.server.MemstoreCommand;
import dev.coracle.server.StoreCommand;
import dev.coracle.store.internal.facade.StoreInspector;
import java.io.PrintWriter;
import java.security.Security;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The entry point of the command line. */
public final class Main {
    /** The commands by name. {@link CoracleCommand.Headings} orders them in the help. */
    private static final Map<String, Supplier<Object>> COMMANDS = new LinkedHashMap<>();

    /** The commands that test Coracle itself. The launcher starts other programs for them, which are not shipped. */
    private static final List<String> CHECKOUT_COMMANDS =
            List.of("simulate", "torture", "conformance", "bench core", "race");

    private static final int NEEDS_CHECKOUT = 3;

    static {
        // The demo starts child processes, and so needs the name of the main class.
        COMMANDS.put("demo", () -> new Demo(Main.class.getName()));
        COMMANDS.put("store", () -> new StoreCommand(LoggingConfigurer::setLevels));
        COMMANDS.put("locks", LocksCommand::new);
        COMMANDS.put("entities", EntitiesCommand::new);
        COMMANDS.put("cluster", ClusterCommand::new);
        COMMANDS.put("tls", TlsCommand::new);
        COMMANDS.put(
                "describe",
                () -> new DescribeCommand(MemstoreCommand.inspector().or(ClusterKind.STORE, StoreInspector.create())));
        COMMANDS.put("wal", WalCommand::new);
        COMMANDS.put("memstore", () -> new MemstoreCommand(LoggingConfigurer::setLevels));
        COMMANDS.put("raftexample", Raftexample::new);
        COMMANDS.put("bench", BenchCommand::new);
    }

    private Main() {}

    /**
     * Runs one command and exits with its status: 0 for success, 1 for a failure, and 2 for invalid arguments. A command's
     * help may list further statuses.
     *
     * @param arguments the command's name, its options and operands
     */
    public static void main(String[] arguments) {
        runAndExit(Map.of(), arguments);
    }

    /** Does the same as {@link #main}, with further commands by name. */
    public static void runAndExit(Map<String, Supplier<Object>> added, String... arguments) {
        // Shorten the DNS cache. By default, the JVM would keep using a member's old IP address for 30 s after the
        // member has moved.
        if (Security.getProperty("networkaddress.cache.ttl") == null
                && System.getProperty("sun.net.inetaddr.ttl") == null) {
            Security.setProperty("networkaddress.cache.ttl", "2");
        }
        // Failed lookups are kept for 10 s. The JDK's own security file sets that, and so overrides the system
        // property.
        String negativeTtl = Security.getProperty("networkaddress.cache.negative.ttl");
        if (negativeTtl == null || negativeTtl.equals("10")) {
            Security.setProperty(
                    "networkaddress.cache.negative.ttl", System.getProperty("sun.net.inetaddr.negative.ttl", "2"));
        }
        // Netty's buffer events would initialize the Flight Recorder, which slows down every start.
        System.getProperties().putIfAbsent("io.netty.jfr.enabled", "false");
        try {
            LoggingConfigurer.configure(System.getenv("CORACLE_LOG"));
        } catch (IllegalArgumentException e) {
            System.err.println("coracle: " + e.getMessage());
            System.exit(CommandLine.ExitCode.USAGE);
        }
        int status = run(
                added, new PrintWriter(System.out, true, UTF_8), new PrintWriter(System.err, true, UTF_8), arguments);
        // Exit explicitly, because a command may leave threads running.
        LoggingConfigurer.stop();
        System.exit(status);
    }

    /** Runs one command in this process and returns its exit status. */
    static int run(PrintWriter out, PrintWriter err, String... arguments) {
        return run(Map.of(), out, err, arguments);
    }

    /** Runs one command in this process, with further commands by name, and returns its exit status. */
    public static int run(Map<String, Supplier<Object>> added, PrintWriter out, PrintWriter err, String... arguments) {
        String words = String.join(" ", arguments) + " ";
        for (String name : CHECKOUT_COMMANDS) {
            if (words.startsWith(name + " ") && !added.containsKey(arguments[0])) {
                err.println("coracle: '" + name
                        + "' tests Coracle itself, and needs a checkout of the sources. Run './coracle " + name
                        + "' there.");
                return NEEDS_CHECKOUT;
            }
        }
        Map<String, Supplier<Object>> commands = new LinkedHashMap<>(COMMANDS);
        commands.putAll(added);
        CommandLine program = new CommandLine(new CoracleCommand());
        Supplier<Object> wanted = arguments.length == 0 ? null : commands.get(arguments[0]);
        if (wanted != null) {
            // Register only the requested command. Loading the options of all commands would take longer than most
            // commands run.
            program.addSubcommand(arguments[0], narrow(wanted.get(), arguments.length > 1 ? arguments[1] : ""));
        } else if (!words.equals("--version ") && !words.equals("-V ")) {
            commands.forEach((name, command) -> program.addSubcommand(name, command.get()));
            program.addSubcommand(new AutoComplete.GenerateCompletion());
        }
        setVersion(program);
        ArgumentFileExpander files = new ArgumentFileExpander(program.getCommandSpec());
        program.setOut(out)
                .setErr(err)
                .setExpandAtFiles(false)
                .setParameterExceptionHandler((failure, ignored) -> onWrongArguments(failure, files.notes()))
                .setExecutionExceptionHandler(Main::onFailure);
        try {
            List<String> expanded = files.expand(arguments);
            OptionsFromEnvironment.requireReadable(expanded, program.getCommandSpec());
            return program.execute(expanded.toArray(String[]::new));
        } catch (CommandLine.ParameterException unreadable) {
            err.println("coracle: " + unreadable.getMessage());
            return CommandLine.ExitCode.USAGE;
        } catch (NoClassDefFoundError e) {
            if (!String.valueOf(e.getMessage()).startsWith("org/rocksdb/")) {
                throw e;
            }
            err.println("coracle: a state on disk needs RocksDB, which the archive leaves out for its size. Copy"
                    + " coracle-cli/target/lib/rocksdbjni-*.jar from a build into the lib directory");
            return CommandLine.ExitCode.SOFTWARE;
        }
    }

    /** Returns a stand-in for a command with only the named subcommand, or the command if it has no such subcommand. */
    private static Object narrow(Object command, String name) {
        Command declaration = command.getClass().getAnnotation(Command.class);
        for (Class<?> subcommand : declaration == null ? new Class<?>[0] : declaration.subcommands()) {
            if (subcommand.getAnnotation(Command.class).name().equals(name)) {
                return CommandLine.Model.CommandSpec.create().addSubcommand(name, new CommandLine(subcommand));
            }
        }
        return command;
    }

    private static void setVersion(CommandLine command) {
        command.getCommandSpec().versionProvider(new CoracleCommand.Version());
        command.getSubcommands().values().forEach(Main::setVersion);
    }

    /** Prints an argument error without the full usage text, which would scroll the error off the screen. */
    private static int onWrongArguments(CommandLine.ParameterException failure, List<String> notes) {
        CommandLine.Model.CommandSpec command = failure.getCommandLine().getCommandSpec();
        PrintWriter err = failure.getCommandLine().getErr();
        String text = String.valueOf(failure.getMessage());
        err.println(
                command.preprocessor() instanceof OptionsFromEnvironment options ? options.withSources(text) : text);
        notes.forEach(err::println);
        CommandLine cluster = command.subcommands().get("cluster");
        String first = failure instanceof CommandLine.UnmatchedArgumentException unknown
                ? unknown.getUnmatched().stream().findFirst().orElse("")
                : "";
        if (cluster != null && cluster.getSubcommands().containsKey(first)) {
            err.println("Did you mean: " + command.qualifiedName() + " cluster " + first + "?");
        } else {
            CommandLine.UnmatchedArgumentException.printSuggestions(failure, err);
        }
        if (!command.subcommands().isEmpty()) {
            err.println("Commands: " + String.join(", ", command.subcommands().keySet()));
        }
        err.println("See '" + command.qualifiedName() + " --help'.");
        return CommandLine.ExitCode.USAGE;
    }

    private static int onFailure(Exception failure, CommandLine command, CommandLine.ParseResult ignored) {
        PrintWriter err = command.getErr();
        err.println("coracle: " + command.getCommandName() + " failed unexpectedly");
        failure.printStackTrace(err);
        return CommandLine.ExitCode.SOFTWARE;
    }
}
