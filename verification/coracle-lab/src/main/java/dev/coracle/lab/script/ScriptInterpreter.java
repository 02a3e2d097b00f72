package dev.coracle.lab.script;

/** An interpreter that executes the commands of one script in order, and keeps state between them. */
interface ScriptInterpreter {
    /**
     * Executes a command and returns its output, which may or may not end with a line feed.
     *
     * @throws InvalidDirectiveException if the command is invalid as written
     */
    String run(ScriptDirective directive);
}
