package dev.coracle.commands;

import dev.coracle.node.text.TerminalText;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Reads a backup from a file, a named pipe or standard input. The backup format has an explicit end marker, so a reader
 * never needs to reach the end of the stream. If it does, the backup is truncated, and this stream throws
 * {@link EOFException}.
 */
final class BackupFileReader extends InputStream {
    static final String DESCRIPTION = "The backup: a file, a named pipe, or - for the standard input.";

    private final Path path;
    private final InputStream in;
    private long readBytes;
    private boolean cutShort;

    BackupFileReader(Path path) {
        this.path = path;
        try {
            // Use FileInputStream, because the stream from Files.newInputStream tries to seek, which fails on a named
            // pipe.
            in = new BufferedInputStream(isStandardInput() ? System.in : new FileInputStream(path.toFile()));
        } catch (IOException e) {
            throw new CommandFailedException(
                    Files.notExists(path) ? "there is no file " + path : "cannot read " + e.getMessage());
        }
    }

    String name() {
        return isStandardInput() ? "standard input" : path.toString();
    }

    private boolean isStandardInput() {
        return path.toString().equals("-");
    }

    /**
     * Checks whether this is a backup of a cluster of multi-group hosts, by peeking at the first bytes without
     * consuming them.
     */
    boolean isOfHosts() throws IOException {
        byte[] magic = "CoraHost".getBytes(StandardCharsets.US_ASCII);
        in.mark(magic.length);
        byte[] found = readNBytes(magic.length);
        in.reset();
        readBytes = 0;
        return Arrays.equals(found, magic);
    }

    @Override
    public int read() throws IOException {
        return readNBytes(1)[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        int count = in.read(target, offset, length);
        if (count < 0) {
            cutShort = true;
            throw new EOFException(earlyEnd());
        }
        readBytes += count;
        return count;
    }

    boolean isStreamCutShort() {
        return cutShort && (isStandardInput() || !Files.isRegularFile(path));
    }

    /** Returns the exception that reports a failed restore to the user. */
    CommandFailedException failure(Exception cause) {
        return new CommandFailedException(TerminalText.escape(
                name() + ": " + (cutShort ? "nothing was restored: " + earlyEnd() : cause.getMessage())));
    }

    private String earlyEnd() {
        return "the backup ends too early, after " + readBytes
                + " bytes. It was truncated or is damaged: fetch it again, or take another";
    }

    @Override
    public void close() throws IOException {
        if (!isStandardInput()) {
            in.close();
        }
    }
}
