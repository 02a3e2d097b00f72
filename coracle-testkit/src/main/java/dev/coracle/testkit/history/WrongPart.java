package dev.coracle.testkit.history;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A subset of a history's operations that is enough to show that the history is not linearizable. No order of these
 * operations explains their outputs, whichever of the possible states the part starts from.
 *
 * <p>The operations outside the part cannot explain those outputs either. Each one that had not ended when the part
 * starts is allowed to take effect at any time after its call, or never. So a write is left out only if it could not
 * explain the outputs. All attempts of a retried operation are included.
 *
 * <p>The part is small: the checker leaves out operations until no more can be left out, or until it reaches its work
 * limit. The result is not always the smallest possible part.
 *
 * @param <I> the type of the operations' inputs
 * @param <O> the type of the operations' outputs
 */
public final class WrongPart<I, O extends @Nullable Object> {
    private final Object partition;
    private final List<Operation<I, O>> operations;
    private final List<Operation<I, O>> all;
    private final long since;
    private final List<String> explanation;
    private final Function<Operation<I, O>, String> labels;

    WrongPart(
            Object partition,
            List<Operation<I, O>> operations,
            List<Operation<I, O>> all,
            long since,
            List<String> explanation,
            Function<Operation<I, O>, String> labels) {
        this.partition = partition;
        this.operations = operations;
        this.all = all;
        this.since = since;
        this.explanation = explanation;
        this.labels = labels;
    }

    /** Returns the partition to which this part belongs, as {@link Model#partition} names it. */
    public Object partition() {
        return partition;
    }

    /** Returns the operations that have no valid order, sorted by their call times. */
    public List<Operation<I, O>> operations() {
        return operations;
    }

    /** Returns all operations of the partition, including those outside this part. */
    List<Operation<I, O>> all() {
        return all;
    }

    /**
     * Returns the time at which this part of the history begins. The states from which the part can start already
     * include the effects of all operations that ended by this time.
     */
    long since() {
        return since;
    }

    String headline() {
        String what = operations.size() + " of " + all.size() + " operations"
                + (partition.equals("") ? "" : " on " + partition) + (operations.size() == 1 ? " is" : " are");
        return "not linearizable: " + what + " enough";
    }

    /**
     * Returns the explanation for the report. It gives the possible starting states, the longest partial linearization,
     * and any failed operation that would explain the outputs if it had taken effect.
     */
    List<String> explanation() {
        return explanation;
    }

    String label(Operation<I, O> operation) {
        return labels.apply(operation);
    }

    /**
     * Describes this part with one line per operation. Each line shows the client, the times of the call and the end, a
     * timeline, and a description of the operation.
     */
    @Override
    public String toString() {
        TreeSet<Long> times = new TreeSet<>();
        int clientWidth = 0;
        int timesWidth = 0;
        for (Operation<I, O> operation : operations) {
            times.add(operation.call());
            times.add(operation.end());
            clientWidth = Math.max(clientWidth, client(operation).length());
            timesWidth = Math.max(timesWidth, times(operation).length());
        }
        List<Long> columns = new ArrayList<>(times);
        int spacing = columns.size() > 40 ? 1 : 3;
        StringBuilder text = new StringBuilder(headline());
        for (Operation<I, O> operation : operations) {
            StringBuilder bar = new StringBuilder();
            int from = columns.indexOf(operation.call()) * spacing;
            int to = columns.indexOf(operation.end()) * spacing;
            for (int column = 0; column <= (columns.size() - 1) * spacing; column++) {
                boolean isInside = column > from && column < to;
                bar.append(column == from || column == to ? '|' : isInside ? '-' : ' ');
            }
            if (operation.outcome() != Outcome.OK) {
                bar.setCharAt(to, operation.outcome() == Outcome.FAILED ? 'x' : '?');
            }
            text.append("\n  ").append(padded(client(operation), clientWidth));
            text.append("  ").append(padded(times(operation), timesWidth));
            text.append("  ").append(bar).append("  ").append(label(operation));
        }
        explanation.forEach(line -> text.append('\n').append(line));
        return text.toString();
    }

    private static String client(Operation<?, ?> operation) {
        return operation.isStale() ? operation.client() + " @ " + operation.replica() : operation.client();
    }

    private static String times(Operation<?, ?> operation) {
        return operation.call() + ".." + (operation.end() == Long.MAX_VALUE ? "" : operation.end());
    }

    private static String padded(String text, int width) {
        return text + " ".repeat(width - text.length());
    }
}
