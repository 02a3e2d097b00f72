package dev.coracle.internal.requests.local;

import java.time.Duration;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Provides the addresses of a group's members, and whether each member is reachable. Implementations are thread-safe.
 */
public interface GroupAddressBook {
    /** The timeout for a small call to another member. */
    Duration TIMEOUT = Duration.ofSeconds(2);

    /** Returns the address at which the other members reach this member. */
    String ownAddress();

    /** Returns a member's address, or null if unknown. */
    @Nullable
    String addressOf(long id);

    /** Returns a member's address, or an empty string if it is unknown. A call to the empty address fails. */
    default String addressOrEmpty(long id) {
        return Objects.requireNonNullElse(addressOf(id), "");
    }

    /**
     * Returns the members' addresses that are stored outside the Raft log, and so are available before the log is
     * replayed. The keys are member IDs.
     */
    SortedMap<Long, String> recorded();

    /** Passes the {@link #recorded} addresses to the transport. */
    void connectRecorded();

    /**
     * Returns whether the given member is reachable and has an address other than {@code address}. {@code id} may be
     * the local member's ID. A member counts as reachable until a connection to it fails.
     */
    boolean isReachableElsewhere(long id, String address);

    /** Returns how long a member has been unreachable, or 0 if it is reachable. */
    long silentNanos(long id);

    /**
     * Returns a suffix for a member's name in messages, such as " (silent for 5 s)". The suffix is empty if the member
     * has been unreachable for less than a second.
     */
    default String silence(long id) {
        long seconds = TimeUnit.NANOSECONDS.toSeconds(silentNanos(id));
        return seconds == 0 ? "" : " (silent for " + seconds + " s)";
    }

    /**
     * Returns an error or warning text without the suffixes that {@link #silence} adds, such as " (silent for 5 s)".
     */
    static String withoutSilence(String text) {
        return text.replaceAll(" \\(silent for \\d+ s\\)", "");
    }
}
