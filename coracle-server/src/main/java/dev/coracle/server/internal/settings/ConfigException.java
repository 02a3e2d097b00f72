package dev.coracle.server.internal.settings;

/** A configuration file cannot be used. The text names the file and, where one is at fault, field, value and rule. */
public final class ConfigException extends Exception {
    private static final long serialVersionUID = 1L;

    ConfigException(String text) {
        super(text);
    }
}
