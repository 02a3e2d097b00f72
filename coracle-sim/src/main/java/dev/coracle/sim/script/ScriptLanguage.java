package dev.coracle.sim.script;

/** An interpreter that executes the commands of one script in order, and keeps state between them. */
interface ScriptLanguage {
    /**
     * Executes a command and returns its output, which may or may not end with a line feed.
     *
     * @throws MisuseException if the command is invalid as written
     */
    String run(Directive directive);
}
