package dev.coracle.internal.records;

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
     */
    public record Comparison(SchemaChanges changes, Map<String, String> successors) {}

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
     */
    public static Comparison compare(
            WriterSchema writer, Collection<Class<?>> readers, Set<String> inUse, boolean decoding) {
        CodecSchema written = writer.snapshots().plus(writer.stored());
        List<SchemaCompatibilityChecker.Change> changes = new ArrayList<>();
        Map<String, String> successors = new HashMap<>();
        for (Class<?> reader :
                readers.stream().sorted(Comparator.comparing(Class::getName)).toList()) {
            CodecSchema current = of(List.of(reader));
            CodecSchema.Type type = current.typeOf(current.codecs().get(0));
            boolean isRecorded = written.has(reader.getName());
            written.codecs().stream()
                    .filter(part -> isRecorded
                            ? part.name().equals(reader.getName())
                            : !inUse.contains(part.name())
                                    && (isGone(written, part, reader)
                                            ? resembles(written.typeOf(part), type)
                                            : decoding && isCopy(written.typeOf(part), type, writer.isComplete())))
                    .min(Comparator.comparing((CodecSchema.Part part) ->
                                    !written.typeOf(part).name().equals(type.name()))
                            .thenComparingInt(
                                    part -> changes(written, part, current).size()))
                    .ifPresent(part -> {
                        changes.addAll(changes(written, part, current));
                        if (!isRecorded && isGone(written, part, reader)) {
                            successors.put(part.name(), reader.getName());
                        }
                    });
        }
        return new Comparison(new SchemaChanges(changes.stream().distinct().toList()).misreading(), successors);
    }

    private static boolean isGone(CodecSchema written, CodecSchema.Part codec, Class<?> reader) {
        // The roles of declared codecs are no class names, and have no successors.
        return !CodecSchema.isRole(codec.name())
                && load(new CodecSchema(List.of(codec), written.types()), reader.getClassLoader())
                        .isEmpty();
    }

    /** Returns whether a type has the simple name of a deleted one, or at least half of its fields. */
    private static boolean resembles(CodecSchema.Type written, CodecSchema.Type type) {
        return written.name().equals(type.name()) || hasHalfOf(written, type);
    }

    /**
     * Returns whether a type that has never encoded a value is a changed copy of one that still exists.
     *
     * @param isComplete whether all classes that have written the data are recorded. If not, the type may be one of them
     */
    private static boolean isCopy(CodecSchema.Type written, CodecSchema.Type type, boolean isComplete) {
        return written.name().equals(type.name())
                && (isComplete
                        ? hasHalfOf(written, type)
                        : sharedFields(written, type) == written.parts().size());
    }

    private static boolean hasHalfOf(CodecSchema.Type written, CodecSchema.Type type) {
        return 2 * sharedFields(written, type) >= Math.max(1, written.parts().size());
    }

    private static long sharedFields(CodecSchema.Type written, CodecSchema.Type type) {
        return SchemaCompatibilityChecker.names(written.parts()).stream()
                .filter(SchemaCompatibilityChecker.names(type.parts())::contains)
                .count();
    }

    private static List<SchemaCompatibilityChecker.Change> changes(
            CodecSchema written, CodecSchema.Part writer, CodecSchema current) {
        return SchemaCompatibilityChecker.forbidden(
                new CodecSchema(List.of(new CodecSchema.Part(CodecSchema.STATE, writer.type())), written.types()),
                current.withNames(name -> CodecSchema.STATE));
    }
}
