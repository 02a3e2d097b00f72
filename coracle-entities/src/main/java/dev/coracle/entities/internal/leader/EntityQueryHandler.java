package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.Answer;
import dev.coracle.entities.internal.format.Input;
import dev.coracle.entities.internal.format.Listing;
import dev.coracle.entities.internal.format.Problem;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.rule.EntityHandlerRunner;
import dev.coracle.entities.internal.schema.EntityValueCodec;

/** Runs queries against the applied rows, so that no caller sees the changes of a batch that may still be rejected. */
public record EntityQueryHandler(EntityValueCodec<?> states, EntityHandlerRunner<?> rules, RowSource applied) {
    public Answer answer(Input request) {
        if (request instanceof Input.Ask ask) {
            return rules.run(ask, applied);
        }
        if (request instanceof Input.Find find) {
            RowValueFormats.State state = applied.get(RowKeys.state(find.key()), RowValueFormats.STATE);
            return state == null ? Answer.EMPTY : states.answer(state.value(), find.shape());
        }
        if (request instanceof Input.ListStates list) {
            Listing found = applied.list(
                    RowKeys.after(RowKeys.state(list.after())),
                    RowKeys.end(RowKeys.all(RowKeys.STATE)),
                    false,
                    list.limit(),
                    Listing.FULL_BYTES,
                    (row, value) -> RowValueFormats.STATE.decode(value).value());
            return states.answer(Listing.CODEC.encode(found), list.shape());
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
