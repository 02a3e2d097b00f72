package dev.coracle.internal.foundation.records;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The schema with which some data was written, as a file, a leader, a backup or a map reports it. It is encoded as one
 * {@link CodecSchema}, in which all but the declared codecs have prefixed names. Older releases ignore those names.
 *
 * @param declared the codecs of the builder, or of a map
 * @param snapshots the codecs that snapshots were seen to use, by class name
 * @param stored the codecs of values that a start does not decode, such as rows and timers, by class name or by the role
 *     of a declared codec. They keep the fields that the application has removed
 * @param isComplete whether the application's codecs have been observed since the data was empty
 * @param renames the IDs of the renames that the writer has accepted, which are remembered permanently
 * @param accepted the IDs in the writer's {@code acceptCodecShape}
 */
public record WriterSchema(
        CodecSchema declared,
        CodecSchema snapshots,
        CodecSchema stored,
        boolean isComplete,
        Set<String> renames,
        Set<String> accepted) {
    /** The schema of an unknown writer, which refuses nothing. */
    public static final WriterSchema UNKNOWN = of(CodecSchema.EMPTY);

    /** The prefix of the encoded names of {@link #snapshots}. */
    public static final String SNAPSHOT = "snapshot ";

    private static final String STORED = "stored ";
    private static final String COMPLETE = "complete ";
    private static final String RENAMED = "renamed ";
    private static final String ACCEPTED = "accepted ";

    public static WriterSchema of(CodecSchema declared) {
        return new WriterSchema(declared, CodecSchema.EMPTY, CodecSchema.EMPTY, false, Set.of(), Set.of());
    }

    /**
     * Decodes a schema from its stored form.
     *
     * @throws IllegalArgumentException if the bytes are corrupt or have an unknown version
     */
    public static WriterSchema decode(byte[] bytes) {
        CodecSchema all = CodecSchema.decode(bytes);
        return new WriterSchema(
                all.select(name ->
                        Stream.of(SNAPSHOT, STORED, COMPLETE, RENAMED, ACCEPTED).noneMatch(name::startsWith)),
                all.below(SNAPSHOT),
                all.below(STORED),
                all.has(COMPLETE),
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
        return all.below(prefix).codecs().stream().map(CodecSchema.Part::name).collect(Collectors.toUnmodifiableSet());
    }

    public byte[] encode() {
        // An application without records needs no file.
        return declared.plus(snapshots.withNames(SNAPSHOT::concat))
                .plus(stored.withNames(STORED::concat))
                .plus(named(COMPLETE, isComplete && hasClasses() ? Set.of("") : Set.of()))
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
        return !declared.codecs().isEmpty() || hasClasses();
    }

    private boolean hasClasses() {
        return !snapshots.codecs().isEmpty() || !stored.codecs().isEmpty();
    }

    public WriterSchema withDeclared(CodecSchema value) {
        return new WriterSchema(value, snapshots, stored, isComplete, renames, accepted);
    }

    public WriterSchema withSnapshots(CodecSchema value) {
        return new WriterSchema(declared, value.canonical(), stored, isComplete, renames, accepted);
    }

    /** Adds codecs to {@link #stored}. They replace those of the same names, except for the fields that they lack. */
    public WriterSchema plusStored(CodecSchema codecs) {
        CodecSchema merged = stored.updatedWith(codecs.withNames(CodecSchemaMerger::plainName));
        return new WriterSchema(declared, snapshots, merged.canonical(), isComplete, renames, accepted);
    }

    /** Gives recorded classes the names of their successors, which must not be recorded yet. */
    public WriterSchema withSuccessors(Map<String, String> names) {
        return new WriterSchema(
                declared,
                snapshots.withNames(name -> names.getOrDefault(name, name)),
                stored.withNames(name -> names.getOrDefault(name, name)),
                isComplete,
                renames,
                accepted);
    }

    public WriterSchema withComplete(boolean value) {
        return new WriterSchema(declared, snapshots, stored, value, renames, accepted);
    }

    public WriterSchema plusRenames(Set<String> ids) {
        return new WriterSchema(declared, snapshots, stored, isComplete, SchemaChanges.union(renames, ids), accepted);
    }

    public WriterSchema withAccepted(Set<String> ids) {
        return new WriterSchema(declared, snapshots, stored, isComplete, renames, ids);
    }

    /** Returns the IDs that either this writer or a reader accepts. */
    public Set<String> acceptedWith(Set<String> ofReader) {
        return SchemaChanges.union(SchemaChanges.union(renames, accepted), ofReader);
    }
}
