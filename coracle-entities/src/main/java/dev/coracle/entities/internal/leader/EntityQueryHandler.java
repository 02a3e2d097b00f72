package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.Answer;
import dev.coracle.entities.internal.format.Input;
import dev.coracle.entities.internal.format.Listing;
import dev.coracle.entities.internal.format.Problem;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.rule.EntityHandlerRunner;
import dev.coracle.entities.internal.schema.ShardSchemas;

/** Runs queries against the applied rows, so that no caller sees the changes of a batch that may still be rejected. */
public record EntityQueryHandler(ShardSchemas schemas, EntityHandlerRunner<?> rules, RowSource applied) {
    public Answer answer(Input request) {
        if (request instanceof Input.Ask ask) {
            Answer outcome = rules.run(ask, applied);
            return outcome.problem() == null
                    ? ResponseEncoder.ofResults(schemas, ask, ask.query()).answer(outcome.value())
                    : outcome;
        }
        if (request instanceof Input.Find find) {
            RowValueFormats.State state = applied.get(RowKeys.state(find.key()), RowValueFormats.STATE);
            return state == null
                    ? Answer.EMPTY
                    : ResponseEncoder.ofStates(schemas, find).answer(state.value());
        }
        if (request instanceof Input.ListStates list) {
            ResponseEncoder states = ResponseEncoder.ofStates(schemas, list);
            return states.wrap(() -> Listing.CODEC.encode(applied.list(
                    RowKeys.after(RowKeys.state(list.after())),
                    RowKeys.end(RowKeys.all(RowKeys.STATE)),
                    false,
                    list.limit(),
                    Listing.FULL_BYTES,
                    (row, value) ->
                            states.encode(RowValueFormats.STATE.decode(value).value()))));
        }
        return misdirected(request);
    }

    static Answer misdirected(Input request) {
        return Answer.of(Problem.of(
                Problem.Kind.THREW,
                "request: " + request.getClass().getSimpleName()
                        + " cannot be sent in this way; use Entities or EntityAdmin"));
    }
}
