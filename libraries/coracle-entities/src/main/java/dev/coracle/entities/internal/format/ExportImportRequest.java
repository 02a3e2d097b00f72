package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * An administrative request that freezes (pauses writes to), exports or imports a shard. Each request is safe to retry.
 * If a request has a {@code version} field, it holds the {@link Status#version} that the caller expects the leader to
 * have.
 */
public sealed interface ExportImportRequest extends ShardRequest {
    /** A request for the shard's {@link Status}. */
    record ReadStatus() implements ExportImportRequest {}

    /** A request for the level that the shard requires, as an {@code int64}. A leader below level 11 refuses it. */
    record ReadLevel() implements ExportImportRequest {}

    /**
     * A request to set the shard's freeze and import status to {@code next} if it currently equals {@code expected}.
     * The response is empty.
     */
    record SetFence(ShardFence expected, ShardFence next) implements ExportImportRequest {
        public SetFence {
            Objects.requireNonNull(next, "next");
        }
    }

    /**
     * A request for the next page of a shard's export, starting at {@code cursor}. The response is a {@link Step}.
     *
     * @param withCauses whether to export causes, which clients and leaders below level 11 cannot decode
     */
    record ExportPage(long version, byte[] cursor, boolean withCauses) implements ExportImportRequest {}

    /**
     * A request for the first page of one entity's exported data, such as its state and rows. The response is a
     * {@link Step}.
     */
    record ShowEntity(long version, String key) implements ExportImportRequest {}

    /**
     * A request to delete the next chunk of the rows that an interrupted import has written. The response is a
     * {@link Step}.
     */
    record ClearImport(long runId, byte[] cursor) implements ExportImportRequest {}

    /**
     * A request to import lines of an export file. The shard stores as many of them as fit into one log entry. The
     * response is a {@link Step}.
     *
     * @param first the number of lines for this shard that come before {@code items} in the file
     * @param items encoded {@link ExportLine.Item}s
     */
    record ImportItems(long version, long runId, long first, List<byte[]> items) implements ExportImportRequest {}

    /**
     * A request to validate lines as {@link ImportItems} does, but each on its own and without storing it. The response
     * is a {@link Step} with one item for each valid line. That item has the key of the row that no other line may
     * have, or an empty key.
     */
    record CheckItems(long version, long first, List<byte[]> items) implements ExportImportRequest {}

    /**
     * The information about a shard that is needed to freeze, export or import it.
     *
     * @param version a hash that identifies the application's schemas on the leader
     * @param schemas the leader's schemas, keyed by the kind of value that each describes, such as "state". Tables
     *     appear under their current names
     * @param paused the paused command classes
     */
    record Status(
            ShardFence fence,
            long version,
            Map<String, byte[]> schemas,
            List<String> paused,
            boolean isEmpty,
            boolean hasInbox,
            long timers) {
        public static final Codec<Status> CODEC = Codec.records(Status.class);
    }

    /**
     * The outcome of one step of an export or import.
     *
     * @param items the exported {@link ExportLine.Item}s in encoded form, each with a sort key for merging the output
     *     of all shards
     * @param cursor the cursor of the next request, or an empty array after the last step
     * @param stored the number of items that the shard has imported
     * @param failure why the next item cannot be imported, or the empty string
     */
    record Step(List<ShardRowPage.Item> items, byte[] cursor, long stored, String failure) {
        public static final Codec<Step> CODEC = Codec.records(Step.class);
    }
}
