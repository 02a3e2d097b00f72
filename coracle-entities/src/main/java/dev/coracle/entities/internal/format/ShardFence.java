package dev.coracle.entities.internal.format;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Records whether a shard is frozen, and the state of its last import. A shard that is frozen or has an unfinished import
 * runs no commands. Stored only from level 9.
 */
public record ShardFence(@Nullable Freeze freeze, @Nullable Import lastImport) {
    public static final ShardFence NONE = new ShardFence(null, null);

    /**
     * A write pause of all entity types in a cluster.
     *
     * @param otherTypes the other entity types that were frozen together with this shard's type
     * @param isExported whether the type was exported during this freeze, so that another cluster may have its data
     */
    public record Freeze(long id, List<String> otherTypes, boolean isExported) {}

    /**
     * One run of an import.
     *
     * @param items the number of items that this shard has stored, by which it recognizes a retried request
     * @param checksum the checksum of the whole file, or 0 while loading
     * @param freezeId the ID of the freeze during which the file was exported, or 0 if there was none or while loading
     */
    public record Import(long runId, Phase phase, long items, long checksum, long freezeId) {}

    /** The phases of an import. No shard enters a phase before all shards have entered the previous one. */
    public enum Phase {
        LOADING,
        LOADED,
        COMPLETE
    }

    public boolean isClosed() {
        return freeze != null || isImporting();
    }

    public boolean isImporting() {
        return lastImport != null && lastImport.phase != Phase.COMPLETE;
    }

    public boolean isIn(long runId, Phase phase) {
        return lastImport != null && lastImport.runId == runId && lastImport.phase == phase;
    }

    /** Returns true if the shard has taken over its freeze from the file that it imported. */
    public boolean hasImportedFreeze() {
        return freeze != null && lastImport != null && lastImport.freezeId == freeze.id;
    }

    public ShardFence withFreeze(@Nullable Freeze next) {
        return new ShardFence(next, lastImport);
    }

    public ShardFence withImport(@Nullable Import next) {
        return new ShardFence(freeze, next);
    }

    /** Explains why a closed shard runs no commands. */
    public String reason() {
        return isImporting()
                ? "an import of the entities is unfinished. If it was interrupted, run `coracle entities import` again"
                : "the entities are frozen, and run no commands until `coracle entities unfreeze`";
    }

    /** Returns a closed shard's response to a request. Clients of all releases treat this kind as safe to retry. */
    public ShardResponse rejection() {
        return ShardResponse.of(RequestFailureReason.of(RequestFailureReason.Kind.UNDECODABLE, reason()));
    }
}
