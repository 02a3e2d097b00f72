package dev.coracle.testkit.history;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A subset of a history's operations that is enough to show that the history is not linearizable. No order of these
 * operations produces the outputs that the clients saw. If the subset begins in the middle of the history, no order
 * works from any state that the checked system could have reached by then.
 *
 * <p>An operation is left out only if including it could not make the outputs valid. A retried operation is included
 * with all of its attempts or not at all.
 *
 * <p>The checker makes the subset small, but does not always find the smallest one.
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

    /**
     * Returns what the non-linearizable operations have in common, such as the key that they all use. The value comes
     * from {@link Model#partition}.
     */
    public Object partition() {
        return partition;
    }

    /** Returns the operations that together show that the history is not linearizable, sorted by call time. */
    public List<Operation<I, O>> operations() {
        return operations;
    }

    /**
     * Returns all operations in the same partition of the history (for example, on the same key) as this
     * non-linearizable part. The list includes the operations outside this part.
     */
    List<Operation<I, O>> all() {
        return all;
    }

    /**
     * Returns the time at which this non-linearizable part of the history begins. The effects of operations that had
     * ended by then belong to the part's initial state.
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
     * Returns lines of text that explain why this part of the history is not linearizable. The text shows the possible
     * starting states and the longest valid order of operations found. It also names operations that were recorded as
     * failed but may have taken effect after all.
     */
    List<String> explanation() {
        return explanation;
    }

    String label(Operation<I, O> operation) {
        return labels.apply(operation);
    }

    /**
     * Describes this non-linearizable part of the history, with one line per operation. Each line shows the client's
     * name, the operation's start and end times, a bar on a timeline, and a description of the operation.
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
