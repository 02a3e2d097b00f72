package dev.coracle.internal.inspect;

import static dev.coracle.internal.management.status.JsonFields.unsigned;

import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.hosts.directory.HostDirectoryReader;
import dev.coracle.internal.management.status.JsonFields;
import dev.coracle.internal.management.status.StatusJson;
import dev.coracle.internal.state.checkpoint.CheckpointSnapshotStore;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.machine.SnapshotHeader;
import dev.coracle.node.Disk;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.text.TerminalText;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.FileSnapshotStore;
import dev.coracle.wal.shared.ReadOnlyGroupLog;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Formats the hard state, the newest snapshot, the members and the extent of a log. */
public final class MetadataPrinter {
    private MetadataPrinter() {}

    /**
     * A summary of the newest snapshot.
     *
     * @param version the version of the framework's snapshot header, or 0 if there is no header
     * @param state the application's summary of its state, or null if it provides none
     */
    public record Head(
            int version, boolean checkpoint, @Nullable String state) {
        static final Head NONE = new Head(0, false, null);
    }

    public static Head head(
            Disk disk, InspectedLog found, Function<InputStream, @Nullable String> summary, Consumer<String> notes) {
        ClusterIdentityFile file = found.file();
        SnapshotMetadata snapshot = found.log().snapshot();
        if (file == null || file.dialect() != Dialect.NATIVE || snapshot.index() == 0) {
            return Head.NONE;
        }
        FileSnapshotStore snapshots =
                FileSnapshotStore.forReading(disk, found.log().snapshots(), 0);
        try (SnapshotStore.Source source = CheckpointSnapshotStore.forReading(disk, snapshots)
                .open(0, new EntryId(snapshot.term(), snapshot.index()))) {
            InputStream data = source.data();
            SnapshotHeader head = SnapshotHeader.read(data);
            return new Head(head.version(), head.checkpoint(), head.checkpoint() ? null : summary.apply(data));
        } catch (StorageException | IOException e) {
            notes.accept("the newest snapshot cannot be read: " + e.getMessage());
            return Head.NONE;
        }
    }

    public static String text(InspectedLog found, Head head, boolean raw, Consumer<String> notes)
            throws StorageException, IOException {
        ReadOnlyGroupLog contents = found.log();
        ClusterIdentityFile file = found.file();
        HostDirectoryReader host = found.host();
        String group = found.group();
        StringBuilder text = new StringBuilder();
        if (file != null) {
            line(text, "Member", name(file));
            if (group != null) {
                line(text, "Group", group);
            }
            if (!found.kind().equals(ApplicationKindCompatibility.NONE)) {
                line(text, "Runs", ApplicationKindCompatibility.describe(found.kind()));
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
        line(text, "ConfState", members(found.members(notes), found, raw));
        SnapshotMetadata snapshot = contents.snapshot();
        line(
                text,
                "Snapshot",
                snapshot.index() == 0
                        ? "none"
                        : "index " + snapshot.index() + ", term " + snapshot.term() + ", "
                                + members(snapshot.confState(), found, raw));
        if (head.version != 0) {
            line(
                    text,
                    "Its version",
                    head.version
                            + (head.checkpoint
                                    ? ", a checkpoint of a state machine on disk"
                                    : ", a state on the heap, " + (head.version == 1 ? "without" : "with")
                                            + " client sessions"));
        }
        if (head.state != null) {
            line(text, "Its state", TerminalText.escape(head.state));
        }
        line(text, "First index", Long.toString(contents.firstIndex()));
        line(text, "Last index", contents.lastIndex() + ", term " + Long.toUnsignedString(contents.lastTerm()));
        line(text, host == null ? "Segments" : "Entry files", Integer.toString(contents.files()));
        if (host != null && found.group() == null) {
            for (String name : host.groups()) {
                line(text, "Group", name + ": " + host.describe(name));
            }
        }
        return text.toString();
    }

    public static String json(InspectedLog found, Head head, Consumer<String> notes)
            throws StorageException, IOException {
        ReadOnlyGroupLog contents = found.log();
        ClusterIdentityFile file = found.file();
        HostDirectoryReader host = found.host();
        HardState state = contents.hardState();
        SnapshotMetadata snapshot = contents.snapshot();
        JsonFields json = new JsonFields();
        if (file != null) {
            json.with("node_id", unsigned(file.id())).with("cluster", file.clusterName());
        }
        JsonFields stored = new JsonFields().with("index", snapshot.index()).with("term", unsigned(snapshot.term()));
        if (head.version != 0) {
            stored.with("version", head.version);
        }
        if (head.state != null) {
            stored.with("state", head.state);
        }
        json.with("hard_state", StatusJson.hardState(state.term(), state.vote(), state.commit()))
                .with("conf_state", StatusJson.configuration(found.members(notes)))
                .with("snapshot", stored.with("conf_state", StatusJson.configuration(snapshot.confState())))
                .with("first_index", contents.firstIndex())
                .with("last_index", contents.lastIndex())
                .with("last_term", unsigned(contents.lastTerm()));
        if (!found.kind().equals(ApplicationKindCompatibility.NONE)) {
            json.with("kind", found.kind());
        }
        if (host != null && found.group() == null) {
            json.with("groups", host.groups());
        }
        return json + "\n";
    }

    private static void line(StringBuilder text, String name, String value) {
        text.append(String.format("%-12s| %s%n", name, value));
    }

    private static String name(ClusterIdentityFile file) {
        return "id " + Long.toUnsignedString(file.id()) + " of cluster \"" + file.clusterName() + "\", "
                + file.state().name().toLowerCase(Locale.ROOT) + ", at " + file.address();
    }

    private static String members(ConfState state, InspectedLog found, boolean raw) {
        StringBuilder text = new StringBuilder("voters ").append(ids(state.voters(), found, raw));
        text.append(", learners ").append(ids(state.learners(), found, raw));
        if (!state.votersOutgoing().isEmpty()) {
            text.append(", outgoing voters ").append(ids(state.votersOutgoing(), found, raw));
            text.append(", next learners ").append(ids(state.learnersNext(), found, raw));
            text.append(state.autoLeave() ? ", leaves the joint configuration automatically" : "");
        }
        return text.toString();
    }

    /** Formats member IDs, adding each member's address if the cluster file has it. */
    private static String ids(List<Long> ids, InspectedLog found, boolean raw) {
        ClusterIdentityFile file = found.file();
        return ids.stream()
                .map(id -> {
                    String address = file == null || raw
                            ? null
                            : file.peers().get(found.group() == null ? id : MemberIds.hostOf(id));
                    return Long.toUnsignedString(id) + (address == null ? "" : "@" + address);
                })
                .collect(Collectors.joining(" ", "[", "]"));
    }
}
