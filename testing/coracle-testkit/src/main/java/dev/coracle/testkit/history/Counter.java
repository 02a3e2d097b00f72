package dev.coracle.testkit.history;

/**
 * The linearizability model of a counter that starts at 0. The counter has two operations, {@link #add} and
 * {@link #read}. Both return the counter's value after the operation, so the checker notices an addition that was
 * applied twice.
 *
 * <p>If a client retries an addition with the same session and sequence number, record the retry with
 * {@link History#retry}. The checker then requires that the addition was applied exactly once if any attempt was
 * answered, and at most once otherwise.
 */
public final class Counter implements Model<Long, Counter.Input, Long> {
    /** An operation on a counter. */
    public sealed interface Input {}

    private record Add(long delta) implements Input {
        @Override
        public String toString() {
            return "add " + delta;
        }
    }

    private record Read() implements Input {
        @Override
        public String toString() {
            return "read";
        }
    }

    /** Returns the operation that adds {@code delta} to the counter. */
    public static Input add(long delta) {
        return new Add(delta);
    }

    /** Returns the operation that reads the counter. */
    public static Input read() {
        return new Read();
    }

    @Override
    public Long initial() {
        return 0L;
    }

    @Override
    public Next<Long, Long> next(Long state, Input input) {
        Long sum = input instanceof Add add ? (Long) (state + add.delta) : state;
        return new Next<>(sum, sum);
    }

    @Override
    public boolean isRead(Input input, Long output) {
        return input instanceof Read;
    }
}
