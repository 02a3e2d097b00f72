package dev.coracle.internal.foundation.records;

import dev.coracle.Codec;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The fields that one member would misread in the commands and results of another, because they have different names or
 * types on the two.
 *
 * @param agreed decodes only the commands that set none of those fields; null if no command is affected
 */
public record SchemaConflict(
        SchemaChanges changes, @Nullable ForeignDecoder agreed, boolean affectsResults) {
    /** Returns the conflict between two schemas, or null if there is none, or if the IDs accept it in either direction. */
    public static @Nullable SchemaConflict of(CodecSchema writer, CodecSchema reader, Set<String> accepted) {
        SchemaChanges commands = refused(writer, reader, CodecSchema.COMMANDS, accepted);
        SchemaChanges results = refused(writer, reader, CodecSchema.RESULTS, accepted);
        ForeignDecoder agreed = commands.isEmpty()
                ? null
                : new ForeignDecoder(SchemaCompatibilityChecker.cutAt(
                        commands.list(), writer, reader.select(CodecSchema.COMMANDS::equals)));
        return agreed == null && results.isEmpty()
                ? null
                : new SchemaConflict(commands.plus(results), agreed, !results.isEmpty());
    }

    private static SchemaChanges refused(CodecSchema writer, CodecSchema reader, String role, Set<String> accepted) {
        CodecSchema read = reader.select(role::equals);
        SchemaChanges back = SchemaChanges.of(read, writer).misreading().without(accepted);
        return back.isEmpty()
                ? back
                : SchemaChanges.of(writer, read).misreading().without(accepted);
    }

    /** Returns whether a command that {@code codec} has encoded may be misread. */
    public boolean affects(Codec<?> codec, byte[] command) {
        return agreed != null && agreed.problem(codec, command) != null;
    }
}
