package dev.coracle.entities;

import dev.coracle.HostClient;
import dev.coracle.entities.internal.client.EntityExporter;
import dev.coracle.entities.internal.client.EntityImporter;
import dev.coracle.entities.internal.client.EntityWritePauseClient;
import dev.coracle.entities.internal.client.ExportImportRequestSender;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.SecureRandom;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Exports entities as JSON Lines, imports such files, and pauses all writes for a consistent export. The application's
 * classes are not needed. If the hosts use {@code certificateRoles}, the client needs an administrator's certificate.
 *
 * <p>All methods block, and can be called again after a failure. Exports and imports use constant memory.
 * The methods throw an {@link IOException}
 * with the reason for a failure, or the exceptions of {@link HostClient#shards} if a type cannot be looked up. Streams
 * are not closed. This class is thread-safe.
 */
public final class EntityTransfer {
    /**
     * The outcome of an export or import. Later versions may add record components.
     *
     * @param items the number of states, table rows, timers, tasks, idempotency keys and messages in the file
     * @param isFrozen whether the entity type is frozen, which means that its writes are paused
     * @param warnings the fields that an import sets to null, perhaps unintentionally, each with its first line
     */
    public record Summary(long items, boolean isFrozen, List<String> warnings) {
        /** Creates a summary with an unmodifiable copy of the warnings. */
        public Summary {
            warnings = List.copyOf(warnings);
        }

        /** Creates a summary without warnings. */
        public Summary(long items, boolean isFrozen) {
            this(items, isFrozen, List.of());
        }
    }

    private final HostClient client;
    private final EntityWritePauseClient freezer;

    private EntityTransfer(HostClient client) {
        this.client = client;
        freezer = new EntityWritePauseClient(client);
    }

    /** Returns the export and import operations of the cluster that the client is connected to. */
    public static EntityTransfer of(HostClient client) {
        return new EntityTransfer(client);
    }

    /**
     * Freezes all entity types of the cluster, so that they run no commands, timers, messages or tasks. Queries keep
     * working. This method first waits for the types that a host declares but the cluster has not created yet, and
     * fails if too few hosts have such a type.
     *
     * @return descriptions of the events and messages that are still in transit. Call this method again until the list
     *     is empty
     */
    public List<String> freeze() throws IOException {
        return freezer.freeze(newId());
    }

    /**
     * Unfreezes all entity types of the cluster, so that they run commands again.
     *
     * @param force whether to unfreeze even if a type was exported during the freeze, or if some types that were frozen
     *     together have not been imported yet
     */
    public void unfreeze(boolean force) throws IOException {
        freezer.unfreeze(force);
    }

    /**
     * Writes all data of an entity type to a stream. The export is a consistent snapshot only if writes to the type are
     * paused (frozen).
     *
     * @param progress receives the number of items written so far, and must return quickly
     */
    public Summary exportTo(String type, OutputStream out, LongConsumer progress) throws IOException {
        return new EntityExporter(ExportImportRequestSender.of(client, type), freezer::obstacles)
                .writeTo(out, progress);
    }

    /**
     * Loads an export, or a file of keys and states, into an empty entity type. The type serves no requests until an
     * import has succeeded. If the file was exported while writes were paused (frozen), the type is frozen after the
     * import too.
     *
     * @param allowUnfrozen whether to accept a file that was exported without a freeze
     * @param progress receives the number of items read so far, and must return quickly
     */
    public Summary importFrom(String type, InputStream in, boolean allowUnfrozen, LongConsumer progress)
            throws IOException {
        return new EntityImporter(ExportImportRequestSender.of(client, type), in, newId()).run(allowUnfrozen, progress);
    }

    /**
     * Checks a whole file as {@link #importFrom} would, but stores nothing. The entity type keeps serving requests. To
     * find duplicates, this method needs up to 32 bytes of heap for each item.
     *
     * @param allowUnfrozen whether to accept a file that was exported without a freeze
     * @param progress receives the number of items read so far, and must return quickly
     * @throws IOException if an import would fail, for example because of an invalid line or a type that is not empty
     */
    public Summary checkImport(String type, InputStream in, boolean allowUnfrozen, LongConsumer progress)
            throws IOException {
        return new EntityImporter(ExportImportRequestSender.of(client, type), in, newId())
                .dryRun(allowUnfrozen, progress);
    }

    /** Returns a random ID. It is negative, so that it is never 0 and always has the same encoded length. */
    private static long newId() {
        return Long.MIN_VALUE + (new SecureRandom().nextLong() >>> 2);
    }
}
