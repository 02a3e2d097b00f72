package dev.coracle.internal.directory;

import dev.coracle.Codec;
import dev.coracle.StartException;
import dev.coracle.internal.base.FrameworkLogging;
import dev.coracle.internal.records.CodecSchema;
import dev.coracle.internal.records.CodecSchemaMerger;
import dev.coracle.internal.records.SchemaCompatibilityChecker;
import dev.coracle.internal.settings.MemberConfiguration;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code shape}, which stores the {@link CodecSchema} with which a data directory was last used. At startup,
 * the stored schema is compared with the application's codecs to detect incompatible changes. This check is only a
 * safeguard, so a member starts even if the file is corrupt or cannot be written.
 */
public final class CodecSchemaFile {
    static final String NAME = "shape";

    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    /** The maximum file size, which is far more than any application's schema needs. */
    private static final int MAX_BYTES = 16 << 20;

    private final Disk disk;
    private final DataDirectory directory;
    private final Path path;

    /** The schema that {@code store} will write to the file, or null if the file is already up to date. */
    private volatile @Nullable CodecSchema changed;

    /**
     * The previously stored schema, if the application's new schema lacks some of its types or fields, as happens when
     * the application is rolled back. Otherwise null.
     */
    private volatile @Nullable CodecSchema beforeRollback;

    public CodecSchemaFile(Disk disk, DataDirectory directory) {
        this(disk, directory, NAME);
    }

    /**
     * Returns the file {@code shape-TYPE}, for a host's groups of one type. Capital letters and dots in the name are
     * escaped, because a file system may ignore case, and a name that ends in {@code .tmp} would clash with another
     * type's temporary file.
     */
    public static CodecSchemaFile ofType(Disk disk, DataDirectory directory, String type) {
        String escaped =
                type.replaceAll("[A-Z]", "!$0").toLowerCase(Locale.ROOT).replace('.', '+');
        return new CodecSchemaFile(disk, directory, NAME + "-" + escaped);
    }

    private CodecSchemaFile(Disk disk, DataDirectory directory, String name) {
        this.disk = disk;
        this.directory = directory;
        this.path = directory.path().resolve(name);
    }

    /**
     * Checks the application's codecs against the stored schema, and throws if they would misread the directory's data.
     * Must be called before this start is recorded in the {@link NodeStartHistory}.
     */
    public void check(MemberConfiguration<?, ?, ?> settings) throws StartException, StorageException {
        if (settings.inMemory) {
            return;
        }
        CodecSchema shape =
                CodecSchema.of(settings.commands, settings.results, settings.stateCodec, furtherCodecsOf(settings));
        try {
            CodecSchema stored = disk.exists(path) ? read() : new CodecSchema(List.of(), List.of());
            if (shape.equals(stored)) {
                return;
            }
            if (stored != null && directory.holdsAnyLog()) {
                requireCompatible(stored, shape, settings);
                if (!settings.namedCodecs.isEmpty()) {
                    // Merge the two schemas, so that the file still lists the types and fields that the application has
                    // removed. Stored data may still use them. That would go unnoticed at startup, because the values
                    // of the additional codecs in namedCodecs are not decoded then.
                    CodecSchema union = CodecSchemaMerger.of(stored, shape);
                    changed = union.equals(stored) ? null : union;
                    return;
                }
                beforeRollback = SchemaCompatibilityChecker.removesAny(stored, shape) ? stored : null;
            }
        } catch (IOException e) {
            throw ClusterIdentityFile.ioFailure("read", path, e);
        }
        changed = shape;
    }

    /**
     * Returns the codecs whose schemas are checked in addition to the command and result codecs. These are the codecs
     * in {@code settings.namedCodecs} and the codecs of the event topics.
     *
     * <p>Topics are checked because a new release must decode the events that the previous release has not published
     * yet. On a host, every group that can emit events may use any topic, so all of the host's topics are included.
     */
    private static Map<String, Codec<?>> furtherCodecsOf(MemberConfiguration<?, ?, ?> settings) {
        Map<String, Codec<?>> codecs = new HashMap<>(settings.namedCodecs);
        if (settings.hasEffects()) {
            settings.publishers.forEach((name, publisher) ->
                    codecs.put("topic " + name, publisher.topic().codec()));
        }
        return codecs;
    }

    /**
     * Writes the application's schema to the file, if {@code check} found that the file needs an update. Called just
     * before the node starts running, so that a startup that fails earlier leaves the file unchanged.
     */
    public void store() {
        write(changed);
    }

    /**
     * Undoes {@link #store} after the member has failed to decode its data. This has an effect only if the
     * application's schema lacks some types or fields of the previous schema. The data probably still contains those
     * types or fields. Writing the previous schema back prevents a later release from reusing their positions for
     * something else.
     */
    public void onUndecodableData() {
        write(beforeRollback);
    }

    private void requireCompatible(CodecSchema stored, CodecSchema shape, MemberConfiguration<?, ?, ?> settings)
            throws StartException, IOException {
        List<SchemaCompatibilityChecker.Change> changes = SchemaCompatibilityChecker.forbidden(stored, shape);
        if (changes.isEmpty()) {
            return;
        }
        String text =
                changes.stream().map(SchemaCompatibilityChecker.Change::text).collect(Collectors.joining("; "));
        String setting = settings.name("acceptCodecShape");
        if (shape.id().equals(settings.acceptCodecShape)) {
            LOG.warn("{} accepts these changes, and can be removed now: {}", setting, text);
        } else if (changes.stream().noneMatch(SchemaCompatibilityChecker.Change::moved)
                && NodeStartHistory.wasLastWrittenByOlderVersion(disk, directory.path())) {
            // Only warn, because the stored schema may be outdated. An older Coracle release has used this directory
            // since the schema file was written, and that release does not update the file.
            LOG.warn(
                    "{} may be outdated, since an older Coracle ran here, so these changes are accepted: {}",
                    path,
                    text);
        } else {
            throw new StartException(
                    StartException.Kind.CONTRADICTION,
                    "the types of Codec.records have changed, so that the data in " + directory.path()
                            + " would be misread"
                            + (settings.type.isEmpty() ? "" : " by the type \"" + settings.type + "\"") + ": " + text
                            + ". Undo this, and add new components only at the end of a"
                            + " record. If no log, snapshot or other member has a value that is affected, start once with "
                            + setting + " set to " + shape.id());
        }
    }

    private @Nullable CodecSchema read() throws IOException {
        try (DiskFile file = disk.open(path, Disk.Mode.READ)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(file.size(), MAX_BYTES));
            file.read(bytes, 0);
            return CodecSchema.decode(bytes.array());
        } catch (IllegalArgumentException e) {
            LOG.warn(
                    "{} is unreadable, so this start does not check the types of Codec.records: {}",
                    path,
                    e.getMessage());
            return null;
        }
    }

    private synchronized void write(@Nullable CodecSchema shape) {
        if (shape == null) {
            return;
        }
        Path temporary = path.resolveSibling(path.getFileName() + ".tmp");
        try {
            try (DiskFile file = disk.open(temporary, Disk.Mode.CREATE_OR_TRUNCATE)) {
                file.write(ByteBuffer.wrap(shape.encode()), 0);
                file.sync();
            }
            disk.rename(temporary, path);
            disk.syncDirectory(directory.path());
        } catch (IOException e) {
            LOG.warn(
                    "{} cannot be written, so the next start may miss a change of record types: {}",
                    path,
                    e.toString());
        }
    }
}
