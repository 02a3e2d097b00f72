package dev.coracle;

import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.foundation.records.SchemaChanges;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.directory.HostDirectoryReader;
import dev.coracle.internal.inspect.EntryPrinter;
import dev.coracle.internal.inspect.InspectedLog;
import dev.coracle.internal.inspect.LogFinder;
import dev.coracle.internal.inspect.MetadataPrinter;
import dev.coracle.internal.state.checkpoint.CheckpointDirectories;
import dev.coracle.node.Disk;
import dev.coracle.node.FileDisk;
import dev.coracle.node.StorageException;
import dev.coracle.wal.FileSnapshotStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Prints the log and metadata in a data directory, decoding commands with the application's codec. This class
 * implements the commands {@code describe logs} and {@code describe metadata}, and can be used in any application's
 * command line tool.
 *
 * <p>It reads Coracle data directories, bare write-ahead logs, and the directories of etcd and its raftexample. The
 * member may be running: the inspector only reads, takes no lock, and holds one entry in memory at a time.
 *
 * <p>{@link #logs} and {@link #metadata} return a process exit code: 0 for a healthy log, 1 for a damaged or unreadable
 * log, and 2 if there is no log. They pass diagnostic messages to their {@code notes} argument, one line at a time.
 * These messages give the log's location, and report any damage or incomplete last record. The last record may also
 * appear incomplete because a running member is still writing it.
 *
 * @param <C> the type of the commands
 */
public final class Inspector<C> {

    private final Codec<C> codec;
    private final EntryFormatter<? super C> formatter;
    private final @Nullable SnapshotFormatter snapshotFormatter;

    /**
     * The inspectors that handle the data directories of other applications, keyed by the string form of the
     * {@link ClusterKind}.
     */
    private final SortedMap<String, Inspector<?>> others;

    /**
     * The name of the group to show from a host's data directory, or null for the root group, which stores the
     * cluster's list of groups.
     */
    private final @Nullable String group;

    private final Disk disk = new FileDisk();

    /** Summarizes the contents of a state machine's snapshot for {@link Inspector#metadata}. */
    @FunctionalInterface
    public interface SnapshotFormatter {
        /**
         * Returns a one-line summary of the snapshot that the state machine wrote. The stream need not be read to the
         * end.
         */
        String format(InputStream state) throws IOException;
    }

    /**
     * The output options of an {@link Inspector}.
     *
     * @param raw whether to print data in hexadecimal as stored, instead of decoding it
     * @param json whether to print each entry, or all the metadata, as one line of JSON
     */
    public record Format(boolean raw, boolean json) {
        /** The default format, which prints decoded data as text tables. */
        public static final Format TABLE = new Format(false, false);
    }

    /** Creates an inspector that decodes commands with the given codec and prints them with the given formatter. */
    public Inspector(Codec<C> codec, EntryFormatter<? super C> formatter) {
        this(codec, formatter, null, new TreeMap<>(), null);
    }

    private Inspector(
            Codec<C> codec,
            EntryFormatter<? super C> formatter,
            @Nullable SnapshotFormatter snapshotFormatter,
            SortedMap<String, Inspector<?>> others,
            @Nullable String group) {
        this.codec = codec;
        this.formatter = formatter;
        this.snapshotFormatter = snapshotFormatter;
        this.others = others;
        this.group = group;
    }

    /**
     * Returns an inspector whose {@link #metadata} output also summarizes the latest snapshot of an in-memory state
     * machine.
     */
    public Inspector<C> withSnapshots(SnapshotFormatter snapshots) {
        return new Inspector<>(codec, formatter, snapshots, others, group);
    }

    /**
     * Returns an inspector that can also read the data directories of another application. It delegates to
     * {@code other} if a directory belongs to the given kind of cluster. If a directory does not record its kind, each
     * entry is decoded with this inspector's codec, or with the codec of {@code other} if that fails.
     */
    public Inspector<C> or(ClusterKind kind, Inspector<?> other) {
        SortedMap<String, Inspector<?>> more = new TreeMap<>(others);
        more.put(kind.toString(), other);
        return new Inspector<>(codec, formatter, snapshotFormatter, more, group);
    }

    /**
     * Returns an inspector that shows the named group in a {@link RaftHost}'s data directory. By default, an inspector
     * shows the root group, which stores the cluster's list of groups.
     *
     * @param name the group's name, such as {@code orders} or {@code carts/7}
     */
    public Inspector<C> group(String name) {
        return new Inspector<>(codec, formatter, snapshotFormatter, others, name);
    }

    /** Returns the inspectors whose codecs may be able to decode the given log, in the order in which to try them. */
    private List<Inspector<?>> candidates(InspectedLog found) {
        if (found.file() == null) {
            return List.of(this);
        }
        if (found.kind().equals(ApplicationKindCompatibility.HOST)) {
            return List.of(new Inspector<>(GroupCatalogueCommand.CODEC, GroupCatalogueCommand::toString));
        }
        return found.kind().equals(ApplicationKindCompatibility.NONE)
                ? Stream.concat(Stream.of(this), others.values().stream()).toList()
                : List.of(others.getOrDefault(found.kind(), this));
    }

    /**
     * Prints the log entries in the given index range, one per line in index order. Entries that have been overwritten
     * are omitted.
     *
     * @param directory a data directory or a log directory
     * @param format the output options
     * @param from the first index to print
     * @param to the last index to print
     * @param out receives the entries
     * @param notes receives diagnostic messages
     * @return an exit code: 0 for a healthy log, 1 for a damaged or unreadable log, 2 if there is no log
     */
    public int logs(Path directory, Format format, long from, long to, PrintWriter out, Consumer<String> notes) {
        return new LogFinder(disk, group).read(directory, notes, found -> {
            List<Function<byte[], Optional<String>>> decoders = new ArrayList<>();
            for (Inspector<?> candidate : candidates(found)) {
                SchemaChanges changes = SchemaChanges.of(
                                found.schema().declared(), CodecSchema.of(CodecSchema.COMMANDS, candidate.codec))
                        .misreading()
                        .without(found.schema().renames());
                if (changes.isEmpty()) {
                    decoders.add(candidate::decoded);
                } else {
                    notes.accept("the commands are not decoded, because their records have changed: " + changes.text());
                }
            }
            new EntryPrinter(found, decoders, format.raw, format.json).print(from, to, out);
        });
    }

    /**
     * Prints a member's hard state (term, vote and commit index), latest snapshot, membership and log index range. For
     * a host's directory, it also lists the groups.
     *
     * @param directory a data directory or a log directory
     * @param format the output options; the raw format prints member IDs instead of addresses
     * @param out receives the metadata
     * @param notes receives diagnostic messages
     * @return an exit code: 0 for a healthy log, 1 for a damaged or unreadable log, 2 if there is no log
     */
    public int metadata(Path directory, Format format, PrintWriter out, Consumer<String> notes) {
        return new LogFinder(disk, group).read(directory, notes, found -> {
            MetadataPrinter.Head head = MetadataPrinter.head(disk, found, state -> summary(state, found, notes), notes);
            out.print(
                    format.json
                            ? MetadataPrinter.json(found, head, notes)
                            : MetadataPrinter.text(found, head, format.raw, notes));
            out.flush();
        });
    }

    /**
     * Verifies the files of a {@link DiskStateMachine}'s latest checkpoint. The member may be running.
     *
     * @param snapshots the {@code snap} directory inside a data directory
     * @return a description of the first damage found, or an empty optional if the checkpoint is intact or there is
     *     none
     */
    public static Optional<String> findCheckpointDamage(Path snapshots) {
        Disk files = new FileDisk();
        return new CheckpointDirectories(files, FileSnapshotStore.forReading(files, snapshots, 0)).findDamage();
    }

    /**
     * Returns the directory of each replica in a {@link RaftHost}'s data directory, keyed by group name. A replica's
     * directory contains its snapshots and older log entries, and may not exist yet. The host may be running.
     *
     * @throws StorageException if the path is not a host's data directory, or its shared log or its list of groups
     *     cannot be read
     */
    public static Map<String, Path> groupDirectories(Path dataDirectory) throws StorageException {
        HostDirectoryReader host = HostDirectoryReader.read(new FileDisk(), dataDirectory);
        return host.groups().stream().collect(Collectors.toMap(name -> name, host::directoryOf));
    }

    private @Nullable String summary(InputStream state, InspectedLog found, Consumer<String> notes) {
        try {
            for (Inspector<?> candidate : candidates(found)) {
                if (candidate.snapshotFormatter != null) {
                    return candidate.snapshotFormatter.format(state);
                }
            }
        } catch (IOException | RuntimeException e) {
            // Report an unreadable snapshot only if the directory records which application wrote it. Otherwise, the
            // snapshot may simply belong to another application.
            if (!found.kind().equals(ApplicationKindCompatibility.NONE)) {
                notes.accept("the state in the newest snapshot cannot be read: " + e);
            }
        }
        return null;
    }

    private Optional<String> decoded(byte[] data) {
        try {
            return Optional.ofNullable(
                    ApplicationCodeInvoker.call(bytes -> formatter.format(codec.decode(bytes)), data));
        } catch (ApplicationCodeInvoker.FailedException e) {
            return Optional.empty();
        }
    }
}
