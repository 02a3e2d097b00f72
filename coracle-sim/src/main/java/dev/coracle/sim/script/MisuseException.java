package dev.coracle.sim.script;

import java.util.Locale;

/** Signals that a script command is invalid as written. This aborts the script. */
final class MisuseException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    MisuseException(String format, Object... arguments) {
        super(String.format(Locale.ROOT, format, arguments));
    }
}
