package dev.coracle.race;

import dev.coracle.benchmarks.Machine;
import dev.coracle.race.effects.EffectsRaceCommand;
import dev.coracle.race.entities.EntitiesRaceCommand;
import dev.coracle.race.groups.GroupsRaceCommand;
import dev.coracle.race.store.StoreRaceCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The {@code race} command, which benchmarks Coracle against other Raft implementations. */
@Command(
        name = "race",
        subcommands = {
            StoreRaceCommand.class,
            GroupsRaceCommand.class,
            EffectsRaceCommand.class,
            EntitiesRaceCommand.class
        },
        description = {
            "Measures Coracle and other implementations of Raft under the same load on this machine.",
            "",
            "Each contestant is three durable nodes and their callers in a process that has nothing else to do; it"
                    + " acknowledges nothing before a majority has it on disk. The contestants take turns, and the table has"
                    + " the medians of the turns.",
        })
final class RaceCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help message and exit.")
    @SuppressWarnings("unused") // Picocli handles this option itself.
    private boolean help;

    @Mixin
    private RaceOptions options;

    /** Creates the command, whose options picocli sets later. */
    RaceCommand() {}

    /**
     * Runs the command and ends the process with its status: 0 for success, 1 if a contestant failed, 2 for arguments that
     * the command does not take.
     */
    public static void main(String[] arguments) {
        System.exit(commandLine().execute(arguments));
    }

    /** Returns the picocli command line that {@link #main} executes, with all its type converters. */
    static CommandLine commandLine() {
        return new CommandLine(new RaceCommand())
                .setCommandName("coracle race")
                .registerConverter(Contestant.class, title -> Titles.parse(Contestant.class, title))
                .registerConverter(Callers.class, title -> Titles.parse(Callers.class, title))
                .registerConverter(Request.class, title -> Titles.parse(Request.class, title))
                .registerConverter(
                        StoreRaceCommand.Part.class, title -> Titles.parse(StoreRaceCommand.Part.class, title))
                .registerConverter(
                        GroupsRaceCommand.Part.class, title -> Titles.parse(GroupsRaceCommand.Part.class, title))
                .registerConverter(
                        EffectsRaceCommand.Part.class, title -> Titles.parse(EffectsRaceCommand.Part.class, title))
                .registerConverter(
                        EntitiesRaceCommand.Part.class, title -> Titles.parse(EntitiesRaceCommand.Part.class, title))
                .registerConverter(AeronIdle.class, title -> Titles.parse(AeronIdle.class, title));
    }

    /** Returns the benchmark plan that the options describe. */
    Plan plan() {
        return options.plan();
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Plan plan = plan();
        Path parent = options.directory();
        Machine machine = Machine.here(parent);
        PrintWriter progress = spec.commandLine().getErr();
        Findings findings;
        boolean complete;
        try (Trials trials = new Trials(parent)) {
            if (plan.mode() == Plan.Mode.FAILOVER) {
                FailoverTable table = new FailoverTable(plan);
                complete = new FailoverRace(plan, trials, progress, table).run();
                findings = table;
            } else {
                Results results = new Results();
                complete = new Race(plan, trials, progress, results).run();
                findings = new ResultTable(plan, results);
            }
        }
        Report.print(plan, machine, findings, spec.commandLine().getOut());
        return complete ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
    }
}
