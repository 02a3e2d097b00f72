package dev.coracle.entities.internal.leader;

import dev.coracle.Codec;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.ExportImportRequest;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.ParkedJobId;
import dev.coracle.entities.internal.format.RequestFailureReason;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.ShardFence;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.format.ShardRowPage;
import dev.coracle.entities.internal.schema.SchemaVersion;
import dev.coracle.entities.internal.schema.ShardSchemas;
import dev.coracle.entities.internal.work.UncommittedBatchState;
import dev.coracle.internal.foundation.extension.DecidingStateMachine.Turn;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Handles the requests that freeze, export and import a shard, on the shard's leader. */
record ShardExportImportHandler(ShardSchemas schemas, UncommittedBatchState batch, PausedCommandFilter paused) {
    /**
     * The minimum number of items per export or import step, which overrides the step's time limit. Each step needs a
     * log entry, so on a busy host, smaller steps would spend most of their time on replication.
     */
    static final int MIN_STEP_ITEMS = 512;

    ShardResponse answer(ExportImportRequest request, Turn<?, ?> turn) {
        try {
            return ShardResponse.ofValue(handle(request, turn));
        } catch (UncheckedIOException storageFailure) {
            throw storageFailure;
        } catch (IllegalStateException e) {
            return ShardResponse.of(RequestFailureReason.refused("conflict", String.valueOf(e.getMessage())));
        } catch (RuntimeException e) {
            // Return an error: a malformed request must not stop the replica.
            return ShardResponse.of(
                    RequestFailureReason.of(RequestFailureReason.Kind.THREW, EntityStringValidator.describe(e)));
        }
    }

    private byte[] handle(ExportImportRequest request, Turn<?, ?> turn) {
        ExportImportRequest.Step step;
        if (request instanceof ExportImportRequest.SetFence change) {
            setFence(change.expected(), change.next());
            return new byte[0];
        } else if (request instanceof ExportImportRequest.ReadLevel) {
            return Codec.int64().encode((long) turn.requiredLevel());
        } else if (request instanceof ExportImportRequest.ExportPage page) {
            requireVersion(page.version());
            step = new ShardExporter(schemas, batch, page.withCauses()).page(page.cursor(), turn);
        } else if (request instanceof ExportImportRequest.ShowEntity show) {
            requireVersion(show.version());
            step = new ShardExporter(schemas, batch, false).show(show.key());
        } else if (request instanceof ExportImportRequest.ClearImport clear) {
            step = importer(clear.runId()).clear(clear.cursor());
        } else if (request instanceof ExportImportRequest.ImportItems items) {
            requireVersion(items.version());
            step = importer(items.runId()).store(items.first(), items.items(), turn);
        } else if (request instanceof ExportImportRequest.CheckItems items) {
            requireVersion(items.version());
            step = new ShardImporter(schemas, batch).check(items.first(), items.items(), turn);
        } else {
            return ExportImportRequest.Status.CODEC.encode(status());
        }
        return ExportImportRequest.Step.CODEC.encode(step);
    }

    private ExportImportRequest.Status status() {
        Map<String, byte[]> current = schemas.own.roles(name -> name).stream()
                .filter(SchemaVersion.Role::isStored)
                .collect(Collectors.toMap(SchemaVersion.Role::name, role -> role.schema().bytes));
        return new ExportImportRequest.Status(
                batch.fence,
                schemas.own.id,
                current,
                paused.inThisShard(),
                isEmpty(),
                batch.inbox.first() != null,
                batch.timers.count());
    }

    private boolean isEmpty() {
        return batch.inbox.first() == null
                && Stream.of(RowKeys.STATE, RowKeys.KEPT, RowKeys.PARKED, RowKeys.WAITING)
                        .map(RowKeys::all)
                        .allMatch(all -> batch.rows.firstKey(all, RowKeys.end(all)) == null);
    }

    private void setFence(ShardFence expected, ShardFence next) {
        require(
                batch.fence.equals(expected) || batch.fence.equals(next),
                "another command has frozen, unfrozen or imported the entities meanwhile");
        require(
                batch.fence.isImporting() || !next.isImporting() || isEmpty(),
                "a command has stored data in the entities meanwhile, and an import needs an empty type");
        batch.fence = next;
    }

    private ShardImporter importer(long runId) {
        require(batch.fence.isIn(runId, ShardFence.Phase.LOADING), "another import has replaced this one");
        return new ShardImporter(schemas, batch);
    }

    private void requireVersion(long version) {
        require(
                version == schemas.own.id,
                "the leaders run different versions of the entity type; try again after the deployment has finished");
    }

    private static void require(boolean condition, String conflict) {
        if (!condition) {
            throw new IllegalStateException(conflict);
        }
    }

    /**
     * Moves the next message from the shard's inbox to the queue of the recipient entity, while the shard's writes are
     * paused for an export. Returns false if there is none. Draining the inbox keeps senders from being blocked by a
     * full inbox, and sorts the messages by entity for the export.
     */
    static boolean queueReceivedMessage(UncommittedBatchState batch) {
        ShardRowPage.Item first = batch.fence.isImporting() ? null : batch.inbox.first();
        if (first == null) {
            return false;
        }
        Letter letter = batch.withCause(first.row(), RowValueFormats.LETTER.decode(first.value()));
        batch.inbox.remove(first.row());
        if (letter.reason() != null && batch.blockedMessages.exists(letter.to())) {
            // Store the compensating command outside the entity's queue, where a failing message could block it
            // indefinitely.
            var failures = new RowValueFormats.Failures(batch.nowMillis, 0, 0, "it arrived during a freeze");
            batch.parking.put(
                    new ParkedJobId(letter.to(), batch.nextId()),
                    new RowValueFormats.Parked(batch.nowMillis, false, failures, letter, null));
        } else {
            batch.blockedMessages.setAside(letter);
        }
        return true;
    }
}
