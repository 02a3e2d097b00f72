package dev.coracle.race.groups;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.Proposer;
import dev.coracle.QueryableStateMachine;
import dev.coracle.benchmarks.CountingStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of the {@code race groups} benchmark. It counts commands. An empty command makes it sleep, to
 * simulate a blocked state machine.
 */
@SuppressWarnings("NullAway") // Suppresses a false warning: the null checker does not track nullable type arguments.
final class BlockingCounterStateMachine implements QueryableStateMachine<byte[], @Nullable Void> {
    static final GroupType<byte[], @Nullable Void, BlockingCounterStateMachine> TYPE =
            GroupType.of("counter", name -> new BlockingCounterStateMachine(), Codec.bytes(), Codec.nothing());

    /** The name of the set of shards. */
    static final String SHARDS = "counters";

    static final int COMMAND_BYTES = 128;
    static final Duration BLOCKING_TIME = Duration.ofSeconds(10);

    private final CountingStateMachine counter = new CountingStateMachine();

    /** Returns a supplier that sends one command per call, to a random one of the groups. */
    static Supplier<CompletableFuture<?>> commandsTo(List<? extends Proposer<byte[], ?>> groups) {
        byte[] command = new byte[COMMAND_BYTES];
        new Random(1).nextBytes(command);
        return () ->
                groups.get(ThreadLocalRandom.current().nextInt(groups.size())).propose(command);
    }

    @Override
    public @Nullable Void apply(byte[] command) {
        if (command.length == 0) {
            try {
                Thread.sleep(BLOCKING_TIME.toMillis());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        return counter.apply(command);
    }

    @Override
    public @Nullable Void query(byte[] query) {
        return null;
    }

    @Override
    public PinnedState snapshot() {
        return counter.snapshot();
    }

    @Override
    public void restore(InputStream in) throws IOException {
        counter.restore(in);
    }
}
