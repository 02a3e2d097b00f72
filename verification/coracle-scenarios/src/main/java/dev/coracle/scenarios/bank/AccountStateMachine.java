package dev.coracle.scenarios.bank;

import dev.coracle.QueryableStateMachine;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Returned;
import java.util.List;
import java.util.Optional;

/** The state machine of one account. An implementation only stores the journal, and calls {@link BankBusinessLogic#checkFiles} when it loads it. */
public interface AccountStateMachine
        extends ActiveStateMachine<Command, List<Booking>>, QueryableStateMachine<Command, List<Booking>> {
    BankBusinessLogic teller();

    List<Booking> journal();

    void append(Booking booking);

    @Override
    default List<Booking> apply(Command command, Effects<Command> effects) {
        return List.of(teller().apply(this, command, effects));
    }

    @Override
    default Optional<Command> onReturned(Returned message) {
        return BankBusinessLogic.refund(message);
    }

    @Override
    default List<Booking> query(Command read) {
        return List.copyOf(journal());
    }
}
