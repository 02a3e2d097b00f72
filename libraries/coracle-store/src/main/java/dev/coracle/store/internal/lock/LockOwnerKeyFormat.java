package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import java.time.Instant;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The format of the keys in which a process publishes its name and the times at which it acquired its locks. The keys
 * are attached to the process's lease. They contain no {@code /}, so they cannot be mistaken for keys in a lock's
 * queue.
 *
 * <p>The key {@code coracle:process:LEASE} stores the name. The key {@code coracle:process:LEASE:GROUP} stores a line
 * {@code TOKEN=MILLIS} for each held lock whose fencing token divided by 256 is {@code GROUP}. Stale lines are
 * harmless, since tokens are never reused.
 */
final class LockOwnerKeyFormat {
    static final String PREFIX = LockAndMapKeyNaming.PROCESSES;

    private static final int TOKENS_PER_GROUP = 256;

    private LockOwnerKeyFormat() {}

    static ByteString name(long lease) {
        return ByteString.copyFromUtf8(PREFIX + Long.toHexString(lease));
    }

    static long groupOf(long token) {
        return token / TOKENS_PER_GROUP;
    }

    static ByteString times(long lease, long group) {
        return ByteString.copyFromUtf8(PREFIX + Long.toHexString(lease) + ":" + group);
    }

    static ByteString encode(List<ClientSideLease.Held> holds) {
        return ByteString.copyFromUtf8(holds.stream()
                .map(held -> held.token() + "=" + held.sinceMillis() + "\n")
                .collect(Collectors.joining()));
    }

    /**
     * Returns the time at which the lock with the given fencing token was acquired, or null if that time is not listed.
     *
     * @param times text with one line of the form {@code TOKEN=MILLIS} for each lock
     */
    static @Nullable Instant since(String times, long token) {
        Matcher line = Pattern.compile("(?m)^" + token + "=(\\d{1,14})$").matcher(times);
        return line.find() ? Instant.ofEpochMilli(Long.parseLong(line.group(1))) : null;
    }
}
