package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.store.KeyValue;
import dev.coracle.store.LockState.Kind;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a lock by its kind, its name, and the range of store keys that contains its holders and waiters. All three
 * can be derived from the keys in the store, which makes it possible to list and inspect the locks of other processes.
 */
record LockKeyRange(Kind kind, String name, Span span) {
    /** An upper bound on the size of a lock's key, even with the longest allowed name. */
    private static final int MAX_KEY_BYTES = 4096;

    /**
     * Matches the key of a lock's holder or waiter. Coracle's keys end in the lease ID and a number, and the keys of
     * etcd's clients end in the lease ID alone.
     */
    private static final Pattern CLAIM = Pattern.compile("(?s).+/0*(\\p{XDigit}{1,16})(?:-\\d+)?");

    private static final Pattern OF_READ_WRITE =
            Pattern.compile(LockAndMapKeyNaming.READ_WRITE_LOCKS + "([^/]+)/(read|write)/[^/]+");
    private static final Pattern OF_SEMAPHORE =
            Pattern.compile(LockAndMapKeyNaming.SEMAPHORES + "([^/]+)/\\d+/(wait|held)/[^/]+");

    /**
     * The holders and waiters of a lock, in queue order. The lists may be truncated.
     *
     * @param unlisted the number of holders and waiters that were left out of the lists
     */
    record Content(List<KeyValue> holders, List<KeyValue> waiters, long unlisted) {}

    /** Returns the lock that a key belongs to, or null if the key does not look like a lock's key. */
    static @Nullable LockKeyRange of(KeyValue entry) {
        ByteString key = entry.key();
        if (entry.lease() == 0 || key.size() > MAX_KEY_BYTES) {
            return null;
        }
        String text = key.toStringUtf8();
        if (text.startsWith(LockAndMapKeyNaming.SHEDLOCK)) {
            return new LockKeyRange(Kind.SHEDLOCK, text.substring(LockAndMapKeyNaming.SHEDLOCK.length()), Span.of(key));
        }
        Matcher claim = CLAIM.matcher(text);
        if (!claim.matches() || Long.parseUnsignedLong(claim.group(1), 16) != entry.lease()) {
            return null;
        }
        ByteString folder = key.substring(0, key.size() - (text.length() - text.lastIndexOf('/') - 1));
        Matcher readWrite = OF_READ_WRITE.matcher(text);
        Matcher semaphore = OF_SEMAPHORE.matcher(text);
        if (readWrite.matches()) {
            return inParent(Kind.READ_WRITE_LOCK, readWrite, folder);
        } else if (semaphore.matches()) {
            return inParent(Kind.SEMAPHORE, semaphore, folder);
        }
        return new LockKeyRange(
                Kind.LOCK, LockAndMapKeyNaming.unescape(text.substring(0, text.lastIndexOf('/'))), Span.prefix(folder));
    }

    private static LockKeyRange inParent(Kind kind, Matcher parts, ByteString folder) {
        ByteString parent = folder.substring(0, folder.size() - parts.group(2).length() - 1);
        return new LockKeyRange(kind, LockAndMapKeyNaming.unescape(parts.group(1)), Span.prefix(parent));
    }

    /** Returns the key ranges that contain all locks whose names begin with the given prefix. */
    static List<Span> spansOfPrefix(String prefix) {
        return spans(prefix, "", Span.prefix(LockAndMapKeyNaming.SHEDLOCK + prefix));
    }

    /** Returns the key ranges that contain the locks of all kinds with the given name. */
    static List<Span> spansOfName(String name) {
        return spans(name, "/", Span.of(LockAndMapKeyNaming.SHEDLOCK + name));
    }

    private static List<Span> spans(String name, String end, Span shedLock) {
        String escaped = LockAndMapKeyNaming.escapePrefix(name);
        return Stream.concat(
                        Stream.of(
                                        name,
                                        escaped,
                                        LockAndMapKeyNaming.READ_WRITE_LOCKS + escaped,
                                        LockAndMapKeyNaming.SEMAPHORES + escaped)
                                .map(start -> Span.prefix(start + end)),
                        Stream.of(shedLock))
                .distinct()
                .toList();
    }

    /**
     * Returns a transaction that reads up to {@code limit} holders and as many waiters. Pass its result to
     * {@link #content}.
     */
    Op.Txn read(int limit) {
        return kind == Kind.SEMAPHORE
                ? Op.all(
                        oldest(below(LockAndMapKeyNaming.HELD), limit),
                        oldest(below(LockAndMapKeyNaming.WAITING), limit))
                : Op.all(oldest(span, 2L * limit));
    }

    static Op.Get oldest(Span keys, long limit) {
        return Op.get(keys)
                .sortedBy(Op.Get.Sort.CREATE_REVISION, false)
                .withContent(Op.Get.Content.KEYS)
                .withLimit(limit);
    }

    private Span below(String folder) {
        return Span.prefix(span.key().concat(ByteString.copyFromUtf8(folder)));
    }

    Content content(Result.Txn read, int limit) {
        Result.Get first = (Result.Get) read.results().get(0);
        List<KeyValue> keys = first.entries();
        if (kind == Kind.SEMAPHORE) {
            Result.Get waiting = (Result.Get) read.results().get(1);
            return content(keys, waiting.entries(), first.count() + waiting.count(), limit);
        }
        long readers = keys.stream().takeWhile(this::isReader).count();
        int holders = (int) Math.min(keys.size(), Math.max(1, readers));
        return content(keys.subList(0, holders), keys.subList(holders, keys.size()), first.count(), limit);
    }

    private static Content content(List<KeyValue> holders, List<KeyValue> waiters, long count, int limit) {
        List<KeyValue> firstHolders = holders.stream().limit(limit).toList();
        List<KeyValue> firstWaiters = waiters.stream().limit(limit).toList();
        return new Content(firstHolders, firstWaiters, count - firstHolders.size() - firstWaiters.size());
    }

    /**
     * Returns a transaction that reads the keys needed to check whether a fencing token belongs to a current holder of
     * the lock; see {@link #holder}. It reads at most three keys, however many clients are waiting.
     */
    Op.Txn readHolder(long token) {
        Op.Get own = new Op.Get(
                kind == Kind.SEMAPHORE ? below(LockAndMapKeyNaming.HELD) : span,
                0,
                1,
                Op.Get.Sort.KEY,
                false,
                Op.Get.Content.KEYS,
                new Op.Get.Bounds(token, token),
                Op.Get.Bounds.NONE);
        return Op.all(own, oldest(span, 1), oldest(below(LockAndMapKeyNaming.WRITE), 1));
    }

    /**
     * Returns the key with the given fencing token if that key holds the lock. A key holds the lock if no older key
     * conflicts with it. Semaphore permits never conflict with each other, and readers conflict only with writers.
     */
    Optional<KeyValue> holder(Result.Txn read, long token) {
        return first(read, 0)
                .filter(own -> own.createRevision() == token)
                .filter(own -> kind == Kind.SEMAPHORE
                        || first(read, isReader(own) ? 2 : 1)
                                .filter(rival -> rival.createRevision() < token)
                                .isEmpty());
    }

    private static Optional<KeyValue> first(Result.Txn read, int index) {
        return ((Result.Get) read.results().get(index)).first();
    }

    boolean isReader(KeyValue entry) {
        return kind == Kind.READ_WRITE_LOCK && below(LockAndMapKeyNaming.READ).contains(entry.key());
    }
}
