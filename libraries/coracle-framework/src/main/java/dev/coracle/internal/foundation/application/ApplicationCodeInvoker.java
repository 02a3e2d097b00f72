package dev.coracle.internal.foundation.application;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.records.NewerValueException;
import dev.coracle.node.text.LogText;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Safely calls application code that cannot change the replicated state: queries, checks, codecs, formatters and
 * listeners. Anything that such code throws, even an {@link Error}, fails at most one request and does not stop the
 * member. Methods of the thrown exception, such as {@code toString}, are treated as application code too.
 */
public final class ApplicationCodeInvoker {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    /**
     * The maximum length of an exception's message. A message may quote a whole command, but must fit in the headers of
     * a response.
     */
    private static final int MAX_TEXT_CHARS = 800;

    private ApplicationCodeInvoker() {}

    /**
     * Wraps a throwable from application code. This exception's message describes the throwable, and can be read
     * without running application code.
     */
    public static final class FailedException extends Exception {
        private static final long serialVersionUID = 1L;

        private final Throwable thrown;

        public FailedException(Throwable thrown) {
            super(describe(thrown), null, false, false);
            this.thrown = thrown;
        }

        public Throwable thrown() {
            return thrown;
        }

        /** Logs {@code text} and the wrapped throwable, with a stack trace if possible. */
        public void log(String text) {
            try {
                LOG.error(text, LogText.loggable(thrown));
            } catch (Throwable unprintable) {
                LOG.error("{}: {}", text, LogText.oneLine(describe(thrown)));
            }
        }
    }

    /**
     * Calls an application function with the given argument, and wraps anything that it throws in a
     * {@code FailedException}. Passing the argument separately saves callers from allocating a capturing lambda.
     */
    public static <A extends @Nullable Object, T extends @Nullable Object> T call(Function<A, T> code, A argument)
            throws FailedException {
        try {
            return code.apply(argument);
        } catch (Throwable thrown) {
            throw new FailedException(thrown);
        }
    }

    /** Calls application code that has no result. */
    public static <A extends @Nullable Object> void run(Consumer<A> code, A argument) throws FailedException {
        try {
            code.accept(argument);
        } catch (Throwable thrown) {
            throw new FailedException(thrown);
        }
    }

    /**
     * Decodes and checks a command from the network before it enters the log.
     *
     * @throws CommandRefusedException if the application refuses the command
     * @throws IllegalArgumentException if the codec or the check throws anything else
     */
    public static <C, T> T check(byte[] command, Codec<C> codec, Function<C, T> check) {
        try {
            return check.apply(codec.decode(command));
        } catch (CommandRefusedException refusal) {
            throw refusal;
        } catch (IllegalArgumentException malformed) {
            String text = text(malformed, Throwable::getMessage);
            throw NewerValueException.in(malformed) == null
                    ? new IllegalArgumentException(text)
                    : new NewerValueException(text);
        } catch (Throwable thrown) {
            throw new IllegalArgumentException("the codec or the command check threw: " + describe(thrown));
        }
    }

    /** Returns the output of an application's formatter, or an error note if the formatter throws. */
    public static String format(Supplier<String> formatter) {
        try {
            return call(Supplier::get, formatter);
        } catch (FailedException e) {
            return "(the formatter threw: " + e.getMessage() + ")";
        }
    }

    /** Returns the class and message of a throwable, or only the class name if its {@code toString} throws. */
    public static String describe(Throwable thrown) {
        return text(thrown, Throwable::toString);
    }

    private static String text(Throwable thrown, Function<Throwable, @Nullable String> printer) {
        try {
            String text = String.valueOf(printer.apply(thrown));
            return text.length() <= MAX_TEXT_CHARS ? text : text.substring(0, MAX_TEXT_CHARS) + "...";
        } catch (Throwable unprintable) {
            return thrown.getClass().getName();
        }
    }
}
