package dev.coracle.internal.records;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The schema with which some data was written, as a file, a leader, a backup or a map reports it. It is encoded as one
 * {@link CodecSchema}, in which all but the declared codecs have prefixed names. Older releases ignore those names.
 *
 * @param declared the codecs of the builder, or of a map
 * @param snapshots the codecs that snapshots were seen to use, by class name
 * @param renames the IDs of the renames that the writer has accepted, which are remembered permanently
 * @param accepted the IDs in the writer's {@code acceptCodecShape}
 */
public record WriterSchema(CodecSchema declared, CodecSchema snapshots, Set<String> renames, Set<String> accepted) {
    /** The schema of an unknown writer, which refuses nothing. */
    public static final WriterSchema UNKNOWN = of(CodecSchema.EMPTY);

    /** The prefix of the names in {@link #snapshots}. */
    static final String SNAPSHOT = "snapshot ";

    private static final String RENAMED = "renamed ";
    private static final String ACCEPTED = "accepted ";

    public static WriterSchema of(CodecSchema declared) {
        return new WriterSchema(declared, CodecSchema.EMPTY, Set.of(), Set.of());
    }

    /**
     * Decodes a schema from its stored form.
     *
     * @throws IllegalArgumentException if the bytes are corrupt or have an unknown version
     */
    public static WriterSchema decode(byte[] bytes) {
        CodecSchema all = CodecSchema.decode(bytes);
        return new WriterSchema(
                all.select(
                        name -> !name.startsWith(SNAPSHOT) && !name.startsWith(RENAMED) && !name.startsWith(ACCEPTED)),
                all.select(name -> name.startsWith(SNAPSHOT)),
                idsIn(all, RENAMED),
                idsIn(all, ACCEPTED));
    }

    /** Decodes a schema that only serves as a safeguard, and treats an unreadable one as unknown. */
    public static WriterSchema decodeOrUnknown(byte[] bytes) {
        try {
            return decode(bytes);
        } catch (IllegalArgumentException unreadable) {
            return UNKNOWN;
        }
    }

    private static Set<String> idsIn(CodecSchema all, String prefix) {
        return all.codecs().stream()
                .map(CodecSchema.Part::name)
                .filter(name -> name.startsWith(prefix))
                .map(name -> name.substring(prefix.length()))
                .collect(Collectors.toUnmodifiableSet());
    }

    public byte[] encode() {
        return declared.plus(snapshots)
                .plus(named(RENAMED, renames))
                .plus(named(ACCEPTED, accepted))
                .encode();
    }

    private static CodecSchema named(String prefix, Set<String> ids) {
        return new CodecSchema(
                ids.stream()
                        .sorted()
                        .map(id -> new CodecSchema.Part(prefix + id, 0))
                        .toList(),
                List.of(new CodecSchema.Type("Void", "Void", List.of())));
    }

    public boolean hasCodecs() {
        return !declared.codecs().isEmpty() || !snapshots.codecs().isEmpty();
    }

    public WriterSchema withDeclared(CodecSchema value) {
        return new WriterSchema(value, snapshots, renames, accepted);
    }

    public WriterSchema withSnapshots(CodecSchema value) {
        return new WriterSchema(declared, value.canonical(), renames, accepted);
    }

    public WriterSchema plusRenames(Set<String> ids) {
        return new WriterSchema(declared, snapshots, SchemaChanges.union(renames, ids), accepted);
    }

    public WriterSchema withAccepted(Set<String> ids) {
        return new WriterSchema(declared, snapshots, renames, ids);
    }

    /** Returns the IDs that either this writer or a reader accepts. */
    public Set<String> acceptedWith(Set<String> ofReader) {
        return SchemaChanges.union(SchemaChanges.union(renames, accepted), ofReader);
    }
}
