package dev.coracle.testkit.history;

import org.jspecify.annotations.Nullable;

/** Formats operations and states as short texts for reports. */
final class OperationFormatter {
    private static final int MAX_CHARS = 60;

    private OperationFormatter() {}

    static <S extends @Nullable Object, I, O extends @Nullable Object> String of(
            Model<S, I, O> model, Operation<I, O> operation) {
        String text = switch (operation.outcome()) {
            case OK -> ok(model, operation);
            case FAILED -> operation.input() + " -> failed";
            case UNKNOWN -> operation.input() + " -> unknown";
        };
        return shortened(operation.isStale() ? "stale " + text : text);
    }

    @SuppressWarnings("NullAway") // The output is null only if the type parameter O is nullable.
    private static <S extends @Nullable Object, I, O extends @Nullable Object> String ok(
            Model<S, I, O> model, Operation<I, O> operation) {
        return model.describe(operation.input(), operation.output());
    }

    /**
     * Formats a value for a report. A long text is shortened in the middle, not at the end, because the text of a list
     * ends with the list's newest elements.
     */
    static String shortened(@Nullable Object value) {
        String text = String.valueOf(value);
        int half = MAX_CHARS / 2;
        return text.length() <= MAX_CHARS
                ? text
                : text.substring(0, half) + " ... " + text.substring(text.length() - half);
    }
}
