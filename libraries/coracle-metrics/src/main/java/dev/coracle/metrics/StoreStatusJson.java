package dev.coracle.metrics;

import static dev.coracle.metrics.ClusterStatusJson.array;
import static dev.coracle.metrics.ClusterStatusJson.word;

import dev.coracle.internal.management.status.JsonFields;
import dev.coracle.store.Contender;
import dev.coracle.store.LockDirectory;
import dev.coracle.store.LockState;
import dev.coracle.store.StoreCapacity;
import dev.coracle.store.StoreStatus;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Formats the status page's data about a store as JSON. Fencing tokens and lease IDs are strings, because JavaScript's
 * numbers cannot hold 64 bits.
 */
final class StoreStatusJson {
    private static final int WAITERS_PER_LOCK = 10;

    private StoreStatusJson() {}

    static @Nullable JsonFields size(@Nullable StoreStatus status, @Nullable StoreCapacity capacity) {
        if (status == null || capacity == null) {
            return null;
        }
        return new JsonFields()
                .with("keys", status.keys())
                .with("leases", status.leases())
                .with("revision", status.revision())
                .with("growthRefused", capacity.growthRefused())
                .with("live", usage(status.liveBytes(), status.limits().liveBytes()))
                .with("heap", usage(capacity.heapUsedBytes(), capacity.heapLimitBytes()))
                .with("history", usage(status.historyBytes(), status.limits().historyBytes()));
    }

    private static JsonFields usage(long usedBytes, long limitBytes) {
        return new JsonFields().with("usedBytes", usedBytes).with("limitBytes", limitBytes);
    }

    static JsonFields locks(LockDirectory.Page page) {
        return new JsonFields()
                .with("locks", array(page.locks(), StoreStatusJson::lock))
                .with("next", page.next());
    }

    private static JsonFields lock(LockState lock) {
        List<Contender> waiters =
                lock.waiters().stream().limit(WAITERS_PER_LOCK).toList();
        return new JsonFields()
                .with("name", lock.name())
                .with("kind", word(lock.kind()))
                .with("holders", array(lock.holders(), StoreStatusJson::holder))
                .with("waiters", array(waiters, StoreStatusJson::contender))
                .with("unlisted", lock.unlisted() + lock.waiters().size() - waiters.size());
    }

    private static JsonFields holder(Contender holder) {
        return contender(holder)
                .with("since", Objects.toString(holder.since(), null))
                .with("warning", holder.warning().orElse(null))
                .with("revocable", holder.origin() == Contender.Origin.UNKNOWN && holder.lease() != 0);
    }

    private static JsonFields contender(Contender contender) {
        return new JsonFields()
                .with("token", Long.toString(contender.token()))
                .with("lease", Long.toHexString(contender.lease()))
                .with("process", contender.process())
                .with("reader", contender.reader())
                .with("value", contender.value());
    }
}
