package dev.coracle.entities;

import java.util.List;

/**
 * The progress or outcome of {@link EntityAdmin#migrate}, summed over all shards of an entity type.
 *
 * @param shards the number of shards
 * @param finishedShards the number of shards that have been migrated
 * @param scanned the number of stored values that have been examined
 * @param rewritten the number of values that have been converted, or deleted because their table is dropped
 * @param failed the number of values that could not be converted, and are unchanged
 * @param failures descriptions of some of the values that could not be converted
 * @param neededDeclarations the fields and classes whose declared schema changes, such as {@code renamedField}, must
 *     stay in the {@code EntityType}. They are needed to read stored results, waiting messages or unconverted values
 *     that still have an older schema
 */
public record MigrationReport(
        int shards,
        int finishedShards,
        long scanned,
        long rewritten,
        long failed,
        List<String> failures,
        List<String> neededDeclarations) {
    /** Creates a report with unmodifiable copies of the lists. */
    public MigrationReport {
        failures = List.copyOf(failures);
        neededDeclarations = List.copyOf(neededDeclarations);
    }

    /**
     * Returns true if the schema changes declared in the {@code EntityType} can be deleted, because all shards have
     * finished and no stored value needs those declarations. Unpublished events, backups and export files are not
     * checked, and may still need them.
     */
    public boolean declarationsCanBeDeleted() {
        return finishedShards == shards && failed == 0 && neededDeclarations.isEmpty();
    }
}
