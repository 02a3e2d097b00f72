package dev.coracle.lab.script;

/** Signals a syntax error in a script. The message begins with the file name and line number. */
final class ScriptSyntaxException extends Exception {
    private static final long serialVersionUID = 1L;

    private final int line;
    private final String reason;

    ScriptSyntaxException(String file, int line, String reason) {
        super(file + ":" + line + ": " + reason);
        this.line = line;
        this.reason = reason;
    }

    /** Returns the 1-based number of the line where the error was found. */
    int line() {
        return line;
    }

    /** Returns the description of the error, without the file name and line number. */
    String reason() {
        return reason;
    }
}
