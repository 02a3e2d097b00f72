package dev.coracle.lab.script;

import java.util.Locale;

/** Signals that a script command is invalid as written. This aborts the script. */
final class InvalidDirectiveException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    InvalidDirectiveException(String format, Object... arguments) {
        super(String.format(Locale.ROOT, format, arguments));
    }
}
