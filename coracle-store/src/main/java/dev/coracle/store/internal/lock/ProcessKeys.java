package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.store.internal.model.Names;
import java.time.Instant;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The format of the keys in which a process describes itself. They are on its lease, and have no {@code /}, so they are in no
 * queue. {@code coracle:process:LEASE} has its name. {@code coracle:process:LEASE:GROUP} has a line {@code TOKEN=MILLIS} for each
 * of its holds whose token, divided by 256, is that group. Lines may outlast their holds, since no token is used twice.
 */
final class ProcessKeys {
    static final String PREFIX = Names.PROCESSES;

    private static final int TOKENS_PER_GROUP = 256;

    private ProcessKeys() {}

    static ByteString name(long lease) {
        return ByteString.copyFromUtf8(PREFIX + Long.toHexString(lease));
    }

    static long groupOf(long token) {
        return token / TOKENS_PER_GROUP;
    }

    static ByteString times(long lease, long group) {
        return ByteString.copyFromUtf8(PREFIX + Long.toHexString(lease) + ":" + group);
    }

    static ByteString encode(List<ProcessLease.Held> holds) {
        return ByteString.copyFromUtf8(holds.stream()
                .map(held -> held.token() + "=" + held.sinceMillis() + "\n")
                .collect(Collectors.joining()));
    }

    /** When a hold began; null if the value does not say. */
    static @Nullable Instant since(String times, long token) {
        Matcher line = Pattern.compile("(?m)^" + token + "=(\\d{1,14})$").matcher(times);
        return line.find() ? Instant.ofEpochMilli(Long.parseLong(line.group(1))) : null;
    }
}
