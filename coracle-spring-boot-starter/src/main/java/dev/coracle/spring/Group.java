package dev.coracle.spring;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The Raft groups that an application can configure: its own, and the store's. Both have the same properties, under
 * different prefixes.
 */
enum Group {
    /** The group that replicates the application's own state machine. */
    APPLICATION(RaftProperties.PREFIX),
    STORE(StoreProperties.PREFIX);

    /** Matches a builder's error message, which begins with the name of a builder method. */
    private static final Pattern BUILDER_ERROR = Pattern.compile("([a-z][a-zA-Z]*)(:.*)", Pattern.DOTALL);

    private final String prefix;

    Group(String prefix) {
        this.prefix = prefix;
    }

    String prefix() {
        return prefix;
    }

    /** Returns the name of the property that corresponds to a builder method. */
    String nameOf(String setting) {
        return prefix + '.' + setting.replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
    }

    /** Returns a builder's exception with the method name in its message replaced by the property name. */
    IllegalArgumentException renamed(IllegalArgumentException error) {
        Matcher parts = BUILDER_ERROR.matcher(String.valueOf(error.getMessage()));
        if (!parts.matches()) {
            return error;
        }
        String setting = parts.group(1).equals("addresses") ? RaftProperties.Client.ADDRESSES : parts.group(1);
        IllegalArgumentException renamed = new IllegalArgumentException(nameOf(setting) + parts.group(2));
        renamed.setStackTrace(error.getStackTrace());
        return renamed;
    }
}
