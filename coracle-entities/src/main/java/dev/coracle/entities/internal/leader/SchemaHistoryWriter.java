package dev.coracle.entities.internal.leader;

import dev.coracle.Codec;
import dev.coracle.effects.DecidingStateMachine.Turn;
import dev.coracle.entities.Entities;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.SchemaHistory;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.schema.RecordedSchemas;
import dev.coracle.entities.internal.schema.SchemaDeploymentValidator;
import dev.coracle.entities.internal.schema.ShardSchemas;
import dev.coracle.entities.internal.work.UncommittedBatchState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the application's schemas in a shard before a leader runs any command. A leader that must not record its
 * schemas transfers the leadership instead. Used only on the applier thread.
 */
final class SchemaHistoryWriter {
    private static final Logger LOG = LoggerFactory.getLogger(Entities.class);
    private static final Codec<List<Long>> MEMBER_IDS = Codec.list(Codec.int64());

    /** The minimum interval between two attempts to transfer the leadership. */
    private static final long TRANSFER_MILLIS = 2000;

    /** How long a leader without a {@code shape} file tries to reach a replica that may have one. */
    private static final long SEARCH_MILLIS = 10_000;

    /** The shorter search in a shard without values, so that a new cluster with a host down serves its first calls. */
    private static final long EMPTY_SEARCH_MILLIS = 3000;

    private final ShardSchemas schemas;
    private final String group;

    private long term;
    private long termStartMillis;
    private int transfersInTerm;
    private long lastTransferMillis;

    SchemaHistoryWriter(ShardSchemas schemas, String group) {
        this.schemas = schemas;
        this.group = group;
    }

    /** Returns true if the shard has recorded the running version as its current one, so that commands may run. */
    boolean isRecorded(Turn<?, ?> turn) {
        RecordedSchemas recorded = schemas.recorded();
        return recorded.history.current() == schemas.own.id
                && recorded.history.isTagged() == SchemaDeploymentValidator.usesTags(recorded, turn.requiredLevel());
    }

    /**
     * Adds the running version's schemas to the batch, or starts to transfer the leadership.
     *
     * @param hasValues whether the shard has ever stored a value
     */
    void advance(UncommittedBatchState batch, boolean hasValues, Turn<?, ?> turn) {
        if (term != turn.term()) {
            term = turn.term();
            termStartMillis = batch.nowMillis;
            transfersInTerm = 0;
        }
        RecordedSchemas recorded = schemas.recorded();
        // Below the level, a leader of an earlier release may still write the first values of an empty shard.
        if (recorded.isEmpty() && (hasValues || turn.requiredLevel() < SchemaTaggedValue.LEVEL)) {
            recorded = schemas.guard.legacySchemas();
            if (recorded.isEmpty() && searchesShapeFile(batch, hasValues, turn)) {
                return;
            }
            if (recorded.isEmpty() && hasValues) {
                LOG.warn(
                        "\"{}\" has values of an earlier release, but no replica has that release's shape file. The"
                                + " values are assumed to have the application's current types",
                        group);
                recorded = recorded.withOwnVersion(false);
            }
        }
        String problem = schemas.guard.leadershipProblem(recorded, turn.requiredLevel());
        if (problem.isEmpty()) {
            write(schemas.guard.withOwnVersion(recorded, turn.requiredLevel()), batch);
        } else {
            turn.deferCalls(problem);
            transfer(turn.otherVoters(), batch.nowMillis, turn);
        }
    }

    /**
     * Passes the leadership on to a replica that may have the {@code shape} file, which this host lacks. Returns false if
     * no such replica is left. A row lists the members that lack the file.
     */
    private boolean searchesShapeFile(UncommittedBatchState batch, boolean hasValues, Turn<?, ?> turn) {
        List<Long> lacking = new ArrayList<>(
                Objects.requireNonNullElse(batch.rows.get(RowKeys.membersWithoutShape(), MEMBER_IDS), List.of()));
        List<Long> candidates =
                turn.otherVoters().stream().filter(id -> !lacking.contains(id)).toList();
        long limitMillis = hasValues ? SEARCH_MILLIS : EMPTY_SEARCH_MILLIS;
        if (candidates.isEmpty() || Math.abs(batch.nowMillis - termStartMillis) >= limitMillis) {
            return false;
        }
        if (lacking.contains(turn.memberId())) {
            transfer(candidates, batch.nowMillis, turn);
        } else {
            lacking.add(turn.memberId());
            batch.rows.put(RowKeys.membersWithoutShape(), MEMBER_IDS.encode(lacking));
        }
        return true;
    }

    /** Offers the leadership to the candidate with the next higher ID, so that repeated transfers reach every voter. */
    private void transfer(List<Long> candidates, long nowMillis, Turn<?, ?> turn) {
        if (!candidates.isEmpty() && Math.abs(nowMillis - lastTransferMillis) >= TRANSFER_MILLIS) {
            lastTransferMillis = nowMillis;
            long lower = candidates.stream().filter(id -> id < turn.memberId()).count();
            turn.transferLeadership(candidates.get((int) ((lower + transfersInTerm++) % candidates.size())));
        }
        turn.wakeAt(Instant.ofEpochMilli(nowMillis + TRANSFER_MILLIS / 4));
    }

    /** Writes the missing schemas, and then the history. If the schemas fill the batch, the next batch continues. */
    private static void write(RecordedSchemas next, UncommittedBatchState batch) {
        for (SchemaHistory.Entry entry : next.history.entries()) {
            byte[] row = RowKeys.schema(entry.schemaId());
            if (batch.bytes() >= Batch.FULL_BYTES) {
                return;
            }
            if (batch.rows.get(row) == null) {
                batch.rows.put(row, next.schemaOf(entry).bytes);
            }
        }
        batch.rows.put(RowKeys.schemaHistory(), SchemaHistory.CODEC.encode(next.history));
        // Another version may have written values behind the cursor of an unfinished migration.
        batch.rows.delete(RowKeys.migration());
        batch.rows.delete(RowKeys.membersWithoutShape());
    }
}
