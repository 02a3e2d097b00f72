package dev.coracle.testkit.history;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A subset of a history's operations that is enough to show that the history is not linearizable. This subset is called
 * the part. The part may begin in the middle of the history, so the checked system may be in one of several states at
 * that point. From none of these states does any order of the part's operations produce the outputs that the clients
 * saw.
 *
 * <p>The operations outside the part cannot explain those outputs either. If such an operation had not ended when the
 * part begins, the checker lets it take effect at any time after its call, or never. So a write is left out only if it
 * could not explain the outputs. If the part includes a retried operation, it includes all attempts of that operation.
 *
 * <p>The part is small: the checker leaves out operations until no more can be left out, or until the checker reaches
 * its work limit. The result is not always the smallest possible part.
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
     * Returns the partition of the history, such as one key, to which all operations of this part belong. The value
     * comes from {@link Model#partition}.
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
     * Returns the time at which this non-linearizable part of the history begins. Operations that ended by this time
     * count as already applied when the part begins.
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
     * Returns lines of text that explain to the user why this part of the history is not linearizable. The lines list
     * the states that the checked system may have had before this part. They then show the longest valid order of
     * operations that the checker found. They also name any operation that was recorded as failed, but whose success
     * would explain the answers that the clients saw.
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
