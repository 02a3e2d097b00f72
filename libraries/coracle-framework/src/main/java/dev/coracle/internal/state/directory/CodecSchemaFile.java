package dev.coracle.internal.state.directory;

import dev.coracle.Codec;
import dev.coracle.StartException;
import dev.coracle.effects.Topic;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.extension.SchemaRecordingStateMachine;
import dev.coracle.internal.foundation.records.ClassSchemas;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.foundation.records.CodecSchemaMerger;
import dev.coracle.internal.foundation.records.RecordCodec;
import dev.coracle.internal.foundation.records.SchemaChanges;
import dev.coracle.internal.foundation.records.SchemaCompatibilityChecker;
import dev.coracle.internal.foundation.records.VersionedByOwner;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.state.machine.EffectStateHandler.MismatchException;
import dev.coracle.internal.state.machine.MemberSchemaStore;
import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code shape}, which stores the {@link WriterSchema} of a member's data. At startup, the stored schema is
 * compared with the application's codecs to detect incompatible changes. This check is only a safeguard, so a member
 * starts even if the file is corrupt or cannot be written. Thread-safe.
 *
 * <p>For the values that a start decodes, only the previous start counts, because a check against all earlier schemas
 * would refuse a rollback that is followed by a different upgrade. If a rolled-back version fails to decode its data, it
 * restores the earlier file. For all other values, the file keeps the fields that the application has removed.
 *
 * <p>On a host, the file of a group type has the declared codecs and the accepted renames. A replica's own file has the
 * classes that its state machine has used, and until its first start the declared codecs of the backup from which it
 * was restored.
 */
public final class CodecSchemaFile implements MemberSchemaStore {
    public static final String NAME = "shape";

    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private final DataDirectory directory;
    private final SchemaFileIo file;

    /** The fallback schema file, which is read if {@link #file} does not exist. */
    private final SchemaFileIo predecessor;

    /** The file of this replica's group type, or this object if it has the declared codecs itself. */
    private final CodecSchemaFile owner;

    // The following fields are guarded by this.
    private boolean inMemory;
    private String setting = "";
    private Set<String> given = Set.of();

    /** The IDs in the setting, and those of the changes that it has accepted since the process started. */
    private Set<String> accepted = Set.of();

    /** The application's codecs. */
    private CodecSchema declared = CodecSchema.EMPTY;

    private @Nullable ClassLoader loader;

    /** Whether values of the declared codecs may stay encoded across a start. */
    private boolean keepsRemoved;

    /** The schema that {@link #store} writes. */
    private WriterSchema next = WriterSchema.UNKNOWN;

    /** The file's content. A missing file counts as an unknown schema. */
    private byte[] content = WriterSchema.UNKNOWN.encode();

    /** The codecs with the types and fields that only the previous start or a leader had, or null if there are none. */
    private @Nullable CodecSchema wider;

    /** Whether the last write has failed, so that the next snapshot repeats it. */
    private boolean isUnsaved;

    /** Whether some data may have been written or read with the declared codecs. */
    private boolean isUsed;

    public CodecSchemaFile(Disk disk, DataDirectory directory) {
        this(
                directory,
                new SchemaFileIo(disk, directory.path(), NAME),
                new SchemaFileIo(disk, directory.path(), NAME),
                null);
    }

    public CodecSchemaFile(
            DataDirectory directory, SchemaFileIo file, SchemaFileIo predecessor, @Nullable CodecSchemaFile type) {
        this.directory = directory;
        this.file = file;
        this.predecessor = predecessor;
        this.owner = type == null ? this : type;
    }

    /** Returns the file of a replica of this file's group type. */
    public CodecSchemaFile forReplica(Path replica) {
        SchemaFileIo own = new SchemaFileIo(file.disk(), replica, NAME);
        return new CodecSchemaFile(directory, own, own, this);
    }

    /** Reads the schema of a stopped member or replica for a backup. */
    public static WriterSchema readStopped(Disk disk, Path member) throws IOException {
        return read(new SchemaFileIo(disk, member, NAME));
    }

    public static WriterSchema read(SchemaFileIo file) throws IOException {
        byte[] bytes = file.read();
        return bytes == null ? WriterSchema.UNKNOWN : WriterSchema.decodeOrUnknown(bytes);
    }

    /** Records the schema of a backup that has been restored into the directory of a member or replica. */
    public static void writeRestored(Disk disk, Path member, WriterSchema backup) throws IOException {
        SchemaFileIo file = new SchemaFileIo(disk, member, NAME);
        if (backup.hasCodecs() || disk.exists(file.path())) {
            file.writeOrThrow(backup.encode());
        }
    }

    /**
     * Checks the application's codecs against the stored schema, and throws if they would misread the directory's data.
     * Must be called before this start is recorded in the {@link NodeStartHistory}.
     */
    public void check(MemberConfiguration<?, ?, ?> settings) throws StartException, StorageException {
        CodecSchema current = isReplica()
                ? owner.served().declared()
                : CodecSchema.of(settings.commands, settings.results, settings.stateCodec, furtherCodecsOf(settings));
        synchronized (this) {
            inMemory = settings.inMemory;
            setting = settings.name("acceptCodecShape");
            given = SchemaChanges.parseIds(settings.acceptCodecShape);
            accepted = given;
            declared = current;
            loader = settings.machine.getClass().getClassLoader();
            keepsRemoved = !settings.namedCodecs.isEmpty() || settings.hasEffects() || settings.hasWorkingDirectory();
        }
        try {
            WriterSchema stored = settings.inMemory ? WriterSchema.UNKNOWN : read();
            stored = isReplica() || directory.holdsAnyLog() ? stored : WriterSchema.UNKNOWN;
            prepare(stored, current);
            requireCompatible(stored, settings);
            updateStored(isReplica() ? stored.declared() : CodecSchema.EMPTY);
        } catch (IOException e) {
            throw ClusterIdentityFile.ioFailure("read", file.path(), e);
        }
    }

    private synchronized void prepare(WriterSchema stored, CodecSchema current) {
        accepted = stored.acceptedWith(given);
        isUsed = !stored.declared().codecs().isEmpty();
        next = stored.withAccepted(Set.of()).withDeclared(isReplica() ? CodecSchema.EMPTY : current);
        if (isReplica() || !isUsed || current.equals(stored.declared())) {
            return;
        }
        if (keepsRemoved) {
            next = next.withDeclared(CodecSchemaMerger.of(stored.declared(), current));
        } else if (SchemaCompatibilityChecker.removesAny(stored.declared(), current)) {
            wider = stored.declared();
        }
    }

    /**
     * Gives the stored codecs the application's names and types.
     *
     * @param earlier the declared codecs of another writer, which are kept if they have further fields
     */
    private synchronized void updateStored(CodecSchema earlier) {
        if (keepsRemoved && SchemaCompatibilityChecker.removesAny(earlier, declared)) {
            next = next.plusStored(earlier);
        }
        next = next.plusStored(readersOf(next).select(next.stored()::has));
    }

    private synchronized CodecSchema readersOf(WriterSchema writer) {
        return declared.plus(ClassSchemas.of(ClassSchemas.load(writer.stored(), loader)));
    }

    @Override
    public SchemaChanges changesFrom(WriterSchema writer) {
        CodecSchema readers = readersOf(writer);
        return SchemaChanges.of(writer.declared(), readers).plus(SchemaChanges.of(writer.stored(), readers));
    }

    @Override
    public synchronized void inherit(WriterSchema writer) {
        next = next.withSnapshots(next.snapshots().updatedWith(writer.snapshots()))
                .plusStored(writer.stored())
                .withComplete(next.isComplete() && (writer.isComplete() || !writer.hasCodecs()));
        updateStored(writer.declared());
        store();
    }

    private void requireCompatible(WriterSchema stored, MemberConfiguration<?, ?, ?> settings)
            throws StartException, IOException {
        CodecSchema written = stored.declared()
                .select(name -> !VersionedByOwner.isTypeOf(settings.commands)
                        || !(name.equals(CodecSchema.COMMANDS) || name.equals(CodecSchema.RESULTS)));
        SchemaChanges changes = changesFrom(stored.withDeclared(written));
        String data = "the data in " + file.directory()
                + (settings.type.isEmpty() ? "" : ", as read by the type \"" + settings.type + "\",");
        String refusal = refusal(changes, stored, data);
        if (refusal == null) {
            accept(changes, stored);
        } else if (!isReplica()
                && changes.list().stream()
                        .noneMatch(change -> change.kind() == SchemaCompatibilityChecker.Change.Kind.MOVED)
                && NodeStartHistory.wasLastWrittenByOlderVersion(file.disk(), directory.path())) {
            // Only warn, because the stored schema may be outdated. An older Coracle release has used this directory
            // since the schema file was written, and that release does not update the file.
            LOG.warn(
                    "{} may be outdated, since an older Coracle ran here, so these changes are accepted: {}",
                    file.path(),
                    changes.text());
        } else {
            onRefusedData();
            throw new StartException(StartException.Kind.CONTRADICTION, refusal, new MismatchException(refusal));
        }
    }

    @Override
    public void require(SchemaChanges changes, WriterSchema writer, String data) {
        String refusal = refusal(changes, writer, data);
        if (refusal != null) {
            throw new MismatchException(refusal);
        }
        accept(changes, writer);
        owner.store();
    }

    private @Nullable String refusal(SchemaChanges changes, WriterSchema writer, String data) {
        SchemaChanges refused = changes.without(writer.acceptedWith(accepted()));
        return refused.isEmpty() ? null : refusal(refused, data);
    }

    @Override
    public synchronized String refusal(SchemaChanges changes, String data) {
        return changes.refusal(data, setting, given);
    }

    private void accept(SchemaChanges changes, WriterSchema writer) {
        if (!changes.isEmpty()) {
            LOG.info("these changes of Codec.records are accepted: {}", changes.text());
        }
        synchronized (owner) {
            owner.next = owner.next.plusRenames(changes.renameIds()).plusRenames(writer.renames());
        }
        synchronized (this) {
            accepted = SchemaChanges.union(accepted, changes.ids());
        }
    }

    @Override
    public Set<String> accepted() {
        Set<String> ofType = isReplica() ? owner.accepted() : Set.of();
        synchronized (this) {
            return SchemaChanges.union(next.acceptedWith(accepted), ofType);
        }
    }

    @Override
    public WriterSchema served() {
        WriterSchema ofType;
        synchronized (owner) {
            ofType = owner.next;
        }
        synchronized (this) {
            WriterSchema served =
                    next.withDeclared(declared).withAccepted(given).plusRenames(ofType.renames());
            // Removed fields concern only those who receive the data, and not clients.
            return SchemaCompatibilityChecker.removesAny(ofType.declared(), declared)
                    ? served.plusStored(ofType.declared())
                    : served;
        }
    }

    @Override
    public synchronized void update(UnaryOperator<WriterSchema> change) {
        WriterSchema changed = change.apply(next);
        if (!changed.equals(next) || isUnsaved) {
            next = changed;
            store();
        }
    }

    /**
     * Returns the application's additional codecs in {@code settings.namedCodecs} and the codecs of the event topics.
     * Their schemas are checked in addition to those of the commands and results.
     *
     * <p>Topics are checked because a new release must decode any events that the previous release left unpublished. On
     * a host, all of the host's topics are included, because a group may emit events to any of them. From level 10,
     * entities record the schemas of their events themselves.
     */
    private Map<String, Codec<?>> furtherCodecsOf(MemberConfiguration<?, ?, ?> settings) {
        Map<String, Codec<?>> codecs = new HashMap<>(settings.namedCodecs);
        if (settings.hasEffects()) {
            settings.publishers.forEach((name, publisher) ->
                    codecs.put("topic " + name, publisher.topic().codec()));
        }
        if (settings.machine instanceof SchemaRecordingStateMachine
                && directory.member().floor().level() >= CompatibilityVersion.LEVEL_10.level()) {
            codecs.entrySet()
                    .removeIf(codec -> codec.getValue() instanceof RecordCodec<?>
                            && !settings.namedCodecs.containsKey(codec.getKey()));
        }
        return codecs;
    }

    /**
     * Returns the names of the topics whose stored schema is incompatible with their codec. From level 10, that does not
     * prevent the start of entities, but a shard that has had no leader since then must not assume the current schema.
     */
    public Set<String> changedTopics(List<Topic<?>> topics) throws IOException {
        WriterSchema stored = read();
        Set<String> names = new HashSet<>();
        for (Topic<?> topic : topics) {
            CodecSchema shape = CodecSchema.of("topic " + topic.name(), topic.codec());
            if (!SchemaCompatibilityChecker.forbidden(stored.declared(), shape).isEmpty()) {
                names.add(topic.name());
            }
        }
        return names;
    }

    /**
     * Updates the file, if necessary. First called just before the node starts running, so that a startup that fails
     * earlier leaves the file unchanged.
     */
    public synchronized void store() {
        byte[] bytes = next.encode();
        if (!inMemory && !Arrays.equals(bytes, content)) {
            isUnsaved = !file.write(bytes);
            content = isUnsaved ? content : bytes;
        }
        if (isReplica()) {
            owner.store();
        }
    }

    @Override
    public void onLeader(WriterSchema leader) {
        synchronized (owner) {
            CodecSchema known = owner.wider == null ? owner.next.declared() : owner.wider;
            if (SchemaCompatibilityChecker.removesAny(leader.declared(), known)) {
                owner.wider = CodecSchemaMerger.of(leader.declared(), known);
            }
        }
    }

    @Override
    public void onUndecodableData() {
        synchronized (owner) {
            if (owner.wider != null) {
                owner.storeDeclared(owner.wider);
            }
        }
    }

    @Override
    public void onRefusedData() {
        synchronized (owner) {
            if (!owner.isUsed) {
                owner.storeDeclared(CodecSchema.EMPTY);
            }
        }
    }

    @Override
    public void onData() {
        synchronized (owner) {
            if (!owner.isUsed) {
                owner.isUsed = true;
                owner.storeDeclared(owner.declared);
            }
        }
    }

    private void storeDeclared(CodecSchema codecs) {
        next = next.withDeclared(codecs);
        store();
    }

    @SuppressWarnings("ReferenceEquality")
    private boolean isReplica() {
        return owner != this;
    }

    /** Returns the stored schema, which is unknown if the file is missing or corrupt. */
    private synchronized WriterSchema read() throws IOException {
        byte[] bytes = file.read();
        if (bytes == null && !predecessor.equals(file)) {
            bytes = predecessor.read();
        }
        content = bytes == null ? content : bytes;
        try {
            return bytes == null ? WriterSchema.UNKNOWN : WriterSchema.decode(bytes);
        } catch (IllegalArgumentException e) {
            LOG.warn(
                    "{} is unreadable, so this start does not check the types of Codec.records: {}",
                    file.path(),
                    e.getMessage());
            return WriterSchema.UNKNOWN;
        }
    }
}
