package dev.coracle.lab.script;

import java.util.List;

/** An argument of a script command: a bare key, {@code key=value} or {@code key=(value, value)}. */
record ScriptArgument(String key, List<String> values) {
    ScriptArgument {
        values = List.copyOf(values);
    }

    /** Checks whether this argument is a bare key without values, such as a node ID. */
    boolean isWord() {
        return values.isEmpty();
    }
}
