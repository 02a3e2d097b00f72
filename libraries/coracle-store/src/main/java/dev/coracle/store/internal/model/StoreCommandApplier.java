package dev.coracle.store.internal.model;

import dev.coracle.EntryInfo;
import dev.coracle.store.Event;
import dev.coracle.store.Lease;
import dev.coracle.store.Result;
import dev.coracle.store.StoreException;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Applies one command, and holds the reply, the next state, and the resulting events and lease changes. The outcome
 * depends only on the log.
 */
public final class StoreCommandApplier {
    private final EntryInfo entry;
    private List<Event> events = List.of();
    private List<Long> timedLeases = List.of();
    private StoreState state;
    private StoreResponse reply;

    /** Applies a request to the latest state. Invalid input results in a refusal as the reply, not in an exception. */
    public StoreCommandApplier(StoreState before, Request request, EntryInfo entry) {
        this.entry = entry;
        state = before;
        try {
            StoreRequestValidator.check(request);
            reply = apply(request);
        } catch (StoreException refusal) {
            reply = StoreResponse.Refused.of(refusal);
        }
    }

    public StoreState state() {
        return state;
    }

    public StoreResponse reply() {
        return reply;
    }

    /**
     * Returns the key change events of the revisions that the command has created, even if the history has since been
     * compacted past those revisions.
     */
    public List<Event> events() {
        return events;
    }

    /** Returns the IDs of the leases that the command has ended, or whose remaining time it has set. */
    public List<Long> timedLeases() {
        return timedLeases;
    }

    private StoreResponse apply(Request request) {
        StoreStateBuilder draft = newDraft();
        if (request instanceof Request.Write write) {
            Result.Txn result = draft.run(write.txn());
            commit(draft);
            return new StoreResponse.Ran(state.clusterId(), result);
        } else if (request instanceof Request.Grant grant) {
            return commit(draft, draft.grant(grant.id(), grant.ttlMillis(), false));
        } else if (request instanceof Request.Renew renew) {
            LeaseState lease = state.lease(renew.id());
            return commit(draft, draft.stamp(lease, lease.ttlMillis()));
        } else if (request instanceof Request.Revoke revoke) {
            draft.revoke(state.lease(revoke.id()));
            commit(draft);
        } else if (request instanceof Request.Age age) {
            age.leases().forEach(this::age);
        } else if (request instanceof Request.Compact compact) {
            compact(compact.revision());
        } else if (request instanceof Request.Begin begin) {
            begin(begin.clusterId());
        } else if (request instanceof Request.SetLimits change) {
            RevisionHistory history = state.history().limitedTo(change.limits().historyBytes());
            state = state.withHistory(history).withLimits(change.limits());
        } else if (request instanceof Request.Advertise advertise) {
            advertise(advertise);
        } else {
            throw new StoreException(StoreException.Kind.INVALID, "request: a question must not be proposed");
        }
        return new StoreResponse.Done(state.revision());
    }

    private StoreStateBuilder newDraft() {
        return new StoreStateBuilder(state, entry.index(), ReadAndConditionExecutor.bounded());
    }

    private void commit(StoreStateBuilder draft) {
        state = draft.commit();
        events = joined(events, draft.events());
        timedLeases = joined(timedLeases, draft.timedLeases());
    }

    /**
     * Concatenates two lists by appending to {@code earlier}, or returns {@code next} itself if {@code earlier} is
     * empty. The second case copies nothing and is the common one, because most commands change the state only once.
     */
    private static <T> List<T> joined(List<T> earlier, List<T> next) {
        if (earlier.isEmpty()) {
            return next;
        }
        List<T> all = earlier;
        for (T element : next) {
            all = StoreStateBuilder.plus(all, element);
        }
        return all;
    }

    private StoreResponse commit(StoreStateBuilder draft, LeaseState lease) {
        commit(draft);
        Duration ttl = Duration.ofMillis(lease.ttlMillis());
        return new StoreResponse.OfLease(
                state.clusterId(), state.revision(), new Lease(lease.id(), ttl, ttl, List.of()));
    }

    private void age(Request.Aging aging) {
        LeaseState lease = state.leases().get(aging.id());
        // This command reports how much of the lease's time has passed. Ignore it if the lease has changed since the
        // leader measured that time. A former leader's report can be applied after a renewal that the former leader
        // never saw.
        if (lease == null || lease.stamp() != aging.stamp() || aging.passedMillis() <= 0) {
            return;
        }
        StoreStateBuilder draft = newDraft();
        if (aging.passedMillis() >= lease.leftMillis()) {
            draft.revoke(lease);
        } else {
            draft.stamp(lease, lease.leftMillis() - aging.passedMillis());
        }
        commit(draft);
    }

    private void compact(long revision) {
        if (revision <= state.history().compacted()) {
            throw state.compacted(revision);
        }
        state.requireRevision(revision);
        state = state.withHistory(state.history().compact(revision));
    }

    private void begin(long clusterId) {
        RevisionHistory history = state.history();
        if (state.clusterId() != 0 && state.clusterId() != clusterId) {
            // The store was restored into a new cluster. Advance the revision to the current time in microseconds, so
            // that it exceeds all revisions of the old cluster, which created less than one revision per microsecond.
            long micros = entry.time().map(time -> time.toEpochMilli() * 1000).orElse(0L);
            history = RevisionHistory.of(Math.max(micros, state.revision() + 1), true, state.keys(), List.of());
        }
        state = state.withHistory(history).withCluster(clusterId);
    }

    private void advertise(Request.Advertise advertise) {
        SortedMap<Long, String> texts = new TreeMap<>(state.advertisements());
        texts.keySet().retainAll(advertise.members());
        texts.put(advertise.member(), advertise.text());
        state = state.withAdvertisements(texts);
    }
}
