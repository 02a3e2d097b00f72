package dev.coracle.metrics;

import static dev.coracle.metrics.ClusterStatusJson.array;
import static dev.coracle.metrics.ClusterStatusJson.quoted;
import static dev.coracle.metrics.ClusterStatusJson.word;

import dev.coracle.store.Contender;
import dev.coracle.store.LockDirectory;
import dev.coracle.store.LockState;
import dev.coracle.store.StoreCapacity;
import dev.coracle.store.StoreStatus;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Formats the status page's data about a store as JSON. Fencing tokens and lease IDs are strings, because JavaScript's
 * numbers cannot hold 64 bits.
 */
final class StoreStatusJson {
    private static final int WAITERS_PER_LOCK = 10;

    private StoreStatusJson() {}

    static String size(@Nullable StoreStatus status, @Nullable StoreCapacity capacity) {
        if (status == null || capacity == null) {
            return "null";
        }
        return "{\"keys\":" + status.keys()
                + ",\"leases\":" + status.leases()
                + ",\"revision\":" + status.revision()
                + ",\"growthRefused\":" + capacity.growthRefused()
                + ",\"live\":" + usage(status.liveBytes(), status.limits().liveBytes())
                + ",\"heap\":" + usage(capacity.heapUsedBytes(), capacity.heapLimitBytes())
                + ",\"history\":" + usage(status.historyBytes(), status.limits().historyBytes()) + "}";
    }

    private static String usage(long usedBytes, long limitBytes) {
        return "{\"usedBytes\":" + usedBytes + ",\"limitBytes\":" + limitBytes + "}";
    }

    static String locks(LockDirectory.Page page) {
        return "{\"locks\":" + array(page.locks(), StoreStatusJson::lock) + ",\"next\":" + optional(page.next()) + "}";
    }

    private static String lock(LockState lock) {
        List<Contender> waiters =
                lock.waiters().stream().limit(WAITERS_PER_LOCK).toList();
        return "{\"name\":" + quoted(lock.name())
                + ",\"kind\":" + word(lock.kind())
                + ",\"holders\":" + array(lock.holders(), StoreStatusJson::holder)
                + ",\"waiters\":" + array(waiters, waiter -> "{" + fields(waiter) + "}")
                + ",\"unlisted\":" + (lock.unlisted() + lock.waiters().size() - waiters.size()) + "}";
    }

    private static String holder(Contender holder) {
        return "{" + fields(holder)
                + ",\"since\":" + optional(holder.since())
                + ",\"warning\":" + optional(holder.warning().orElse(null))
                + ",\"revocable\":" + (holder.origin() == Contender.Origin.UNKNOWN && holder.lease() != 0) + "}";
    }

    private static String fields(Contender contender) {
        return "\"token\":" + quoted(Long.toString(contender.token()))
                + ",\"lease\":" + quoted(Long.toHexString(contender.lease()))
                + ",\"process\":" + optional(contender.process())
                + ",\"reader\":" + contender.reader()
                + ",\"value\":" + quoted(contender.value());
    }

    private static String optional(@Nullable Object value) {
        return value == null ? "null" : quoted(value.toString());
    }
}
