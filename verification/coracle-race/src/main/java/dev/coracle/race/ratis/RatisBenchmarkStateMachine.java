package dev.coracle.race.ratis;

import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;

/** A state machine that only records the index of each applied command. */
final class RatisBenchmarkStateMachine extends BaseStateMachine {
    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        updateLastAppliedTermIndex(TermIndex.valueOf(transaction.getLogEntry()));
        return CompletableFuture.completedFuture(Message.EMPTY);
    }
}
