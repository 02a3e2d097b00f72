package dev.coracle.commands;

import dev.coracle.StartException;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.FileDisk;
import dev.coracle.node.StorageException;
import java.io.BufferedOutputStream;
import java.io.Console;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.UUID;
import picocli.CommandLine.Model.CommandSpec;

/** Writes a backup to its destination: a new file, a named pipe or standard output. */
final class BackupFileWriter {
    private static final int FILE_ATTEMPTS = 3;

    /** The bit mask for the file type in a file's mode ({@code S_IFMT} in stat(2)). */
    private static final int TYPE_MASK = 0xf000;

    private static final int TYPE_PIPE = 0x1000;

    private final CommandSpec command;
    private final Source source;

    /** Produces a backup and writes it to a stream. */
    interface Source {
        void writeTo(OutputStream out) throws IOException, StartException, StorageException;
    }

    BackupFileWriter(CommandSpec command, Source source) {
        this.command = command;
        this.source = source;
    }

    /**
     * Writes the backup to the given path, or to standard output if the path is {@code -}.
     *
     * @param repeatable whether a backup to a file is worth retrying after it has failed halfway
     */
    void write(Path path, boolean repeatable) throws IOException, StartException, StorageException {
        if (path.toString().equals("-")) {
            writeStandardOutput();
        } else if (isPipe(path)) {
            writeStream(path.toString(), Files.newOutputStream(path, StandardOpenOption.WRITE));
        } else {
            writeFile(path, repeatable ? FILE_ATTEMPTS : 1);
            command.commandLine().getOut().printf("%s: %s bytes%n", path, Files.size(path));
        }
    }

    private static boolean isPipe(Path path) throws IOException {
        return Files.exists(path)
                && path.getFileSystem().supportedFileAttributeViews().contains("unix")
                && ((int) Files.getAttribute(path, "unix:mode") & TYPE_MASK) == TYPE_PIPE;
    }

    private void writeStandardOutput() throws IOException, StartException, StorageException {
        if (isTerminal()) {
            throw new CommandFailedException(
                    "the standard output is a terminal, which would damage the backup: redirect it, and do not"
                            + " pass -t to docker, kubectl or ssh");
        }
        PrintStream out = System.out;
        // Redirect System.out to standard error while the backup is written to standard output. Otherwise, log output
        // from the application that embeds this command would corrupt the backup.
        System.setOut(System.err);
        try {
            writeStream("standard output", new CheckedOutput(out));
        } finally {
            System.setOut(out);
        }
    }

    @SuppressWarnings("SystemConsoleNull") // Before Java 22, System.console() returns null if there is no terminal.
    private static boolean isTerminal() {
        Console console = System.console();
        try {
            return console != null
                    && (boolean) Console.class.getMethod("isTerminal").invoke(console);
        } catch (ReflectiveOperationException beforeJava22) {
            return true;
        }
    }

    /** Writes the backup to a stream. There is no retry, because a stream cannot be rewound. */
    private void writeStream(String name, OutputStream stream) throws IOException, StartException, StorageException {
        ProgressReportingOutputStream out =
                new ProgressReportingOutputStream(stream, command.commandLine().getErr());
        try (out) {
            source.writeTo(out);
        } catch (IOException e) {
            throw new IOException(
                    name + " did not receive a complete backup: "
                            + out.failureOr(e).getMessage(),
                    e);
        }
        CliSubcommandBody.note(command, name + ": " + out.writtenBytes() + " bytes");
    }

    /**
     * Writes the backup to a new file atomically, through a temporary file. Like a data directory, the file is readable
     * only by its owner.
     */
    private void writeFile(Path file, int attempts) throws IOException, StartException, StorageException {
        if (Files.exists(file)) {
            throw new CommandFailedException(file + " already exists: name another file, or move it away");
        }
        Path folder = Objects.requireNonNull(file.toAbsolutePath().getParent());
        if (!Files.isDirectory(folder)) {
            throw new CommandFailedException("there is no directory " + folder);
        }
        Disk disk = new FileDisk();
        Path unfinished = folder.resolve(
                file.getFileName() + "." + Long.toHexString(UUID.randomUUID().getLeastSignificantBits()) + ".tmp");
        // Delete the temporary file in a shutdown hook too, because the finally block does not run on SIGTERM.
        unfinished.toFile().deleteOnExit();
        try {
            try (DiskFile created = disk.open(unfinished, Disk.Mode.CREATE_NEW)) {
                fetch(unfinished, created, attempts);
                created.sync();
            }
            Files.move(unfinished, file);
            disk.syncDirectory(folder);
        } finally {
            Files.deleteIfExists(unfinished);
        }
    }

    /**
     * Downloads a backup into the given file, and starts again if the sending member fails halfway. If that member
     * failed because its own files are damaged, it refuses the next request, so the retry goes to another member.
     */
    private void fetch(Path file, DiskFile handle, int attempts) throws IOException, StartException, StorageException {
        for (int attempt = 1; ; attempt++) {
            // Open the temporary file without the CREATE option, so that it is not created again after the shutdown
            // hook has deleted it.
            ProgressReportingOutputStream out = new ProgressReportingOutputStream(
                    new BufferedOutputStream(Files.newOutputStream(file, StandardOpenOption.TRUNCATE_EXISTING)) {
                        // The cluster records the time of the backup after the last flush.
                        @Override
                        public synchronized void flush() throws IOException {
                            super.flush();
                            handle.sync();
                        }
                    },
                    command.commandLine().getErr());
            try (out) {
                source.writeTo(out);
                return;
            } catch (IOException e) {
                if (!out.isIntactAndNotEmpty() || attempt == attempts) {
                    throw out.failureOr(e);
                }
                CliSubcommandBody.note(command, "the backup is restarting: " + e.getMessage());
            }
        }
    }

    /**
     * Wraps a {@link PrintStream} so that write errors are thrown instead of only recorded. Closing the wrapper leaves
     * the stream open.
     */
    private static final class CheckedOutput extends OutputStream {
        private final PrintStream out;

        CheckedOutput(PrintStream out) {
            this.out = out;
        }

        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            out.write(bytes, offset, length);
            // PrintStream hides write errors, so ask for them. The call also flushes the stream.
            if (out.checkError()) {
                throw new IOException("writing failed: the reader has exited, or the disk is full");
            }
        }
    }
}
