package dev.coracle.race.microraft;

import io.microraft.statemachine.StateMachine;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A state machine that counts its commands. */
final class MicroRaftCountingStateMachine implements StateMachine {
    private long count;

    @Override
    public Object runOperation(long index, @Nullable Object command) {
        return ++count;
    }

    @Override
    public void takeSnapshot(long index, Consumer<Object> chunks) {
        chunks.accept(MicroRaftFieldCodec.bytes(count));
    }

    @Override
    public void installSnapshot(long index, List<Object> chunks) {
        count = MicroRaftFieldCodec.number((byte[]) chunks.get(0));
    }

    @Override
    public Object getNewTermOperation() {
        return new byte[0];
    }
}
