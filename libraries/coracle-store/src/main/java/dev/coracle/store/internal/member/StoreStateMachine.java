package dev.coracle.store.internal.member;

import dev.coracle.ClusterKind;
import dev.coracle.CommandRefusedException;
import dev.coracle.EntryInfo;
import dev.coracle.QueryableStateMachine;
import dev.coracle.RaftBuilder;
import dev.coracle.Usage;
import dev.coracle.internal.foundation.extension.WarningSource;
import dev.coracle.node.Clock;
import dev.coracle.store.StoreCapacity;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.client.StoreErrorMessagePrefix;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreCommandApplier;
import dev.coracle.store.internal.model.StoreResponse;
import dev.coracle.store.internal.model.StoreState;
import dev.coracle.store.internal.wire.StoreSnapshotFormat;
import dev.coracle.store.internal.wire.Wire;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The store's state machine. It holds the latest {@link StoreState}, and notifies the lease timers and waiting queries of
 * changes.
 */
public final class StoreStateMachine implements QueryableStateMachine<Request, StoreResponse>, WarningSource {
    private final LeaseExpiryTracker leases;
    private final KeyChangeWaiters waiters;
    private final LocalWatchEventFeed feed;
    private final RetainedRevisionHeapEstimator earlier;
    private final HeapAdmissionGate gate;

    /**
     * The latest state of the store. The state machine's thread sets this field only after it has passed the new state
     * to the waiting queries. This order ensures that the queries know the cluster ID before the store reports that it
     * is ready.
     */
    private volatile StoreState state = StoreState.empty();

    /**
     * Whether a command was refused at the size limit, and neither the limit nor the store's size has changed since.
     */
    private volatile boolean limitRefused;

    /** The ID of this member's cluster. This field and {@link #questions} are set once, when the member has started. */
    private volatile long clusterId;

    private volatile @Nullable StoreQueryHandler questions;

    public StoreStateMachine(Clock clock) {
        leases = new LeaseExpiryTracker(clock);
        waiters = new KeyChangeWaiters(state);
        feed = new LocalWatchEventFeed(waiters, clock.nanoTime());
        earlier = new RetainedRevisionHeapEstimator(feed);
        gate = new HeapAdmissionGate(earlier);
    }

    /** Applies the settings that every member of a store needs, overriding those of the application. */
    public void configure(RaftBuilder<Request, StoreResponse, ?> builder) {
        builder.kind(ClusterKind.STORE)
                .commandCheck(this::check)
                .maxEntryBytes(Wire.MAX_ENTRY_BYTES)
                .callbackExecutor(Runnable::run);
    }

    /**
     * Sets this member's cluster ID and the query handler, once the member has started. The store serves requests as
     * soon as the cluster ID in its replicated state equals {@code cluster}.
     */
    void open(long cluster, StoreQueryHandler answers) {
        questions = answers;
        clusterId = cluster;
    }

    /** Returns the latest state that this member has applied. */
    public StoreState state() {
        return state;
    }

    /** Returns the change feed for watches that are served in this process. */
    public LocalWatchEventFeed feed() {
        return feed;
    }

    LeaseExpiryTracker leases() {
        return leases;
    }

    KeyChangeWaiters waiters() {
        return waiters;
    }

    HeapAdmissionGate gate() {
        return gate;
    }

    StoreCapacityUsage fullness() {
        StoreState newest = state;
        return new StoreCapacityUsage(newest, gate.tightest(newest), limitRefused);
    }

    /** Returns the store's capacity, as far as this member knows it. */
    public StoreCapacity capacity() {
        return fullness().capacity();
    }

    @Override
    public List<String> warnings() {
        return fullness().warnings();
    }

    @Override
    public List<Usage> usage() {
        return fullness().usage();
    }

    /**
     * Returns whether the store can serve requests, which requires that the replicated state has this cluster's ID.
     * After a restore from a backup, the state has the old cluster's ID until a {@link Request.Begin} is applied.
     * Serving requests before that would reuse the old cluster's revision numbers.
     */
    public boolean isReady() {
        long cluster = clusterId;
        return cluster != 0 && state.clusterId() == cluster;
    }

    void check(Request request) {
        if (request instanceof Request.Partial partial) {
            throw refusal(partial);
        }
        if (request instanceof Request.Begin begin ? !mayBegin(begin) : !isReady()) {
            throw StoreErrorMessagePrefix.STARTING.exception();
        }
        gate.admit(request, state);
    }

    private boolean mayBegin(Request.Begin begin) {
        return clusterId != 0
                && (begin.clusterId() == clusterId || (begin.equals(Request.Begin.PLACEHOLDER) && isUnassigned()));
    }

    /** Returns whether no {@link Request.Begin} has been applied yet. */
    boolean isUnassigned() {
        return state.clusterId() == 0;
    }

    private static CommandRefusedException refusal(Request.Partial partial) {
        return new CommandRefusedException("request: " + partial.unknown()
                + " is not known to this version of the store; upgrade all members, or send the request without it");
    }

    /**
     * Returns the request to apply for a log entry, after checking it for fields that this version does not know. If
     * the entry's level is below {@code STRICT_LEVEL}, such fields are dropped, because the leader that accepted the
     * request ignored them too. From that level on, they make this method throw.
     */
    private static Request applicable(Request request, EntryInfo entry) {
        if (!(request instanceof Request.Partial partial)) {
            return request;
        }
        if (entry.requiredLevel() >= Wire.STRICT_LEVEL) {
            throw new IllegalStateException("the command of entry " + entry.index() + " has " + partial.unknown()
                    + ", which is not known to this version of the store; a newer one wrote it, so update this node");
        }
        return partial.known();
    }

    @Override
    public StoreResponse apply(Request request) {
        throw new UnsupportedOperationException("the store needs the entry of each command");
    }

    @Override
    public StoreResponse apply(Request request, EntryInfo entry) {
        StoreState before = state;
        StoreCommandApplier transition = new StoreCommandApplier(before, applicable(request, entry), entry);
        StoreState after = transition.state();
        leases.note(after, transition.timedLeases(), transition.events());
        if (after.clusterId() == before.clusterId()) {
            feed.advance(after, transition.events());
        } else {
            feed.replace(after);
        }
        earlier.advance(before.history(), after.history());
        if (transition.reply() instanceof StoreResponse.Refused refused && refused.kind() == StoreException.Kind.FULL) {
            limitRefused = true;
        } else if (limitRefused) {
            limitRefused =
                    after.liveBytes() == before.liveBytes() && after.limits().equals(before.limits());
        }
        state = after;
        gate.applied(request, before, after);
        return transition.reply();
    }

    @Override
    public StoreResponse query(Request request) {
        throw new UnsupportedOperationException("the store answers through queryAsync");
    }

    @Override
    public CompletableFuture<StoreResponse> queryAsync(Request request, Duration timeLeft) {
        if (request instanceof Request.Partial partial) {
            return CompletableFuture.failedFuture(refusal(partial));
        }
        StoreQueryHandler answers = questions;
        if (answers == null || !isReady()) {
            return CompletableFuture.failedFuture(StoreErrorMessagePrefix.STARTING.exception());
        }
        return answers.answer(state, request, timeLeft);
    }

    @Override
    public PinnedState snapshot() {
        return earlier.pin(state);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        StoreState restored = StoreSnapshotFormat.read(in);
        leases.restart(restored);
        feed.replace(restored);
        limitRefused = false;
        state = restored;
    }
}
