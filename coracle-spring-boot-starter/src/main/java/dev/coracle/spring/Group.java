package dev.coracle.spring;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The Raft groups that an application can take part in. Both have the same settings, each below its own prefix. */
enum Group {
    /** The group that replicates the application's own state machine. */
    APPLICATION(RaftProperties.PREFIX),
    STORE(StoreProperties.PREFIX);

    /** The builders' errors begin with the name of a method. */
    private static final Pattern BUILDER_ERROR = Pattern.compile("([a-z][a-zA-Z]*)(:.*)", Pattern.DOTALL);

    private final String prefix;

    Group(String prefix) {
        this.prefix = prefix;
    }

    String prefix() {
        return prefix;
    }

    /** The name of the property for a setting of a builder. */
    String nameOf(String setting) {
        return prefix + '.' + setting.replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
    }

    /** The error of a builder, with the name of the property in place of that of the method. */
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
