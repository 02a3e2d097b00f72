package dev.coracle.server.internal.settings;

/**
 * Signals an invalid configuration file. The message names the file and, where applicable, the field, its value and the
 * violated rule.
 */
public final class ConfigException extends Exception {
    private static final long serialVersionUID = 1L;

    ConfigException(String text) {
        super(text);
    }
}
