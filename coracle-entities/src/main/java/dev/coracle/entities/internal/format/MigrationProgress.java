package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import java.util.List;

/**
 * How far one shard has come with rewriting its values in the current schemas. The shard stores this record while the
 * migration is unfinished, and returns it after each step.
 *
 * @param cursor the key of the next row to read, or an empty array once the shard has finished
 * @param failures descriptions of the first values that could not be converted
 * @param remaining until the shard has finished, keys for the older schemas that stay in use; afterward, descriptions of
 *     the declarations that are still needed
 */
public record MigrationProgress(
        byte[] cursor, long scanned, long rewritten, long failed, List<String> failures, List<String> remaining) {
    public static final Codec<MigrationProgress> CODEC = Codec.records(MigrationProgress.class);

    public boolean isFinished() {
        return cursor.length == 0;
    }
}
