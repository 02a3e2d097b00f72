package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import java.util.List;

/**
 * The progress of one shard in rewriting its stored values with the current schemas. The shard stores this record while
 * the migration is unfinished, and returns it after each step.
 *
 * @param cursor the key of the next row to read, or an empty array once the shard has finished
 * @param failures descriptions of the first values that could not be converted
 * @param remaining during the migration, identifies the older schemas that remain in use. After the migration,
 *     describes the schema change declarations that the application must still keep
 */
public record MigrationProgress(
        byte[] cursor, long scanned, long rewritten, long failed, List<String> failures, List<String> remaining) {
    public static final Codec<MigrationProgress> CODEC = Codec.records(MigrationProgress.class);

    public boolean isFinished() {
        return cursor.length == 0;
    }
}
