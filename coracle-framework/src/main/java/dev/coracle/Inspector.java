package dev.coracle;

import dev.coracle.internal.application.ApplicationCode;
import dev.coracle.internal.base.Kinds;
import dev.coracle.internal.catalogue.CatalogueCommand;
import dev.coracle.internal.checkpoint.Checkpoints;
import dev.coracle.internal.directory.StoredHost;
import dev.coracle.internal.inspect.EntryPrinter;
import dev.coracle.internal.inspect.FoundLog;
import dev.coracle.internal.inspect.LogFinder;
import dev.coracle.internal.inspect.MetadataPrinter;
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
 * Prints what nodes keep on disk, with the commands decoded by the application's own codec: the library behind
 * {@code describe logs} and {@code describe metadata}, for the command line of any application. It reads the data
 * directories of this framework, bare logs, and what etcd or its raftexample wrote, of nodes that run or do not. It only
 * reads, takes no lock, and holds no more than one entry at a time.
 *
 * <p>Both methods return the status to end the process with: 0 for a sound log, 1 for a damaged one or one that cannot be
 * read, 2 for no log. What is not part of the answer goes to {@code notes}, a line a call: where the log was found, a torn
 * tail (which the log of a running node may seem to have), damage.
 *
 * @param <C> the commands
 */
public final class Inspector<C> {

    private final Codec<C> codec;
    private final EntryFormatter<? super C> formatter;
    private final @Nullable SnapshotFormatter snapshotFormatter;

    /** The inspectors for other kinds of clusters, by the kind's text. */
    private final SortedMap<String, Inspector<?>> others;

    /** The group that is shown of a host; null for the root group. */
    private final @Nullable String group;

    private final Disk disk = new FileDisk();

    /** Sums up a state machine's snapshot. */
    @FunctionalInterface
    public interface SnapshotFormatter {
        /** Returns one line about the bytes that the state machine has written. It need not read them all. */
        String format(InputStream state) throws IOException;
    }

    /**
     * What is printed.
     *
     * @param raw whether data are printed as they are stored, in hex, instead of decoded
     * @param json whether each entry, or the whole of the metadata, is a JSON object on a line of its own
     */
    public record Format(boolean raw, boolean json) {
        /** Decoded, in tables. */
        public static final Format TABLE = new Format(false, false);
    }

    /** Decodes commands with {@code codec}, and prints them as {@code formatter} does. */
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

    /** Returns an inspector whose {@link #metadata} also sums up the newest snapshot of a state on the heap. */
    public Inspector<C> withSnapshots(SnapshotFormatter snapshots) {
        return new Inspector<>(codec, formatter, snapshots, others, group);
    }

    /**
     * Returns an inspector that leaves the directories of one kind of cluster to another inspector. In a directory that records
     * no kind, the other one decodes what this one cannot.
     */
    public Inspector<C> or(ClusterKind kind, Inspector<?> other) {
        SortedMap<String, Inspector<?>> more = new TreeMap<>(others);
        more.put(kind.toString(), other);
        return new Inspector<>(codec, formatter, snapshotFormatter, more, group);
    }

    /**
     * Returns an inspector that shows one group of a {@link RaftHost}'s directory, and not its root group.
     *
     * @param name such as {@code orders} or {@code carts/7}
     */
    public Inspector<C> group(String name) {
        return new Inspector<>(codec, formatter, snapshotFormatter, others, name);
    }

    /** The inspectors to try on a log, in order. */
    private List<Inspector<?>> candidates(FoundLog found) {
        if (found.file() == null) {
            return List.of(this);
        }
        if (found.kind().equals(Kinds.HOST)) {
            return List.of(new Inspector<>(CatalogueCommand.CODEC, CatalogueCommand::toString));
        }
        return found.kind().equals(Kinds.NONE)
                ? Stream.concat(Stream.of(this), others.values().stream()).toList()
                : List.of(others.getOrDefault(found.kind(), this));
    }

    /**
     * Prints the entries on disk that still count, one a line, by index.
     *
     * @param directory a data directory or a log
     * @param format how
     * @param from the first index that is wanted
     * @param to the last index that is wanted
     * @param out gets the entries
     * @param notes gets what there is to say besides
     * @return the status for the process
     */
    public int logs(Path directory, Format format, long from, long to, PrintWriter out, Consumer<String> notes) {
        return new LogFinder(disk, group).read(directory, notes, found -> {
            List<Function<byte[], Optional<String>>> decoders = new ArrayList<>();
            candidates(found).forEach(candidate -> decoders.add(candidate::decoded));
            new EntryPrinter(found, decoders, format.raw, format.json).print(from, to, out);
        });
    }

    /**
     * Prints the hard state, the newest snapshot, the members and what the log spans. Of a host, it also lists the groups.
     *
     * @param directory a data directory or a log
     * @param format how; raw numbers of members instead of their addresses
     * @param out gets the answer
     * @param notes gets what there is to say besides
     * @return the status for the process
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
     * Verifies the files of a {@link DiskStateMachine}'s newest checkpoint. The member may be running.
     *
     * @param snapshots the folder {@code snap} of a data directory
     * @return the first fault; empty if there is none, or no checkpoint
     */
    public static Optional<String> findCheckpointDamage(Path snapshots) {
        Disk files = new FileDisk();
        return new Checkpoints(files, FileSnapshotStore.forReading(files, snapshots, 0)).findDamage();
    }

    /**
     * Returns the directory of each group that a {@link RaftHost} has a replica of, by name. It holds the replica's snapshots
     * and older entries, and may not exist yet. The host may be running.
     *
     * @throws StorageException if this is no host's directory, or its journal or root group cannot be read
     */
    public static Map<String, Path> groupDirectories(Path dataDirectory) throws StorageException {
        StoredHost host = StoredHost.read(new FileDisk(), dataDirectory);
        return host.groups().stream().collect(Collectors.toMap(name -> name, host::directoryOf));
    }

    private @Nullable String summary(InputStream state, FoundLog found, Consumer<String> notes) {
        try {
            for (Inspector<?> candidate : candidates(found)) {
                if (candidate.snapshotFormatter != null) {
                    return candidate.snapshotFormatter.format(state);
                }
            }
        } catch (IOException | RuntimeException e) {
            // Without a kind, the state may well be another program's.
            if (!found.kind().equals(Kinds.NONE)) {
                notes.accept("the state in the newest snapshot cannot be read: " + e);
            }
        }
        return null;
    }

    private Optional<String> decoded(byte[] data) {
        try {
            return Optional.ofNullable(ApplicationCode.call(bytes -> formatter.format(codec.decode(bytes)), data));
        } catch (ApplicationCode.FailedException e) {
            return Optional.empty();
        }
    }
}
