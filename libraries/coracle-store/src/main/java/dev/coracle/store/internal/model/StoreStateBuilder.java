package dev.coracle.store.internal.model;

import com.google.protobuf.ByteString;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.StoreException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import org.pcollections.TreePMap;

/**
 * Builds the store's next state while one request is applied, creating at most one revision. The builder is discarded
 * if the request is refused.
 */
final class StoreStateBuilder {
    private final StoreState before;
    private final long index;
    private final ReadAndConditionExecutor reader;
    private List<Event> events = List.of();
    private List<Long> timedLeases = List.of();
    private Keyspace keys;
    private TreePMap<Long, LeaseState> leases;
    private long liveBytes;
    private HeapFootprint live;

    /**
     * Creates a builder that starts from the given state.
     *
     * @param index the log index of the request
     */
    StoreStateBuilder(StoreState before, long index, ReadAndConditionExecutor reader) {
        this.before = before;
        this.index = index;
        this.reader = reader;
        keys = before.keys();
        leases = before.leases();
        liveBytes = before.liveBytes();
        live = before.live();
    }

    /**
     * Returns the state with all changes, or throws if it would grow beyond the size limit. Must be called at most
     * once.
     */
    StoreState commit() {
        long limit = before.limits().liveBytes();
        if (liveBytes > limit && liveBytes > before.liveBytes()) {
            throw new StoreException(
                    StoreException.Kind.FULL,
                    "the store would grow to " + liveBytes + " bytes, and its limit is " + limit
                            + "; delete keys, or raise the limit");
        }
        RevisionHistory history = events.isEmpty()
                ? before.history()
                : before.history()
                        .append(keys, events)
                        .limitedTo(before.limits().historyBytes());
        return new StoreState(
                before.clusterId(), history, leases, liveBytes, live, before.limits(), before.advertisements());
    }

    HeapFootprint live() {
        return live;
    }

    List<Event> events() {
        return events;
    }

    /** Returns the IDs of the leases that this request has created, renewed or ended. */
    List<Long> timedLeases() {
        return timedLeases;
    }

    private long revision() {
        return before.revision() + (events.isEmpty() ? 0 : 1);
    }

    /** Appends an element. The list becomes mutable only with its second element, which few requests need. */
    static <T> List<T> plus(List<T> list, T element) {
        if (list.isEmpty()) {
            return List.of(element);
        }
        List<T> longer = list.size() == 1 ? new ArrayList<>(list) : list;
        longer.add(element);
        return longer;
    }

    // ---- keys

    Result.Txn run(Op.Txn txn) {
        boolean succeeded = true;
        for (int i = 0; succeeded && i < txn.conditions().size(); i++) {
            succeeded = reader.holds(before.keys(), txn.conditions().get(i));
        }
        List<Op> branch = succeeded ? txn.success() : txn.failure();
        List<Result> results = List.of();
        for (int i = 0; i < branch.size(); i++) {
            results = plus(results, run(branch.get(i)));
        }
        return new Result.Txn(revision(), succeeded, results);
    }

    private Result run(Op op) {
        if (op instanceof Op.Put put) {
            return put(put);
        } else if (op instanceof Op.Get get) {
            return get(get);
        } else if (op instanceof Op.Delete delete) {
            return delete(delete);
        } else if (op instanceof Op.Add add) {
            return add(add);
        }
        return run((Op.Txn) op);
    }

    private Result.Get get(Op.Get get) {
        if (get.revision() <= 0) {
            return reader.get(keys, get, revision());
        }
        before.requireRevision(get.revision());
        return reader.get(before.history().keysAt(get.revision(), get.span()), get, revision());
    }

    private Result.Put put(Op.Put put) {
        // Look up the lease in the current state, not in the state before the transaction. An earlier operation of the
        // transaction may have ended the lease by removing its last key.
        if (put.lease() != 0 && !leases.containsKey(put.lease())) {
            throw StoreState.leaseNotFound(put.lease());
        }
        long path = keys.pathOf(put.key());
        KeyValue old = keys.at(path);
        if (old == null && (put.keepValue() || put.keepLease())) {
            throw new StoreException(
                    StoreException.Kind.KEY_NOT_FOUND,
                    "key: " + LockAndMapKeyNaming.quote(put.key())
                            + " does not exist, so its value or lease cannot be kept");
        }
        long lease = put.ttlMillis() == 0
                ? put.lease()
                : grant(0, put.ttlMillis(), true).id();
        set(
                put.key(),
                old != null && put.keepValue() ? old.value() : put.value(),
                old != null && put.keepLease() ? old.lease() : lease,
                path);
        return new Result.Put(revision(), old != null && put.returnsPrevious() ? reader.returned(old) : null);
    }

    private Result.Add add(Op.Add add) {
        long path = keys.pathOf(add.key());
        KeyValue old = keys.at(path);
        long sum;
        try {
            sum = Math.addExact(old == null ? 0 : CounterValueParser.parse(old), add.delta());
        } catch (ArithmeticException e) {
            throw new StoreException(
                    StoreException.Kind.NOT_A_NUMBER,
                    "delta: " + add.delta() + " would take " + LockAndMapKeyNaming.quote(add.key())
                            + " beyond the range of a long");
        }
        set(add.key(), ByteString.copyFromUtf8(Long.toString(sum)), old == null ? 0 : old.lease(), path);
        return new Result.Add(revision(), sum);
    }

    private Result.Delete delete(Op.Delete delete) {
        List<KeyValue> previous = new ArrayList<>();
        Collection<KeyValue> found = keys.ascending(delete.span());
        for (KeyValue old : found) {
            remove(old);
            if (delete.returnsPrevious()) {
                previous.add(reader.returned(old));
            }
        }
        return new Result.Delete(revision(), found.size(), previous);
    }

    private void set(ByteString key, ByteString value, long lease, long path) {
        long next = before.revision() + 1;
        KeyValue old = keys.at(path);
        KeyValue entry = old == null
                ? new KeyValue(key, value, next, next, 1, lease)
                : new KeyValue(old.key(), value, old.createRevision(), next, old.version() + 1, lease);
        Event event = new Event(entry, old);
        keys = old == null ? keys.after(event) : keys.overwrite(path, entry);
        record(event);
    }

    private void remove(KeyValue old) {
        Event event = new Event(new KeyValue(old.key(), ByteString.EMPTY, 0, before.revision() + 1, 0, 0), old);
        keys = keys.after(event);
        record(event);
    }

    private void record(Event event) {
        KeyValue entry = event.entry();
        KeyValue old = event.previous();
        events = plus(events, event);
        long oldLease = old == null ? 0 : old.lease();
        if (old == null
                || event.isDeletion()
                || oldLease != entry.lease()
                || old.value().size() != entry.value().size()) {
            KeyValue current = event.isDeletion() ? null : entry;
            liveBytes += StoreState.bytesOf(current) - StoreState.bytesOf(old);
            live = live.plus(HeapFootprint.ofEntry(current)).minus(HeapFootprint.ofEntry(old));
        }
        if (oldLease != entry.lease()) {
            detach(entry.key(), oldLease);
            attach(entry.key(), entry.lease());
        }
    }

    // ---- leases

    private void attach(ByteString key, long id) {
        LeaseState lease = leases.get(id);
        if (lease != null) {
            leases = leases.plus(id, lease.withKeys(lease.keys().plus(key)));
        }
    }

    private void detach(ByteString key, long id) {
        LeaseState lease = leases.get(id);
        if (lease != null && lease.ownedByKey() && lease.keys().size() == 1) {
            forget(id);
        } else if (lease != null) {
            leases = leases.plus(id, lease.withKeys(lease.keys().minus(key)));
        }
    }

    /**
     * Creates a lease.
     *
     * @param id the lease's ID, or 0 to let the store choose one
     */
    LeaseState grant(long id, long ttlMillis, boolean ownedByKey) {
        if (leases.containsKey(id)) {
            throw new StoreException(
                    StoreException.Kind.LEASE_EXISTS, "lease: " + Long.toHexString(id) + " exists; choose another id");
        }
        liveBytes += StoreState.RECORD_OVERHEAD_BYTES;
        live = live.plus(HeapFootprint.LEASE);
        return stamp(new LeaseState(id == 0 ? unusedId() : id, ttlMillis, ttlMillis, index, ownedByKey), ttlMillis);
    }

    /**
     * Returns an unused, positive, pseudorandom lease ID, derived from the log index and the cluster ID. The log index
     * alone would repeat earlier IDs after a restore.
     */
    private long unusedId() {
        long id = before.clusterId() + index * 0x9e3779b97f4a7c15L + ((long) timedLeases.size() << 32);
        do {
            id = (id + 1) & Long.MAX_VALUE;
        } while (id == 0 || leases.containsKey(id));
        return id;
    }

    /**
     * Sets a lease's remaining time. The time counts from the log entry that is being applied, so that entry's index is
     * stored in the lease.
     */
    LeaseState stamp(LeaseState lease, long leftMillis) {
        LeaseState stamped = lease.withTime(leftMillis, index);
        leases = leases.plus(lease.id(), stamped);
        timedLeases = plus(timedLeases, lease.id());
        return stamped;
    }

    /** Ends a lease, and deletes its keys in key order. */
    void revoke(LeaseState lease) {
        forget(lease.id());
        for (ByteString key : lease.keys()) {
            remove(Objects.requireNonNull(keys.get(key), "a lease has a key that does not exist"));
        }
    }

    private void forget(long id) {
        leases = leases.minus(id);
        liveBytes -= StoreState.RECORD_OVERHEAD_BYTES;
        live = live.minus(HeapFootprint.LEASE);
        timedLeases = plus(timedLeases, id);
    }
}
