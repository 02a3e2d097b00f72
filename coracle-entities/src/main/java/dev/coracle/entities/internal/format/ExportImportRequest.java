package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * An administrative request that freezes, exports or imports a shard. Each request is safe to retry. A {@code version} is
 * the {@link Status#version} that the caller expects the leader to have.
 */
public sealed interface ExportImportRequest extends ShardRequest {
    /** A request for the shard's {@link Status}. */
    record ReadStatus() implements ExportImportRequest {}

    /** A request to replace the shard's fence if it has the expected value. The response is empty. */
    record SetFence(ShardFence expected, ShardFence next) implements ExportImportRequest {
        public SetFence {
            Objects.requireNonNull(next, "next");
        }
    }

    /** A request for the items from a cursor on. The response is a {@link Step}. */
    record ExportPage(long version, byte[] cursor) implements ExportImportRequest {}

    /** A request for the first items of one entity. The response is a {@link Step}. */
    record ShowEntity(long version, String key) implements ExportImportRequest {}

    /** A request to delete some of the rows that an interrupted import has left. The response is a {@link Step}. */
    record ClearImport(long runId, byte[] cursor) implements ExportImportRequest {}

    /**
     * A request to store as many of the items as fit into one batch. The response is a {@link Step}.
     *
     * @param first the number of items that precede these items in the shard's part of the file
     * @param items encoded {@link ExportLine.Item}s
     */
    record ImportItems(long version, long runId, long first, List<byte[]> items) implements ExportImportRequest {}

    /**
     * The properties of a shard that a freeze, an export or an import depends on.
     *
     * @param version the ID of the leader's version of the application's types
     * @param schemas the schemas of that version by role, with the current names of tables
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
     * @param items encoded {@link ExportLine.Item}s, each with the key by which the shards' items are merged
     * @param cursor the cursor of the next request, or an empty array after the last step
     * @param stored the number of items that the shard has imported
     * @param failure why the next item cannot be imported, or the empty string
     */
    record Step(List<ShardRowPage.Item> items, byte[] cursor, long stored, String failure) {
        public static final Codec<Step> CODEC = Codec.records(Step.class);
    }
}
