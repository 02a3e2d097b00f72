package dev.coracle.wal.internal.tools;

import dev.coracle.node.Disk;
import dev.coracle.wal.dump.EtcdWalPrinter;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Prints a write-ahead log exactly as etcd 3.4.23 would read it, starting from the newest readable snapshot. The output
 * matches that of a Go program that calls etcd's {@code snap.Load}, {@code wal.OpenForRead} and {@code ReadAll}. This
 * class neither modifies nor locks the log, and does not load it into memory.
 */
public final class WalDump {
    private WalDump() {}

    /**
     * Prints the contents of a log as etcd would read them.
     *
     * @param disk the file system
     * @param log the directory of the log's segments
     * @param snapshots the directory of the log's snapshots, or null to read from index 0
     * @param out receives the output in UTF-8, and is not closed
     * @param notes receives the messages that etcd would write to its own log or to standard error
     * @return {@link WalVerdict#SOUND} if etcd would find no error
     * @throws IOException if the output cannot be written, or the log changed while it was being read
     */
    public static WalVerdict print(
            Disk disk, Path log, @Nullable Path snapshots, OutputStream out, Consumer<String> notes)
            throws IOException {
        return switch (EtcdWalPrinter.print(disk, log, snapshots, out, notes)) {
            case SOUND -> WalVerdict.SOUND;
            case DAMAGED -> WalVerdict.DAMAGED;
            case NO_LOG -> WalVerdict.NO_LOG;
        };
    }
}
