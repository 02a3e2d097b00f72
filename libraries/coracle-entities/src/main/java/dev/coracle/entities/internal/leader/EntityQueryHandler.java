package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.FieldSearch;
import dev.coracle.entities.internal.format.RequestFailureReason;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.format.ShardRowPage;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.rule.EntityHandlerRunner;
import dev.coracle.entities.internal.schema.ShardSchemas;

/**
 * Runs queries against a shard's committed and applied rows. Callers therefore never see changes that the leader has
 * only proposed.
 */
public record EntityQueryHandler(
        ShardSchemas schemas, EntityHandlerRunner<?> handlers, RowSource applied, FieldSearchDispatcher searches) {
    public ShardResponse answer(ShardRequest request) {
        if (request instanceof ShardRequest.Versioned caller && caller.schema() == 0) {
            return ResponseEncoder.OLD_CALLER;
        }
        if (request instanceof ShardRequest.Ask ask) {
            ShardResponse outcome = handlers.run(ask, applied);
            return outcome.problem() == null
                    ? ResponseEncoder.answerWithResult(schemas, ask, ask.query(), outcome.value())
                    : outcome;
        }
        if (request instanceof ShardRequest.Find find) {
            RowValueFormats.State state = applied.get(RowKeys.state(find.key()), RowValueFormats.STATE);
            return state == null
                    ? ShardResponse.EMPTY
                    : ResponseEncoder.ofStates(schemas, find).answer(state.value());
        }
        if (request instanceof ShardRequest.ListStates list) {
            ResponseEncoder states = ResponseEncoder.ofStates(schemas, list);
            return states.wrap(() -> ShardRowPage.CODEC.encode(applied.list(
                    RowKeys.after(RowKeys.state(list.after())),
                    RowKeys.end(RowKeys.all(RowKeys.STATE)),
                    false,
                    list.limit(),
                    ShardRowPage.FULL_BYTES,
                    (row, value) ->
                            states.encode(RowValueFormats.STATE.decode(value).value()))));
        }
        return request instanceof FieldSearch search ? searches.run(search) : misdirected(request);
    }

    static ShardResponse misdirected(ShardRequest request) {
        return ShardResponse.of(RequestFailureReason.of(
                RequestFailureReason.Kind.THREW,
                "request: " + request.getClass().getSimpleName()
                        + " cannot be sent in this way; use Entities or EntityAdmin"));
    }
}
