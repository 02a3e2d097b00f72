package dev.coracle.internal.foundation.records;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Builds and compares schemas whose codecs are named after their classes. */
public final class ClassSchemas {
    /**
     * The result of a comparison of some classes with those that wrote the data.
     *
     * @param successors the new name of each class that was renamed or moved, by its recorded name
     * @param hasUnknown whether some class is neither recorded nor has replaced one
     */
    public record Comparison(SchemaChanges changes, Map<String, String> successors, boolean hasUnknown) {}

    private ClassSchemas() {}

    public static CodecSchema of(Collection<Class<?>> types) {
        CodecSchemaBuilder builder = new CodecSchemaBuilder();
        types.stream()
                .distinct()
                .sorted(Comparator.comparing(Class::getName))
                .forEachOrdered(type -> builder.addClass(type.getName(), type));
        return builder.build();
    }

    /** Returns the current versions of the classes that a schema names, except those that no longer have a codec. */
    public static List<Class<?>> load(CodecSchema recorded, @Nullable ClassLoader loader) {
        List<Class<?>> types = new ArrayList<>();
        for (CodecSchema.Part codec : recorded.codecs()) {
            try {
                types.add(new RecordCodec<>(Class.forName(codec.name(), false, loader)).type());
            } catch (ClassNotFoundException | LinkageError | IllegalArgumentException gone) {
                // The result then lacks the class.
            }
        }
        return types;
    }

    /**
     * Compares each class with the recorded class of the same name, or else with the one that it has evidently
     * replaced.
     *
     * @param inUse the names of the classes that the application still uses, and which therefore have no successor
     * @param decoding whether the classes are about to decode existing data
     * @param samples the bytes of a value that a class decodes, where they are known
     * @param loader the state machine's class loader
     */
    public static Comparison compare(
            WriterSchema writer,
            Collection<Class<?>> readers,
            Set<String> inUse,
            boolean decoding,
            Map<Class<?>, byte[]> samples,
            @Nullable ClassLoader loader) {
        CodecSchema written = writer.snapshots().plus(writer.stored());
        List<SchemaCompatibilityChecker.Change> changes = new ArrayList<>();
        Map<String, String> successors = new HashMap<>();
        boolean hasUnknown = false;
        for (Class<?> reader :
                readers.stream().sorted(Comparator.comparing(Class::getName)).toList()) {
            CodecSchema current = of(List.of(reader));
            CodecSchema.Type type = current.typeOf(current.codecs().get(0));
            boolean isRecorded = written.has(reader.getName());
            CodecSchema.Part original = written.codecs().stream()
                    .filter(part -> isRecorded
                            ? part.name().equals(reader.getName())
                            : !inUse.contains(part.name())
                                    && hasReplaced(
                                            type,
                                            written.typeOf(part),
                                            isGone(written, part, reader, loader),
                                            decoding,
                                            writer.isComplete(),
                                            writer.snapshots().has(part.name()))
                                    && mayHaveEncoded(find(written, part, reader, loader), samples.get(reader)))
                    .min(Comparator.comparing((CodecSchema.Part part) ->
                                    !written.typeOf(part).name().equals(type.name()))
                            .thenComparingInt(
                                    part -> changes(written, part, current).size()))
                    .orElse(null);
            if (original == null) {
                hasUnknown = true;
                continue;
            }
            changes.addAll(changes(written, original, current));
            if (!isRecorded && isGone(written, original, reader, loader)) {
                successors.put(original.name(), reader.getName());
            }
        }
        return new Comparison(
                new SchemaChanges(changes.stream().distinct().toList()).misreading(), successors, hasUnknown);
    }

    private static boolean isGone(
            CodecSchema written, CodecSchema.Part codec, Class<?> reader, @Nullable ClassLoader loader) {
        // The roles of declared codecs are not class names, and have no successors.
        return !CodecSchema.isRole(codec.name())
                && find(written, codec, reader, loader).isEmpty();
    }

    /** Returns a recorded class if it still exists. A reader from a library cannot see the application's classes. */
    private static List<Class<?>> find(
            CodecSchema written, CodecSchema.Part codec, Class<?> reader, @Nullable ClassLoader loader) {
        CodecSchema recorded = new CodecSchema(List.of(codec), written.types());
        List<Class<?>> found = load(recorded, reader.getClassLoader());
        return found.isEmpty() ? load(recorded, loader) : found;
    }

    private static boolean mayHaveEncoded(List<Class<?>> existing, byte @Nullable [] sample) {
        return sample == null || existing.stream().allMatch(type -> new RecordCodec<>(type).canDecode(sample));
    }

    /**
     * Returns whether an unrecorded type has evidently replaced a recorded one. A wrong guess stops a correct program,
     * so a slight resemblance counts only if the type decodes data that it cannot have encoded.
     *
     * @param isComplete whether all classes that have written the data are recorded
     * @param inSnapshots whether snapshots have used the recorded type
     */
    private static boolean hasReplaced(
            CodecSchema.Type type,
            CodecSchema.Type written,
            boolean isGone,
            boolean decoding,
            boolean isComplete,
            boolean inSnapshots) {
        List<String> fields = SchemaCompatibilityChecker.names(type.parts());
        List<String> oldFields = SchemaCompatibilityChecker.names(written.parts());
        long shared = oldFields.stream().filter(fields::contains).count();
        boolean hasHalf = 2 * shared >= Math.max(1, oldFields.size());
        boolean isNamesake = written.name().equals(type.name());
        if (isGone) {
            boolean hasAll = shared >= 2 && shared == Math.min(fields.size(), oldFields.size());
            return isNamesake || hasAll || (hasHalf && decoding && (isComplete || inSnapshots));
        }
        // The original still exists, so the type is either a changed copy, or another class with data of its own.
        boolean isReordered = fields.size() == oldFields.size() && !fields.equals(oldFields);
        return decoding
                && isNamesake
                && (isComplete ? hasHalf : shared == oldFields.size() && (inSnapshots || isReordered));
    }

    private static List<SchemaCompatibilityChecker.Change> changes(
            CodecSchema written, CodecSchema.Part writer, CodecSchema current) {
        return SchemaCompatibilityChecker.forbidden(
                new CodecSchema(List.of(new CodecSchema.Part(CodecSchema.STATE, writer.type())), written.types()),
                current.withNames(name -> CodecSchema.STATE));
    }
}
