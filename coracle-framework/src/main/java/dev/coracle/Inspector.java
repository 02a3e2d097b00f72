package dev.coracle;

import dev.coracle.codec.Dialect;
import dev.coracle.codec.EtcdConfChangeCodec;
import dev.coracle.internal.application.ApplicationCode;
import dev.coracle.internal.base.Kinds;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.checkpoint.CheckpointStore;
import dev.coracle.internal.checkpoint.Checkpoints;
import dev.coracle.internal.directory.ClusterFile;
import dev.coracle.internal.directory.StoredMembers;
import dev.coracle.internal.raftify.RaftifyFormat;
import dev.coracle.internal.state.Envelope;
import dev.coracle.internal.state.LogFormat;
import dev.coracle.internal.state.NativeFormat;
import dev.coracle.internal.state.SnapshotHead;
import dev.coracle.internal.status.StatusJson;
import dev.coracle.node.Disk;
import dev.coracle.node.FileDisk;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.ConfChangeCodec;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Describe;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.FileSnapshotStore;
import dev.coracle.wal.WalContents;
import dev.coracle.wal.WalLocation;
import dev.coracle.wal.WalVerdict;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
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
    private static final int MAX_BYTES_SHOWN = 64;

    private final Codec<C> codec;
    private final EntryFormatter<? super C> formatter;
    private final @Nullable SnapshotFormatter snapshotFormatter;

    /** The inspectors for other kinds of clusters, by the kind's text. */
    private final SortedMap<String, Inspector<?>> others;

    private final Disk disk = new FileDisk();

    /** Sums up a state machine's snapshot. */
    @FunctionalInterface
    public interface SnapshotFormatter {
        /** Returns one line about the bytes that the state machine has written. It need not read them all. */
        String format(InputStream state) throws IOException;
    }

    /**
     * What the newest snapshot holds.
     *
     * @param version of what the framework writes before the application's state; 0 for nothing
     * @param state the application's summary, if it has one
     */
    private record Head(int version, @Nullable String state) {
        static final Head NONE = new Head(0, null);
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
        this(codec, formatter, null, new TreeMap<>());
    }

    private Inspector(
            Codec<C> codec,
            EntryFormatter<? super C> formatter,
            @Nullable SnapshotFormatter snapshotFormatter,
            SortedMap<String, Inspector<?>> others) {
        this.codec = codec;
        this.formatter = formatter;
        this.snapshotFormatter = snapshotFormatter;
        this.others = others;
    }

    /** Returns an inspector whose {@link #metadata} also sums up the newest snapshot of a state on the heap. */
    public Inspector<C> withSnapshots(SnapshotFormatter snapshots) {
        return new Inspector<>(codec, formatter, snapshots, others);
    }

    /**
     * Returns an inspector that leaves the directories of one kind of cluster to another inspector. In a directory that records
     * no kind, the other one decodes what this one cannot.
     */
    public Inspector<C> or(ClusterKind kind, Inspector<?> other) {
        SortedMap<String, Inspector<?>> more = new TreeMap<>(others);
        more.put(kind.toString(), other);
        return new Inspector<>(codec, formatter, snapshotFormatter, more);
    }

    /** The inspectors to try on a directory, in order. */
    private List<Inspector<?>> candidates(@Nullable ClusterFile file) {
        if (file == null) {
            return List.of(this);
        }
        return file.kind().equals(Kinds.NONE)
                ? Stream.concat(Stream.of(this), others.values().stream()).toList()
                : List.of(others.getOrDefault(file.kind(), this));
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
        return read(directory, notes, (location, contents) -> {
            @Nullable ClusterFile file = ownFile(location, notes);
            @Nullable LogFormat logFormat = file == null ? null : formatOf(file);
            List<Inspector<?>> decoders = candidates(file);
            if (!format.json) {
                out.print(row("index", "type", "data", "term"));
            }
            contents.entries(from, to, entry -> {
                String data = format.raw ? hex(bytes(entry)) : text(entry, logFormat, decoders);
                out.print(
                        format.json
                                ? json(entry, data)
                                : row(
                                        Long.toUnsignedString(entry.index()),
                                        entry.type().etcdName(),
                                        oneLine(data),
                                        Long.toUnsignedString(entry.term())));
            });
            out.flush();
        });
    }

    /**
     * Prints the hard state, the newest snapshot, the members and what the log spans.
     *
     * @param directory a data directory or a log
     * @param format how; raw numbers of members instead of their addresses
     * @param out gets the answer
     * @param notes gets what there is to say besides
     * @return the status for the process
     */
    public int metadata(Path directory, Format format, PrintWriter out, Consumer<String> notes) {
        return read(directory, notes, (location, contents) -> {
            @Nullable ClusterFile file = ownFile(location, notes);
            Head head = head(location, contents, file, notes);
            out.print(
                    format.json
                            ? metadataJson(contents, file, head, notes)
                            : metadataText(contents, file, head, format, notes));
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

    /** What to do with a log that was found. */
    private interface Action {
        void on(WalLocation location, WalContents contents) throws StorageException, IOException;
    }

    private int read(Path directory, Consumer<String> notes, Action action) {
        try {
            Optional<WalLocation> location = WalLocation.find(disk, directory, null);
            if (location.isEmpty()) {
                notes.accept("not a log: there is none in " + directory + ", nor in wal or member/wal there");
                return WalVerdict.NO_LOG.exitStatus();
            }
            notes.accept("found " + location.get().describe());
            try (WalContents contents = WalContents.read(disk, location.get())) {
                contents.notes().forEach(notes);
                action.on(location.get(), contents);
                contents.damage()
                        .ifPresent(damage -> notes.accept("damaged, what stands behind is not shown: " + damage));
                return (contents.damage().isEmpty() ? WalVerdict.SOUND : WalVerdict.DAMAGED).exitStatus();
            }
        } catch (StorageException | IOException e) {
            notes.accept("cannot be read: " + e.getMessage());
            return WalVerdict.DAMAGED.exitStatus();
        }
    }

    private static LogFormat formatOf(ClusterFile file) {
        return file.dialect() == Dialect.RAFT_RS ? new RaftifyFormat(0) : NativeFormat.INSTANCE;
    }

    /** How configuration changes are written there: as etcd does it, unless a directory of ours says something else. */
    private static ConfChangeCodec changes(@Nullable LogFormat logFormat) {
        return logFormat == null ? EtcdConfChangeCodec.INSTANCE : logFormat.changes();
    }

    private static ConfState membersOf(WalContents contents, @Nullable ClusterFile file, Consumer<String> notes)
            throws StorageException, IOException {
        if (file == null) {
            return StoredMembers.at(contents, ConfState.EMPTY, changes(null), notes);
        }
        LogFormat logFormat = formatOf(file);
        return StoredMembers.at(
                contents, logFormat.initialConfiguration(file.firstMembers()), logFormat.changes(), notes);
    }

    /** What the framework says of its own directory; null for a directory of somebody else. */
    private @Nullable ClusterFile ownFile(WalLocation location, Consumer<String> notes) throws IOException {
        Path parent = location.log().toAbsolutePath().getParent();
        if (parent == null || !disk.exists(parent.resolve(ClusterFile.NAME))) {
            return null;
        }
        try {
            return ClusterFile.read(disk, parent);
        } catch (StorageException e) {
            notes.accept(e.getMessage());
            return null;
        }
    }

    private Head head(WalLocation location, WalContents contents, @Nullable ClusterFile file, Consumer<String> notes) {
        SnapshotMetadata snapshot = contents.snapshot();
        if (file == null || file.dialect() != Dialect.NATIVE || snapshot.index() == 0 || !location.hasSnapshots()) {
            return Head.NONE;
        }
        FileSnapshotStore snapshots = FileSnapshotStore.forReading(disk, location.snapshots(), 0);
        try (SnapshotStore.Source source =
                CheckpointStore.forReading(disk, snapshots).open(0, new EntryId(snapshot.term(), snapshot.index()))) {
            InputStream data = source.data();
            SnapshotHead head = SnapshotHead.read(data);
            return new Head(head.version(), head.checkpoint() ? null : summary(data, file, notes));
        } catch (StorageException | IOException e) {
            notes.accept("the newest snapshot cannot be read: " + e.getMessage());
            return Head.NONE;
        }
    }

    private @Nullable String summary(InputStream state, ClusterFile file, Consumer<String> notes) {
        try {
            for (Inspector<?> candidate : candidates(file)) {
                if (candidate.snapshotFormatter != null) {
                    return candidate.snapshotFormatter.format(state);
                }
            }
        } catch (IOException | RuntimeException e) {
            // Without a kind, the state may well be another program's.
            if (!file.kind().equals(Kinds.NONE)) {
                notes.accept("the state in the newest snapshot cannot be read: " + e);
            }
        }
        return null;
    }

    private static String row(String index, String type, String data, String term) {
        return String.format("%12s | %-17s | %-40s | %s%n", index, type, data, term);
    }

    private static String json(Entry entry, String data) {
        return "{\"index\":" + Long.toUnsignedString(entry.index()) + ",\"type\":\""
                + entry.type().etcdName() + "\",\"term\":" + Long.toUnsignedString(entry.term()) + ",\"data\":"
                + quoted(data) + "}\n";
    }

    private static String text(Entry entry, @Nullable LogFormat logFormat, List<Inspector<?>> decoders) {
        byte[] data = bytes(entry);
        if (entry.type() != EntryType.NORMAL) {
            try {
                return Describe.confChange(changes(logFormat).decode(entry));
            } catch (ConfChangeCodec.MalformedException e) {
                return undecoded(data);
            }
        }
        if (data.length == 0) {
            return "";
        }
        if (logFormat == null) {
            return command(data, decoders);
        }
        try {
            Envelope envelope = logFormat.decode(data);
            if (envelope instanceof Envelope.InSession command) {
                return command + ": " + command(command.payload(), decoders);
            }
            return envelope instanceof Envelope.Command command
                    ? command(command.payload(), decoders)
                    : envelope.toString();
        } catch (MalformedException e) {
            return undecoded(data);
        }
    }

    private static String command(byte[] data, List<Inspector<?>> decoders) {
        return decoders.stream()
                .flatMap(decoder -> decoder.decoded(data).stream())
                .findFirst()
                .orElseGet(() -> undecoded(data));
    }

    private Optional<String> decoded(byte[] data) {
        try {
            return Optional.ofNullable(ApplicationCode.call(bytes -> formatter.format(codec.decode(bytes)), data));
        } catch (ApplicationCode.FailedException e) {
            return Optional.empty();
        }
    }

    private static byte[] bytes(Entry entry) {
        byte[] data = entry.data();
        return data == null ? new byte[0] : data;
    }

    /** Somebody else's bytes: enough of them to tell whose. */
    private static String undecoded(byte[] data) {
        return data.length + " bytes " + hex(Arrays.copyOf(data, Math.min(data.length, MAX_BYTES_SHOWN)))
                + (data.length > MAX_BYTES_SHOWN ? "..." : "");
    }

    private static String hex(byte[] data) {
        return HexFormat.of().formatHex(data);
    }

    private static String metadataText(
            WalContents contents, @Nullable ClusterFile file, Head head, Format format, Consumer<String> notes)
            throws StorageException, IOException {
        StringBuilder text = new StringBuilder();
        if (file != null) {
            line(text, "Node", name(file));
            if (!file.kind().equals(Kinds.NONE)) {
                line(text, "Runs", Kinds.describe(file.kind()));
            }
            if (!file.floor().isNone()) {
                line(text, "Requires", file.floor().toString());
            }
        }
        HardState state = contents.hardState();
        line(
                text,
                "HardState",
                "term " + Long.toUnsignedString(state.term()) + ", vote " + Long.toUnsignedString(state.vote())
                        + ", commit " + state.commit());
        line(text, "ConfState", members(membersOf(contents, file, notes), file, format));
        SnapshotMetadata snapshot = contents.snapshot();
        line(
                text,
                "Snapshot",
                snapshot.index() == 0
                        ? "none"
                        : "index " + snapshot.index() + ", term " + snapshot.term() + ", "
                                + members(snapshot.confState(), file, format));
        if (head.version != 0) {
            line(
                    text,
                    "Its version",
                    switch (head.version) {
                        case 1 -> "1, a state on the heap, without client sessions";
                        case 2 -> "2, a state on the heap, with client sessions";
                        default -> head.version + ", a checkpoint of a state machine on disk";
                    });
        }
        if (head.state != null) {
            line(text, "Its state", oneLine(head.state));
        }
        line(text, "First index", Long.toString(contents.firstIndex()));
        line(text, "Last index", contents.lastIndex() + ", term " + Long.toUnsignedString(contents.lastTerm()));
        line(text, "Segments", Integer.toString(contents.segmentCount()));
        return text.toString();
    }

    private static void line(StringBuilder text, String name, String value) {
        text.append(String.format("%-12s| %s%n", name, value));
    }

    private static String name(ClusterFile file) {
        return "id " + Long.toUnsignedString(file.id()) + " of cluster \"" + file.clusterName() + "\", "
                + file.state().name().toLowerCase(Locale.ROOT) + ", at " + file.address();
    }

    private static String members(ConfState state, @Nullable ClusterFile file, Format format) {
        StringBuilder text = new StringBuilder("voters ").append(ids(state.voters(), file, format));
        text.append(", learners ").append(ids(state.learners(), file, format));
        if (!state.votersOutgoing().isEmpty()) {
            text.append(", outgoing voters ").append(ids(state.votersOutgoing(), file, format));
            text.append(", next learners ").append(ids(state.learnersNext(), file, format));
            text.append(state.autoLeave() ? ", leaves the joint configuration by itself" : "");
        }
        return text.toString();
    }

    /** The ids, with the addresses where the directory knows them. */
    private static String ids(List<Long> ids, @Nullable ClusterFile file, Format format) {
        return ids.stream()
                .map(id -> {
                    String address =
                            file == null || format.raw ? null : file.peers().get(id);
                    return Long.toUnsignedString(id) + (address == null ? "" : "@" + address);
                })
                .collect(Collectors.joining(" ", "[", "]"));
    }

    private static String metadataJson(
            WalContents contents, @Nullable ClusterFile file, Head head, Consumer<String> notes)
            throws StorageException, IOException {
        HardState state = contents.hardState();
        SnapshotMetadata snapshot = contents.snapshot();
        String node = file == null
                ? ""
                : "\"node_id\":" + Long.toUnsignedString(file.id()) + ",\"cluster\":" + quoted(file.clusterName())
                        + ",";
        String kind = file == null || file.kind().equals(Kinds.NONE) ? "" : ",\"kind\":" + quoted(file.kind());
        return "{" + node + "\"hard_state\":{\"term\":" + Long.toUnsignedString(state.term()) + ",\"vote\":"
                + Long.toUnsignedString(state.vote()) + ",\"commit\":" + state.commit() + "},\"conf_state\":"
                + StatusJson.configuration(membersOf(contents, file, notes)) + ",\"snapshot\":{\"index\":"
                + snapshot.index() + ",\"term\":" + Long.toUnsignedString(snapshot.term())
                + (head.version == 0 ? "" : ",\"version\":" + head.version)
                + (head.state == null ? "" : ",\"state\":" + quoted(head.state)) + ",\"conf_state\":"
                + StatusJson.configuration(snapshot.confState()) + "},\"first_index\":" + contents.firstIndex()
                + ",\"last_index\":" + contents.lastIndex() + ",\"last_term\":"
                + Long.toUnsignedString(contents.lastTerm()) + kind + "}\n";
    }

    /** As JSON has it. */
    private static String quoted(String text) {
        StringBuilder out = new StringBuilder().append('"');
        text.chars().forEach(unit -> {
            if (unit == '"' || unit == '\\') {
                out.append('\\').append((char) unit);
            } else if (unit < ' ' || Character.isSurrogate((char) unit)) {
                out.append(escaped(unit));
            } else {
                out.append((char) unit);
            }
        });
        return out.append('"').toString();
    }

    /** The text without what would begin a line or act on a terminal. */
    private static String oneLine(String text) {
        StringBuilder out = new StringBuilder();
        text.chars().forEach(unit -> {
            if (Character.isISOControl(unit)) {
                out.append(escaped(unit));
            } else {
                out.append((char) unit);
            }
        });
        return out.toString();
    }

    private static String escaped(int unit) {
        return String.format(Locale.ROOT, "\\u%04x", unit);
    }
}
