package dev.coracle.server;

import dev.coracle.HostClient;
import dev.coracle.RaftException;
import dev.coracle.commands.internal.OptionsFromEnvironment;
import dev.coracle.commands.internal.RaftClientOptions;
import dev.coracle.entities.EntityTransfer;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.FileDisk;
import dev.coracle.node.text.TerminalText;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * The base class of the {@code entities} subcommands that call {@link EntityTransfer}. They print messages to standard
 * error, because the exported data may go to standard output.
 */
@Command(
        exitCodeListHeading = "%nExit status:%n",
        exitCodeList = {"0:success", "1:the command failed", "2:invalid arguments"})
abstract class EntitiesTransferCommand implements Callable<Integer> {
    private static final long PROGRESS_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final Path STANDARD_STREAM = Path.of("-");

    @Spec
    private CommandSpec spec;

    @Mixin
    private RaftClientOptions client;

    @Mixin
    @SuppressWarnings("UnusedVariable") // Only picocli reads this field.
    private HelpOption help;

    private long printedNanos = System.nanoTime();

    /** Runs the operation, and returns the message about its success. */
    abstract String run(EntityTransfer transfer) throws IOException, InterruptedException;

    @Override
    public Integer call() throws InterruptedException {
        try (HostClient hosts =
                client.hosts().requestTimeout(Duration.ofSeconds(10)).open()) {
            print(run(EntityTransfer.of(hosts)));
            return ExitCode.OK;
        } catch (IllegalArgumentException e) {
            String text = String.valueOf(e.getMessage()).replaceFirst("^addresses: ", "--at: ");
            throw new ParameterException(spec.commandLine(), TerminalText.escape(text), e);
        } catch (IOException | RaftException e) {
            String cause = e instanceof NoSuchFileException
                    ? ": no such file or directory"
                    : e instanceof AccessDeniedException ? ": permission denied" : "";
            print(spec.root().name() + ": " + e.getMessage() + cause);
            return ExitCode.SOFTWARE;
        }
    }

    void print(String text) {
        spec.commandLine().getErr().println(TerminalText.escape(text));
        spec.commandLine().getErr().flush();
        printedNanos = System.nanoTime();
    }

    boolean isProgressDue() {
        return System.nanoTime() - printedNanos >= PROGRESS_NANOS;
    }

    LongConsumer progress(String verb) {
        return items -> {
            if (isProgressDue()) {
                print(items == 0 ? "preparing the shards" : items + " items " + verb);
            }
        };
    }

    @Command(
            name = "export",
            footer = "%nExample:%n  ${COMMAND-FULL-NAME} accounts accounts.jsonl --at 10.0.0.1:7000",
            description = "Writes all data of an entity type as JSON Lines.",
            preprocessor = OptionsFromEnvironment.class)
    static final class Export extends EntitiesTransferCommand {
        @Parameters(index = "0", paramLabel = "TYPE", description = "The name of the entity type, such as accounts.")
        private String type = "";

        @Parameters(
                index = "1",
                arity = "0..1",
                paramLabel = "FILE",
                description = "A new file, or - for standard output (the default).")
        private Path file = STANDARD_STREAM;

        @Override
        String run(EntityTransfer transfer) throws IOException {
            EntityTransfer.Summary summary;
            if (file.equals(STANDARD_STREAM)) {
                // Unlike System.out, this stream reports a full disk or a closed pipe.
                summary = transfer.exportTo(type, new FileOutputStream(FileDescriptor.out), progress("written"));
            } else if (Files.isRegularFile(file)) {
                throw new IOException(file + " already exists; name another file, or move it away");
            } else {
                summary = Files.exists(file) ? writeFile(transfer) : writeNewFile(transfer);
            }
            return "Exported " + summary.items() + " items of " + type + "."
                    + (summary.isFrozen()
                            ? ""
                            : " The type is not frozen, so the export is not a consistent snapshot.");
        }

        /**
         * Exports to a new file that only its owner can read, and syncs the file. If the export fails, a partial file
         * is kept; an import refuses such a file.
         */
        private EntityTransfer.Summary writeNewFile(EntityTransfer transfer) throws IOException {
            Disk disk = new FileDisk();
            try (DiskFile created = disk.open(file, Disk.Mode.CREATE_NEW)) {
                EntityTransfer.Summary summary = writeFile(transfer);
                created.sync();
                disk.syncDirectory(Objects.requireNonNull(file.toAbsolutePath().getParent()));
                return summary;
            } finally {
                if (Files.isRegularFile(file) && Files.size(file) == 0) {
                    Files.delete(file);
                }
            }
        }

        private EntityTransfer.Summary writeFile(EntityTransfer transfer) throws IOException {
            try (OutputStream out = Files.newOutputStream(file)) {
                return transfer.exportTo(type, out, progress("written"));
            }
        }
    }

    @Command(
            name = "import",
            description = "Loads an export, or a file of keys and states, into an empty entity type.",
            preprocessor = OptionsFromEnvironment.class)
    static final class Import extends EntitiesTransferCommand {
        @Parameters(index = "0", paramLabel = "TYPE", description = "The name of the entity type, such as accounts.")
        private String type = "";

        @Parameters(index = "1", paramLabel = "FILE", description = "The file, or - for standard input.")
        private Path file = STANDARD_STREAM;

        @Option(names = "--allow-unfrozen", description = "Accepts a file that was exported without a freeze.")
        private boolean allowUnfrozen;

        @Option(names = "--dry-run", description = "Checks the whole file, and stores nothing.")
        private boolean dryRun;

        @Override
        String run(EntityTransfer transfer) throws IOException {
            try (InputStream in = file.equals(STANDARD_STREAM) ? System.in : Files.newInputStream(file)) {
                EntityTransfer.Summary summary = dryRun
                        ? transfer.checkImport(type, in, allowUnfrozen, progress("read"))
                        : transfer.importFrom(type, in, allowUnfrozen, progress("read"));
                summary.warnings().forEach(warning -> print("warning: " + warning));
                if (dryRun) {
                    return "The file's " + summary.items() + " items can be imported into " + type
                            + ". Nothing was stored.";
                }
                return "The import of " + summary.items() + " items into " + type + " is complete."
                        + (summary.isFrozen() ? " Once all types are imported, run `coracle entities unfreeze`." : "");
            } catch (IOException e) {
                boolean isAboutContent = String.valueOf(e.getMessage()).startsWith("line ");
                throw isAboutContent && !file.equals(STANDARD_STREAM)
                        ? new IOException(file + ": " + e.getMessage(), e)
                        : e;
            }
        }
    }

    @Command(
            name = "freeze",
            description =
                    "Stops all entities from running commands, and waits until their events and messages are delivered.",
            preprocessor = OptionsFromEnvironment.class)
    static final class Freeze extends EntitiesTransferCommand {
        private static final long POLL_MILLIS = 200;

        @Option(names = "--wait", paramLabel = "SECONDS", description = "The maximum time to wait (default: 60).")
        private int waitSeconds = 60;

        @Override
        String run(EntityTransfer transfer) throws IOException, InterruptedException {
            long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(waitSeconds);
            for (List<String> pending = transfer.freeze(); !pending.isEmpty(); pending = transfer.freeze()) {
                if (System.nanoTime() - endNanos >= 0) {
                    pending.forEach(this::print);
                    throw new IOException("the entities are frozen, but the events and messages above are still in"
                            + " transit. Run this command again, or `coracle entities unfreeze`");
                } else if (isProgressDue()) {
                    print("waiting: " + pending.get(0));
                }
                Thread.sleep(POLL_MILLIS);
            }
            return "All entities are frozen, and their events and messages are delivered.";
        }
    }

    @Command(
            name = "unfreeze",
            description = "Lets all entities run commands again.",
            preprocessor = OptionsFromEnvironment.class)
    static final class Unfreeze extends EntitiesTransferCommand {
        @Option(
                names = "--force",
                description = "Unfreezes even if a type was exported during the freeze, or if an import is missing.")
        private boolean force;

        @Override
        String run(EntityTransfer transfer) throws IOException {
            transfer.unfreeze(force);
            return "The entities are no longer frozen.";
        }
    }
}
