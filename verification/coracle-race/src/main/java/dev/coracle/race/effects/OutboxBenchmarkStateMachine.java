package dev.coracle.race.effects;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Recipient;
import dev.coracle.effects.Topic;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;

/**
 * A counter state machine for benchmarking side effects (events, messages and timers). A command's first byte selects
 * the effect, and the next eight bytes are its argument.
 */
final class OutboxBenchmarkStateMachine implements ActiveStateMachine<byte[], Long> {
    static final byte PLAIN = 0;
    static final byte EMIT = 1;

    /** The type code of a command that sends a message to a shard. The command's argument selects the shard. */
    static final byte SEND = 2;

    /** The command type that schedules a timer. The argument is the delay in milliseconds. */
    static final byte SCHEDULE = 3;

    /**
     * The type code of a command that adds pending timers which never fire. The command's argument is how many to add.
     */
    static final byte FILL = 4;

    /**
     * The type code of the command that is applied when a message arrives or a timer fires. For a timer, the command's
     * argument is the time at which it was due.
     */
    private static final byte ARRIVAL = 5;

    static final Topic<byte[]> TOPIC = Topic.of("race", Codec.bytes());
    static final String SHARDS = "actors";

    private static final int COMMAND_BYTES = 128;
    private static final Recipient<byte[]> OTHERS = type(group ->
                    new OutboxBenchmarkStateMachine(new AtomicLong(), argument -> {}))
            .recipient(SHARDS);

    /**
     * How many incoming messages and fired timers the group's fastest replica has applied. All replicas of the group
     * share this counter.
     */
    private final AtomicLong arrivalsAnywhere;

    private final LongConsumer onArrival;
    private long count;
    private long arrivals;

    /**
     * Creates the state machine of one replica.
     *
     * @param onArrival receives the command argument of each delivered message and fired timer. It is called only by
     *     the first replica that applies the message or timer
     */
    OutboxBenchmarkStateMachine(AtomicLong arrivalsAnywhere, LongConsumer onArrival) {
        this.arrivalsAnywhere = arrivalsAnywhere;
        this.onArrival = onArrival;
    }

    static GroupType<byte[], Long, OutboxBenchmarkStateMachine> type(
            Function<String, OutboxBenchmarkStateMachine> machines) {
        return GroupType.of(SHARDS, machines, Codec.bytes(), Codec.int64());
    }

    static byte[] command(byte kind, long argument) {
        return ByteBuffer.allocate(COMMAND_BYTES).put(kind).putLong(argument).array();
    }

    @Override
    public Long apply(byte[] command, Effects<byte[]> effects) {
        long argument = ByteBuffer.wrap(command).getLong(1);
        switch (command[0]) {
            case EMIT -> effects.emit(TOPIC, command);
            case SEND -> effects.send(OTHERS.of(argument), command(ARRIVAL, 0));
            case SCHEDULE -> {
                Instant time = effects.now().plusMillis(argument);
                effects.schedule(Long.toString(count), time, command(ARRIVAL, time.toEpochMilli()));
            }
            case FILL ->
                LongStream.range(0, argument)
                        .forEach(i ->
                                effects.schedule(count + "-" + i, effects.now().plusSeconds(86_400 + i), new byte[0]));
            case ARRIVAL -> {
                if (arrivalsAnywhere.compareAndSet(arrivals, ++arrivals)) {
                    onArrival.accept(argument);
                }
            }
            default -> {}
        }
        return ++count;
    }

    @Override
    public PinnedState snapshot() {
        byte[] state = ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(count)
                .putLong(arrivals)
                .array();
        return out -> out.write(state);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        ByteBuffer state = ByteBuffer.wrap(in.readAllBytes());
        count = state.getLong();
        arrivals = state.getLong();
    }
}
