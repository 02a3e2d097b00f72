package dev.coracle.entities.internal.format;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Records whether a shard is frozen (its writes are paused), and the state of its last import. A shard runs no commands
 * while it is frozen or an import is unfinished. This record is stored only from level 9 on.
 */
public record ShardFence(@Nullable Freeze freeze, @Nullable Import lastImport) {
    public static final ShardFence NONE = new ShardFence(null, null);

    /**
     * A freeze, which pauses writes to all entity types in a cluster.
     *
     * @param otherTypes the other entity types that were frozen together with this shard's type
     * @param isExported whether this shard's type was exported during the freeze, in which case another cluster may now
     *     have its data
     */
    public record Freeze(long id, List<String> otherTypes, boolean isExported) {}

    /**
     * One attempt to import an export file into the shard.
     *
     * @param items the number of items that this shard has stored; used to recognize a retried request
     * @param checksum the checksum of the whole file, or 0 in the phase {@code LOADING}
     * @param freezeId the ID of the freeze (write pause) during which the file was exported. It is 0 if there was no
     *     freeze, and in the phase {@code LOADING}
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

    /**
     * Returns true if this shard's writes are paused because it imported a file that was exported during a write pause
     * (freeze).
     */
    public boolean hasImportedFreeze() {
        return freeze != null && lastImport != null && lastImport.freezeId == freeze.id;
    }

    public ShardFence withFreeze(@Nullable Freeze next) {
        return new ShardFence(next, lastImport);
    }

    public ShardFence withImport(@Nullable Import next) {
        return new ShardFence(freeze, next);
    }

    /** Explains why the shard runs no commands: its writes are paused, or an import is unfinished. */
    public String reason() {
        return isImporting()
                ? "an import of the entities is unfinished. If it was interrupted, run `coracle entities import` again"
                : "the entities are frozen, and run no commands until `coracle entities unfreeze`";
    }

    /**
     * Returns the response with which a shard rejects commands during a write pause or an import. Its kind is
     * {@code UNDECODABLE}, because clients of all releases treat that kind as safe to retry.
     */
    public ShardResponse rejection() {
        return ShardResponse.of(RequestFailureReason.of(RequestFailureReason.Kind.UNDECODABLE, reason()));
    }
}
