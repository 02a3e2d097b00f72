package dev.coracle.spring;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The two Raft groups that an application can configure: the group of its own state machine, and the group of the
 * key-value store. Both have the same configuration properties, under different prefixes.
 */
enum ConfigurableRaftGroup {
    /** The group that replicates the application's own state machine. */
    APPLICATION(RaftProperties.PREFIX),
    STORE(StoreProperties.PREFIX);

    /** Matches a builder's error message, which begins with the name of a builder method. */
    private static final Pattern BUILDER_ERROR = Pattern.compile("([a-z][a-zA-Z]*)(:.*)", Pattern.DOTALL);

    private final String prefix;

    ConfigurableRaftGroup(String prefix) {
        this.prefix = prefix;
    }

    String prefix() {
        return prefix;
    }

    /**
     * Returns the full name of the Spring property that corresponds to a builder method, such as
     * {@code coracle.data-directory} for {@code dataDirectory}.
     */
    String nameOf(String setting) {
        if (setting.equals("backupTarget")) {
            return "the BackupTarget bean of " + prefix;
        }
        return prefix
                + '.'
                + setting.replaceAll("([A-Z])", "-$1")
                        .replaceFirst("^backup-", "backup.")
                        .replaceFirst("^attribute$", "attributes")
                        .toLowerCase(Locale.ROOT);
    }

    /**
     * Rewrites a validation error from a Coracle builder so that its message names the Spring property instead of the
     * builder method.
     */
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
