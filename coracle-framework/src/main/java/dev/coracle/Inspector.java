package dev.coracle;

import dev.coracle.codec.Dialect;
import dev.coracle.codec.EtcdConfChangeCodec;
import dev.coracle.internal.application.ApplicationCode;
import dev.coracle.internal.base.Kinds;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.catalogue.CatalogueCommand;
import dev.coracle.internal.catalogue.ReplicaRow;
import dev.coracle.internal.checkpoint.CheckpointStore;
import dev.coracle.internal.checkpoint.Checkpoints;
import dev.coracle.internal.directory.ClusterFile;
import dev.coracle.internal.directory.StoredHost;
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
import dev.coracle.wal.shared.HostContents;
import dev.coracle.wal.shared.LogContents;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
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
    private List<Inspector<?>> candidates(Shown shown) {
        if (shown.file == null) {
            return List.of(this);
        }
        if (shown.kind.equals(Kinds.HOST)) {
            return List.of(new Inspector<>(CatalogueCommand.CODEC, CatalogueCommand::toString));
        }
        return shown.kind.equals(Kinds.NONE)
                ? Stream.concat(Stream.of(this), others.values().stream()).toList()
                : List.of(others.getOrDefault(shown.kind, this));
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
        return read(directory, notes, shown -> {
            @Nullable LogFormat logFormat = shown.file == null ? null : formatOf(shown.file);
            List<Inspector<?>> decoders = candidates(shown);
            if (!format.json) {
                out.print(row("index", "type", "data", "term"));
            }
            shown.log.entries().read(from, to, entry -> {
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
     * Prints the hard state, the newest snapshot, the members and what the log spans. Of a host, it also lists the groups.
     *
     * @param directory a data directory or a log
     * @param format how; raw numbers of members instead of their addresses
     * @param out gets the answer
     * @param notes gets what there is to say besides
     * @return the status for the process
     */
    public int metadata(Path directory, Format format, PrintWriter out, Consumer<String> notes) {
        return read(directory, notes, shown -> {
            Head head = head(shown, notes);
            out.print(format.json ? metadataJson(shown, head, notes) : metadataText(shown, head, format, notes));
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

    /** What to do with a log that was found. */
    private interface Action {
        void on(Shown shown) throws StorageException, IOException;
    }

    /**
     * A log and its surroundings.
     *
     * @param file null in a directory of somebody else
     * @param host null unless the directory is a host's
     * @param group null unless it is one of that host's groups
     */
    private record Shown(
            LogContents log,
            @Nullable ClusterFile file,
            String kind,
            @Nullable StoredHost host,
            @Nullable String group) {}

    private int readHost(Path directory, Consumer<String> notes, Action action) throws StorageException, IOException {
        StoredHost host = StoredHost.read(disk, directory);
        notes.accept("found host " + directory);
        host.notes().forEach(notes);
        if (group == null) {
            action.on(new Shown(host.root(), host.file(), Kinds.HOST, host, null));
        } else if (host.groups().contains(group)) {
            action.on(new Shown(
                    host.log(group), host.file(), host.row(group).traits().kind(), host, group));
        } else {
            notes.accept("not a log: " + host.noSuchGroup(group));
            return WalVerdict.NO_LOG.exitStatus();
        }
        return WalVerdict.SOUND.exitStatus();
    }

    private int read(Path directory, Consumer<String> notes, Action action) {
        try {
            if (HostContents.isIn(disk, directory)) {
                return readHost(directory, notes, action);
            }
            if (group != null) {
                notes.accept(
                        "not a log: " + directory + " is not a host's directory, so it has no group \"" + group + "\"");
                return WalVerdict.NO_LOG.exitStatus();
            }
            Optional<WalLocation> location = WalLocation.find(disk, directory, null);
            if (location.isEmpty()) {
                notes.accept("not a log: there is none in " + directory + ", nor in wal or member/wal there");
                return WalVerdict.NO_LOG.exitStatus();
            }
            notes.accept("found " + location.get().describe());
            try (WalContents contents = WalContents.read(disk, location.get())) {
                contents.notes().forEach(notes);
                ClusterFile file = ownFile(location.get(), notes);
                action.on(new Shown(
                        LogContents.of(location.get(), contents),
                        file,
                        file == null ? Kinds.NONE : file.kind(),
                        null,
                        null));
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

    private static ConfState membersOf(Shown shown, Consumer<String> notes) throws StorageException, IOException {
        LogContents contents = shown.log;
        ClusterFile file = shown.file;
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

    private Head head(Shown shown, Consumer<String> notes) {
        ClusterFile file = shown.file;
        SnapshotMetadata snapshot = shown.log.snapshot();
        if (file == null || file.dialect() != Dialect.NATIVE || snapshot.index() == 0) {
            return Head.NONE;
        }
        FileSnapshotStore snapshots = FileSnapshotStore.forReading(disk, shown.log.snapshots(), 0);
        try (SnapshotStore.Source source =
                CheckpointStore.forReading(disk, snapshots).open(0, new EntryId(snapshot.term(), snapshot.index()))) {
            InputStream data = source.data();
            SnapshotHead head = SnapshotHead.read(data);
            return new Head(head.version(), head.checkpoint() ? null : summary(data, shown, notes));
        } catch (StorageException | IOException e) {
            notes.accept("the newest snapshot cannot be read: " + e.getMessage());
            return Head.NONE;
        }
    }

    private @Nullable String summary(InputStream state, Shown shown, Consumer<String> notes) {
        try {
            for (Inspector<?> candidate : candidates(shown)) {
                if (candidate.snapshotFormatter != null) {
                    return candidate.snapshotFormatter.format(state);
                }
            }
        } catch (IOException | RuntimeException e) {
            // Without a kind, the state may well be another program's.
            if (!shown.kind.equals(Kinds.NONE)) {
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

    private static String metadataText(Shown shown, Head head, Format format, Consumer<String> notes)
            throws StorageException, IOException {
        LogContents contents = shown.log;
        ClusterFile file = shown.file;
        StringBuilder text = new StringBuilder();
        if (file != null) {
            line(text, "Node", name(file));
            if (shown.group != null) {
                line(text, "Group", shown.group);
            }
            if (!shown.kind.equals(Kinds.NONE)) {
                line(text, "Runs", Kinds.describe(shown.kind));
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
        line(text, "ConfState", members(membersOf(shown, notes), shown, format));
        SnapshotMetadata snapshot = contents.snapshot();
        line(
                text,
                "Snapshot",
                snapshot.index() == 0
                        ? "none"
                        : "index " + snapshot.index() + ", term " + snapshot.term() + ", "
                                + members(snapshot.confState(), shown, format));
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
        line(text, shown.host == null ? "Segments" : "Entry files", Integer.toString(contents.files()));
        if (shown.host != null && shown.group == null) {
            for (String name : shown.host.groups()) {
                line(text, "Group", name + ": " + shown.host.describe(name));
            }
        }
        return text.toString();
    }

    private static void line(StringBuilder text, String name, String value) {
        text.append(String.format("%-12s| %s%n", name, value));
    }

    private static String name(ClusterFile file) {
        return "id " + Long.toUnsignedString(file.id()) + " of cluster \"" + file.clusterName() + "\", "
                + file.state().name().toLowerCase(Locale.ROOT) + ", at " + file.address();
    }

    private static String members(ConfState state, Shown shown, Format format) {
        StringBuilder text = new StringBuilder("voters ").append(ids(state.voters(), shown, format));
        text.append(", learners ").append(ids(state.learners(), shown, format));
        if (!state.votersOutgoing().isEmpty()) {
            text.append(", outgoing voters ").append(ids(state.votersOutgoing(), shown, format));
            text.append(", next learners ").append(ids(state.learnersNext(), shown, format));
            text.append(state.autoLeave() ? ", leaves the joint configuration by itself" : "");
        }
        return text.toString();
    }

    /** The ids, with the addresses where the directory knows them. */
    private static String ids(List<Long> ids, Shown shown, Format format) {
        ClusterFile file = shown.file;
        return ids.stream()
                .map(id -> {
                    String address = file == null || format.raw
                            ? null
                            : file.peers().get(shown.group == null ? id : ReplicaRow.hostOf(id));
                    return Long.toUnsignedString(id) + (address == null ? "" : "@" + address);
                })
                .collect(Collectors.joining(" ", "[", "]"));
    }

    private static String metadataJson(Shown shown, Head head, Consumer<String> notes)
            throws StorageException, IOException {
        LogContents contents = shown.log;
        ClusterFile file = shown.file;
        HardState state = contents.hardState();
        SnapshotMetadata snapshot = contents.snapshot();
        String node = file == null
                ? ""
                : "\"node_id\":" + Long.toUnsignedString(file.id()) + ",\"cluster\":" + quoted(file.clusterName())
                        + ",";
        String kind = shown.kind.equals(Kinds.NONE) ? "" : ",\"kind\":" + quoted(shown.kind);
        String groups = shown.host == null || shown.group != null
                ? ""
                : shown.host.groups().stream()
                        .map(Inspector::quoted)
                        .collect(Collectors.joining(",", ",\"groups\":[", "]"));
        return "{" + node + "\"hard_state\":{\"term\":" + Long.toUnsignedString(state.term()) + ",\"vote\":"
                + Long.toUnsignedString(state.vote()) + ",\"commit\":" + state.commit() + "},\"conf_state\":"
                + StatusJson.configuration(membersOf(shown, notes)) + ",\"snapshot\":{\"index\":"
                + snapshot.index() + ",\"term\":" + Long.toUnsignedString(snapshot.term())
                + (head.version == 0 ? "" : ",\"version\":" + head.version)
                + (head.state == null ? "" : ",\"state\":" + quoted(head.state)) + ",\"conf_state\":"
                + StatusJson.configuration(snapshot.confState()) + "},\"first_index\":" + contents.firstIndex()
                + ",\"last_index\":" + contents.lastIndex() + ",\"last_term\":"
                + Long.toUnsignedString(contents.lastTerm()) + kind + groups + "}\n";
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
