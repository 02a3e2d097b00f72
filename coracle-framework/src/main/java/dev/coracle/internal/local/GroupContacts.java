package dev.coracle.internal.local;

import java.time.Duration;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Where the members of a group listen, and whether they are reachable. Thread-safe. */
public interface GroupContacts {
    /** How long a member may take to answer a small call. */
    Duration TIMEOUT = Duration.ofSeconds(2);

    /** The address at which the others reach this member. */
    String ownAddress();

    /** A member's address, or null if unknown. */
    @Nullable
    String addressOf(long id);

    /** The addresses by id that are known without reading the log. */
    SortedMap<Long, String> recorded();

    /** Gives the transport the {@link #recorded} addresses. */
    void connectRecorded();

    /**
     * Whether a member, possibly this one, is reachable at a different address. It counts as reachable until a
     * connection to it fails.
     */
    boolean isReachableElsewhere(long id, String address);

    /** How long a member has been unreachable; 0 if it is reachable. */
    long silentNanos(long id);

    /** A suffix for a member's name that says how long it has been unreachable; empty below one second. */
    default String silence(long id) {
        long seconds = TimeUnit.NANOSECONDS.toSeconds(silentNanos(id));
        return seconds == 0 ? "" : " (silent for " + seconds + " s)";
    }

    /** Removes the suffixes of {@link #silence} from a message. */
    static String withoutSilence(String text) {
        return text.replaceAll(" \\(silent for \\d+ s\\)", "");
    }
}
