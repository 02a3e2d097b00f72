package dev.coracle.server;

import dev.coracle.HostClient;
import dev.coracle.RaftException;
import dev.coracle.commands.internal.OptionsFromEnvironment;
import dev.coracle.commands.internal.RaftClientOptions;
import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.EntityReport;
import dev.coracle.entities.MigrationReport;
import dev.coracle.node.text.TerminalText;
import dev.coracle.server.internal.entities.EntityJsonView;
import dev.coracle.server.internal.entities.EntityPrinter;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * The {@code entities} command, which gives operators access to {@link EntityAdmin}. It needs none of the application's
 * classes.
 */
@Command(
        name = "entities",
        header = "Inspects, migrates, exports and imports entities, and manages their pending work.",
        description = {
            "",
            "  coracle entities show accounts alice --at HOST:PORT",
            "  coracle entities parked accounts --at HOST:PORT",
            "",
            "If hosts check roles, these commands need coracle:administrator.",
            ""
        },
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            EntitiesCommand.Show.class,
            EntitiesListCommand.class,
            EntitiesCommand.Parked.class,
            EntitiesCommand.Repeat.class,
            EntitiesCommand.Discard.class,
            EntitiesCommand.Pause.class,
            EntitiesCommand.Resume.class,
            EntitiesCommand.Paused.class,
            EntitiesCommand.Migrate.class,
            EntitiesTransferCommand.Export.class,
            EntitiesTransferCommand.Import.class,
            EntitiesTransferCommand.Freeze.class,
            EntitiesTransferCommand.Unfreeze.class
        })
public final class EntitiesCommand {
    @Mixin
    @SuppressWarnings("UnusedVariable") // Only picocli reads this field.
    private HelpOption help;

    /** Creates the command, whose arguments picocli sets later. */
    public EntitiesCommand() {}

    @Command(
            exitCodeListHeading = "%nExit status:%n",
            exitCodeList = {"0:success", "1:the command failed", "2:invalid arguments"})
    abstract static class Operation implements Callable<Integer> {
        @Spec
        private CommandSpec spec;

        @Parameters(index = "0", paramLabel = "TYPE", description = "The name of the entity type, such as accounts.")
        private String type = "";

        @Option(
                names = "--copy",
                paramLabel = "GROUP",
                description = "Acts on a shard that was restored under this name.")
        private @Nullable String copy;

        @Mixin
        private RaftClientOptions client;

        @Mixin
        @SuppressWarnings("UnusedVariable") // Only picocli reads this field.
        private HelpOption help;

        abstract int run(EntityAdmin admin, PrintWriter out) throws IOException;

        @Override
        public Integer call() {
            try (HostClient hosts = client.hosts().open()) {
                return run(
                        copy == null ? EntityAdmin.of(hosts, type) : EntityAdmin.ofCopy(hosts, type, copy),
                        spec.commandLine().getOut());
            } catch (IllegalArgumentException e) {
                String text = String.valueOf(e.getMessage())
                        .replaceFirst("^addresses: ", "--at: ")
                        .replaceFirst("^limit: ", "--limit: ");
                throw new ParameterException(spec.commandLine(), TerminalText.escape(text), e);
            } catch (CompletionException | RaftException e) {
                return fail(String.valueOf(RaftException.of(e).getMessage()));
            } catch (IOException e) {
                return fail(String.valueOf(e.getMessage()));
            }
        }

        void note(String text) {
            spec.commandLine().getErr().println(spec.root().name() + ": " + TerminalText.escape(text));
        }

        int fail(String text) {
            note(text);
            return ExitCode.SOFTWARE;
        }
    }

    abstract static class Report extends Operation {
        @Option(names = "--json", description = "Prints a JSON object.")
        private boolean json;

        abstract void print(EntityAdmin admin, EntityPrinter printer) throws IOException;

        @Override
        int run(EntityAdmin admin, PrintWriter out) throws IOException {
            print(admin, new EntityPrinter(out, json));
            return ExitCode.OK;
        }
    }

    @Command(
            name = "show",
            description = "Prints an entity's shard, state, tables, timers, tasks and parked work.",
            preprocessor = OptionsFromEnvironment.class)
    static final class Show extends Report {
        @Parameters(
                index = "1",
                paramLabel = "KEY",
                description = "The entity's key. Put -- before one that begins with a hyphen.")
        private String key = "";

        @Override
        void print(EntityAdmin admin, EntityPrinter printer) throws IOException {
            EntityReport report = admin.inspect(key).join();
            EntityJsonView values;
            try {
                values = EntityJsonView.of(admin.inspectAsJson(key).join());
            } catch (CompletionException e) {
                values = EntityJsonView.unavailable(RaftException.of(e));
            }
            printer.print(report, values);
        }
    }

    @Command(
            name = "parked",
            description = "Lists the timers and messages that have failed or are paused, with their IDs and reasons.",
            preprocessor = OptionsFromEnvironment.class)
    static final class Parked extends Report {
        @Option(names = "--after", paramLabel = "ID", description = "Continues a list after this ID.")
        private String after = "";

        @Option(names = "--limit", paramLabel = "N", description = "The maximum number of items (default: 100).")
        private int limit = 100;

        @Option(
                names = "--failing-tasks",
                description = "Lists the tasks that are still being retried, instead of parked work.")
        private boolean failingTasks;

        @Override
        void print(EntityAdmin admin, EntityPrinter printer) throws IOException {
            if (failingTasks) {
                printer.print(admin.failingTasks(after, limit).join(), "No failing tasks were found.");
            } else {
                printer.print(admin.parked(after, limit).join(), "No parked work was found.");
            }
        }
    }

    abstract static class Change extends Operation {
        @Parameters(index = "1", paramLabel = "ID", description = "The ID that entities parked shows.")
        String id = "";

        int report(boolean wasParked, PrintWriter out, String done) {
            if (!wasParked) {
                return fail("nothing was changed: " + id
                        + " is not parked. It may have run or been discarded; list the parked work again");
            }
            out.println(done);
            return ExitCode.OK;
        }
    }

    @Command(
            name = "repeat",
            description =
                    "Retries parked work now, even if its class is paused, or ends the backoff of a failing task.",
            preprocessor = OptionsFromEnvironment.class)
    static final class Repeat extends Change {
        @Override
        int run(EntityAdmin admin, PrintWriter out) {
            return report(
                    admin.repeat(id).join(), out, "The work will be retried now. It stays parked if it fails again.");
        }
    }

    @Command(
            name = "discard",
            description =
                    "Permanently discards parked work or a failing task. The sender of a message runs its compensating command, if it has one.",
            preprocessor = OptionsFromEnvironment.class)
    static final class Discard extends Change {
        @Override
        int run(EntityAdmin admin, PrintWriter out) {
            return report(admin.discard(id).join(), out, "The work was discarded.");
        }
    }

    @Command(
            name = "paused",
            description = "Lists the paused command classes and task types.",
            preprocessor = OptionsFromEnvironment.class)
    static class Paused extends Operation {
        @Override
        int run(EntityAdmin admin, PrintWriter out) {
            List<String> names = admin.paused().join();
            names.forEach(name -> out.println(
                    "paused: " + (name.equals(EntityAdmin.ALL_CLASSES) ? "all classes" : TerminalText.escape(name))));
            if (names.isEmpty()) {
                out.println("Nothing is paused.");
            }
            return ExitCode.OK;
        }
    }

    abstract static class PauseChange extends Paused {
        @Parameters(
                index = "1",
                arity = "0..1",
                paramLabel = "CLASS",
                description = "A command's simple class name, or a task type (default: all).")
        String commandClass = EntityAdmin.ALL_CLASSES;
    }

    @Command(
            name = "pause",
            description = "Pauses timers, messages or tasks. Calls are not affected.",
            preprocessor = OptionsFromEnvironment.class)
    static final class Pause extends PauseChange {
        @Override
        int run(EntityAdmin admin, PrintWriter out) {
            admin.pause(commandClass).join();
            return super.run(admin, out);
        }
    }

    @Command(
            name = "resume",
            description = "Resumes work that was paused by an operator, or after it crashed leaders.",
            preprocessor = OptionsFromEnvironment.class)
    static final class Resume extends PauseChange {
        @Override
        int run(EntityAdmin admin, PrintWriter out) {
            boolean wasPaused = admin.resume(commandClass).join();
            int status = super.run(admin, out);
            return wasPaused ? status : fail("nothing was changed, because there is no such pause");
        }
    }

    @Command(
            name = "migrate",
            description =
                    "Rewrites stored values in the current schema, and reports whether declarations can be deleted.",
            preprocessor = OptionsFromEnvironment.class)
    static final class Migrate extends Operation {
        private static final long PROGRESS_NANOS = TimeUnit.SECONDS.toNanos(2);

        private long printedNanos = System.nanoTime();

        @Override
        int run(EntityAdmin admin, PrintWriter out) {
            MigrationReport report = admin.migrate(progress -> {
                        if (System.nanoTime() - printedNanos >= PROGRESS_NANOS) {
                            printedNanos = System.nanoTime();
                            print(progress, out);
                        }
                    })
                    .join();
            print(report, out);
            report.failures().forEach(text -> out.println("failed: " + TerminalText.escape(text)));
            report.neededDeclarations().forEach(text -> out.println("still needed: " + TerminalText.escape(text)));
            if (report.failed() > 0) {
                return fail(
                        report.failed() + " values cannot be converted, and are unchanged. Deploy a version that can"
                                + " convert them, and run this command again");
            }
            out.println(
                    report.declarationsCanBeDeleted()
                            ? "All declarations of former schemas can be deleted. Events and files were not checked:"
                                    + " keep the declarations that unpublished events, backups or exports need."
                            : "Stored results or waiting messages still need these declarations. The others can be"
                                    + " deleted. Run this command again after the idempotency keys have expired.");
            return ExitCode.OK;
        }

        private static void print(MigrationReport report, PrintWriter out) {
            out.println(report.finishedShards() + " of " + report.shards() + " shards done, " + report.scanned()
                    + " values read, " + report.rewritten() + " rewritten, " + report.failed() + " failed");
            out.flush();
        }
    }
}
