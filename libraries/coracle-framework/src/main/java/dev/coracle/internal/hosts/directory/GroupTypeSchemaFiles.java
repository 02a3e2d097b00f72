package dev.coracle.internal.hosts.directory;

import dev.coracle.StartException;
import dev.coracle.effects.Topic;
import dev.coracle.internal.foundation.extension.SchemaRecordingStateMachine;
import dev.coracle.internal.foundation.records.ClientSchema;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.foundation.records.SchemaChanges;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.CodecSchemaFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.directory.SchemaFileIo;
import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The schema files of a host's group types. Each type has a {@link CodecSchemaFile} named {@code shape-TYPE}. If the
 * type's state machine is a {@link SchemaRecordingStateMachine}, it records its schemas in a second file,
 * {@code schemas-TYPE}. The first file is then never updated, and only describes the values that earlier releases
 * stored.
 */
public final class GroupTypeSchemaFiles {
    private final Map<String, CodecSchemaFile> codecs = new TreeMap<>();
    private final Map<String, Store> stores = new TreeMap<>();
    private final GroupTypeOrderFile order;

    /**
     * Checks that the application's types are compatible with the schemas in the data directory.
     *
     * @param samples the settings of one replica of each group type, by type name
     */
    public GroupTypeSchemaFiles(Disk disk, DataDirectory directory, Map<String, MemberConfiguration<?, ?, ?>> samples)
            throws StartException, StorageException {
        order = new GroupTypeOrderFile(disk, directory, samples.keySet());
        // Compute one schema ID for all group types. After a schema change, an error asks the operator to accept the
        // new ID, and accepting this one ID then covers every type that has changed.
        int checksum = 0;
        for (MemberConfiguration<?, ?, ?> sample : new TreeMap<>(samples).values()) {
            if (sample.machine instanceof SchemaRecordingStateMachine machine) {
                checksum = 31 * checksum + machine.schemaChecksum();
            }
        }
        String id = "shape-" + HexFormat.of().toHexDigits(checksum);
        List<String> problems = new ArrayList<>();
        for (Map.Entry<String, MemberConfiguration<?, ?, ?>> entry : new TreeMap<>(samples).entrySet()) {
            String type = entry.getKey();
            SchemaFileIo shape = SchemaFileIo.ofType(disk, directory.path(), CodecSchemaFile.NAME, type);
            CodecSchemaFile file = new CodecSchemaFile(directory, shape, shape, null);
            if (entry.getValue().machine instanceof SchemaRecordingStateMachine machine) {
                file = new CodecSchemaFile(
                        directory, SchemaFileIo.ofType(disk, directory.path(), "codecs", type), shape, null);
                Store store = new Store(
                        SchemaFileIo.ofType(disk, directory.path(), "schemas", type),
                        shape,
                        file,
                        directory.holdsAnyLog(),
                        entry.getValue(),
                        id);
                stores.put(type, store);
                machine.setSchemaStore(store);
                problems.add(machine.startProblem(directory.member().floor().level()));
            }
            file.check(entry.getValue());
            codecs.put(type, file);
        }
        problems.removeIf(String::isEmpty);
        if (!problems.isEmpty()) {
            throw new StartException(StartException.Kind.CONTRADICTION, String.join("\n", problems));
        }
    }

    /**
     * Stores the codec schemas of all group types. Also empties the file {@code schemas-TYPE} of each type that has no
     * replica on this host, because the file would become outdated without a replica to update it. Called before the
     * first replica starts.
     */
    public void store(Set<String> typesWithReplicas) {
        order.store();
        codecs.values().forEach(CodecSchemaFile::store);
        stores.forEach((type, store) -> {
            byte[] content = store.read();
            if (!typesWithReplicas.contains(type)
                    && (content == null ? store.legacyShape != null : content.length > 0)) {
                store.write(new byte[0]);
            }
        });
    }

    /** Returns whether this host has been rolled back to a release from before it had the given type. */
    public boolean isRolledBack(String type) {
        return order.isRolledBack(type);
    }

    /** Returns the schema file of a replica of the given type, which has yet to be checked. */
    public CodecSchemaFile forReplica(String type, Path replica) {
        return Objects.requireNonNull(codecs.get(type)).forReplica(replica);
    }

    /** Returns the IDs of the changes that this host accepts for a type, which it may lack. */
    public Set<String> accepted(String type) {
        CodecSchemaFile file = codecs.get(type);
        return file == null ? Set.of() : file.accepted();
    }

    /** Returns this host's schema of a type, which is unknown if the host lacks the type. */
    public WriterSchema served(String type) {
        CodecSchemaFile file = codecs.get(type);
        return file == null ? WriterSchema.UNKNOWN : file.served();
    }

    /** Returns the schema of the messages that this host's groups send to a group of the given type. */
    public ClientSchema forMessages(String type) {
        return stores.containsKey(type)
                ? ClientSchema.NONE
                : new ClientSchema(served(type).declared().select(CodecSchema.COMMANDS::equals), accepted(type));
    }

    /** Returns why this host's application would misread a backup of the given type, or null if it would not. */
    public @Nullable String refusal(String type, WriterSchema backup) {
        CodecSchemaFile file = codecs.get(type);
        if (file == null || stores.containsKey(type)) {
            return null;
        }
        SchemaChanges changes = file.changesFrom(backup).without(backup.acceptedWith(file.accepted()));
        return changes.isEmpty()
                ? null
                : changes.refusal("the backup", "the restore's acceptCodecShape", backup.accepted());
    }

    /** Reads the schema of a stopped host's replica for a backup. */
    static WriterSchema readStopped(Disk disk, Path host, String type, Path replica) throws IOException {
        if (disk.exists(SchemaFileIo.ofType(disk, host, "codecs", type).path())) {
            // The type's data has its own schemas.
            return WriterSchema.UNKNOWN;
        }
        WriterSchema own = CodecSchemaFile.readStopped(disk, replica);
        if (!own.declared().codecs().isEmpty()) {
            return own;
        }
        WriterSchema ofType = CodecSchemaFile.read(SchemaFileIo.ofType(disk, host, CodecSchemaFile.NAME, type));
        return own.withDeclared(ofType.declared()).plusRenames(ofType.renames());
    }

    /**
     * Gives a new replica's state machine access to the schema files of its group type, if the state machine needs
     * them.
     */
    public void attach(String type, Object machine) {
        if (machine instanceof SchemaRecordingStateMachine recording) {
            recording.setSchemaStore(Objects.requireNonNull(stores.get(type)));
        }
    }

    /** Returns the schema problem that keeps the host from being ready, or the empty string if there is none. */
    public String unreadyReason() {
        return stores.values().stream()
                .map(store -> store.unreadyReason)
                .filter(reason -> !reason.isEmpty())
                .findFirst()
                .orElse("");
    }

    private static final class Store implements SchemaRecordingStateMachine.SchemaStore {
        private final SchemaFileIo file;
        private final byte @Nullable [] legacyShape;
        private final boolean isAccepted;
        private final List<Topic<?>> topics;
        private final Set<String> changedTopics;
        private final String acceptAdvice;
        private byte @Nullable [] content;
        private volatile String unreadyReason = "";

        Store(
                SchemaFileIo file,
                SchemaFileIo shape,
                CodecSchemaFile codecs,
                boolean hasData,
                MemberConfiguration<?, ?, ?> settings,
                String id)
                throws StorageException {
            this.file = file;
            topics = settings.publishers.values().stream()
                    .<Topic<?>>map(publisher -> publisher.topic())
                    .toList();
            isAccepted = settings.acceptsCodecShape(id);
            acceptAdvice = "start once with " + settings.acceptCodecShapeAdvice(id);
            try {
                // Ignore leftover schema files if the directory has no log, because the data that they describe is
                // gone.

                legacyShape = hasData ? shape.read() : null;
                content = hasData ? file.read() : null;
                changedTopics = hasData ? codecs.changedTopics(topics) : Set.of();
            } catch (IOException e) {
                throw ClusterIdentityFile.ioFailure("read", file.path(), e);
            }
        }

        @Override
        public byte @Nullable [] legacyShape() {
            return legacyShape;
        }

        @Override
        public synchronized byte @Nullable [] read() {
            return content;
        }

        @Override
        public synchronized void write(byte[] bytes) {
            content = bytes;
            file.write(bytes);
        }

        @Override
        public boolean isAccepted() {
            return isAccepted;
        }

        @Override
        public List<Topic<?>> topics() {
            return topics;
        }

        @Override
        public Set<String> topicsChangedSinceUpgrade() {
            return changedTopics;
        }

        @Override
        public String acceptAdvice() {
            return acceptAdvice;
        }

        @Override
        public void setUnreadyReason(String reason) {
            unreadyReason = reason;
        }
    }
}
