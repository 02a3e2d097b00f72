package dev.coracle.lab.script;

/** Signals that a script command failed. The message becomes part of the command's output, and the script continues. */
final class CommandException extends Exception {
    private static final long serialVersionUID = 1L;

    private final String text;

    CommandException(String text) {
        super(text);
        this.text = text;
    }

    /** Returns the text to include in the command's output. */
    String text() {
        return text;
    }
}
