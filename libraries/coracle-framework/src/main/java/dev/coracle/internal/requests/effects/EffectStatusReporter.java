package dev.coracle.internal.requests.effects;

import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Gap;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.internal.foundation.extension.DecidingStateMachine.StoredWork;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.internal.state.effects.EventSourceIdentity;
import dev.coracle.internal.state.effects.OutboxQueueId;
import dev.coracle.node.Failure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Describes a group's pending effects for its status, its warnings and its error messages. Thread-safe, and never
 * blocks.
 */
public final class EffectStatusReporter {
    /**
     * The age at which an undelivered event or message causes a warning, if its last delivery attempt failed. Otherwise
     * {@link #PATIENCE} applies.
     */
    private static final Duration FAILED_PATIENCE = Duration.ofSeconds(2);

    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private static final double WARNING_FILL = 0.8;
    private static final int MAX_LISTED = 3;
    private static final String SLOW_PUBLISHER = "its publisher is slow, or hangs";
    private static final String SLOW_GROUP = "that group is slow";

    private final EffectState state;
    private final EffectMemoryLimits limits;
    private final KeyRetentionPolicy keyRetention;
    private final OutboxDispatcher dispatcher;
    private final EffectEntryProposer proposals;
    private final MessageGapTracker gaps;
    private final @Nullable DecidingStateMachine<?, ?> machine;
    private final String group;
    private final long clusterId;
    private final BooleanSupplier isRehearsal;

    public EffectStatusReporter(
            EffectState state,
            EffectMemoryLimits limits,
            KeyRetentionPolicy keyRetention,
            OutboxDispatcher dispatcher,
            EffectEntryProposer proposals,
            MessageGapTracker gaps,
            @Nullable DecidingStateMachine<?, ?> machine,
            String group,
            long clusterId,
            BooleanSupplier isRehearsal) {
        this.isRehearsal = isRehearsal;
        this.gaps = gaps;
        this.machine = machine;
        this.group = group;
        this.state = state;
        this.limits = limits;
        this.keyRetention = keyRetention;
        this.dispatcher = dispatcher;
        this.proposals = proposals;
        this.clusterId = clusterId;
    }

    public EffectsStatus status() {
        // Read the work that is pending inside the state machine first, and then the queues of outgoing events and
        // messages. Work that moves to those queues between the two reads is then not missed.
        StoredWork stored = storedWork();
        EventSourceIdentity origin = state.origin();
        EffectState.Counts counts = state.counts();
        List<EffectsStatus.Backlog> backlogs = state.pending().stream()
                .map(pending -> new EffectsStatus.Backlog(
                        pending.address().kind() == OutboxQueueId.Kind.TOPIC
                                ? EffectsStatus.Kind.EVENTS
                                : EffectsStatus.Kind.MESSAGES,
                        pending.address().name(),
                        pending.count(),
                        since(pending.oldest().timeMillis()),
                        pending.oldest().id(),
                        pending.newest(),
                        leads() && isLate(pending) ? reasonFor(pending) : problemOf(pending.address())))
                .toList();
        Duration retention = machine == null && state.isUsed() ? keyRetention.retention() : Duration.ZERO;
        return new EffectsStatus(
                origin.active(),
                awaitsRelease() || (group.isEmpty() && isRehearsing()),
                backlogs,
                counts.timers() + stored.timers(),
                isCopyHeld() ? Duration.ZERO : overdue(counts, stored),
                counts.keys() + stored.keys(),
                counts.returned(),
                limits.usage(),
                isCopyHeld(),
                state.isRecording(),
                counts.refusedTimers(),
                gaps(),
                stored.parked(),
                stored.waitingMessages(),
                stored.tasks(),
                stored.retryingTasks(),
                counts.dropped() + (machine == null ? 0 : machine.droppedMessages()),
                retention,
                !retention.isZero() && keyRetention.isShortened(retention));
    }

    private StoredWork storedWork() {
        return machine == null ? StoredWork.NONE : machine.storedWork();
    }

    private Duration overdue(EffectState.Counts counts, StoredWork stored) {
        return since(Math.min(counts.firstTimerMillis(), stored.firstTimerMillis()));
    }

    boolean isCopyHeld() {
        return state.origin().isUnreleasedCopy(group, clusterId);
    }

    /** Returns whether the group holds its events and tasks until an operator releases them. */
    boolean awaitsRelease() {
        EventSourceIdentity origin = state.origin();
        return origin.active() && origin.publishingCluster() != clusterId;
    }

    /** Returns whether the cluster is a rehearsal in which this group has not been released. */
    private boolean isRehearsing() {
        return state.origin().publishingCluster() != clusterId && isRehearsal.getAsBoolean();
    }

    private List<Gap> gaps() {
        return leads() && state.origin().hasBegunAs(group) ? gaps.list() : List.of();
    }

    private Duration since(long timeMillis) {
        long nowMillis = proposals.clock().estimateMillis();
        return timeMillis >= nowMillis ? Duration.ZERO : Duration.ofMillis(nowMillis - timeMillis);
    }

    private boolean leads() {
        return proposals.node().leader() == proposals.node().id();
    }

    private String problemOf(OutboxQueueId address) {
        if (leads() && isCopyHeld()) {
            return InterGroupMessageSender.HELD;
        }
        String problem = leads() ? dispatcher.problemOf(address) : "";
        // After a restore, deliveries are suspended until an operator resumes them. The dispatcher still reports the
        // suspension (HELD) until its next delivery attempt, so hide that report if deliveries have already been
        // resumed.
        return OutboxDispatcher.isHeld(problem) && state.origin().publishingCluster() == clusterId ? "" : problem;
    }

    /**
     * Returns warnings about overdue effects, and about memory limits that are nearly reached. Only the leader returns
     * any, because all members would report the same.
     */
    public List<String> warnings() {
        if (!state.isUsed() || !leads()) {
            return List.of();
        }
        List<EffectState.Pending> late = state.pending().stream()
                .filter(this::isLate)
                .sorted(Comparator.comparingLong(pending -> pending.oldest().timeMillis()))
                .toList();
        List<String> warnings = new ArrayList<>();
        late.stream().limit(MAX_LISTED).map(this::describe).forEach(warnings::add);
        if (late.size() > MAX_LISTED) {
            warnings.add("the effects for " + (late.size() - MAX_LISTED) + " more topics and groups are also delayed");
        }
        List<Gap> open = gaps();
        if (!open.isEmpty()) {
            warnings.add("its messages to \"" + open.get(0).recipient() + "\""
                    + (open.size() > 1 ? " and " + (open.size() - 1) + " more groups" : "")
                    + " have a gap since a restore, a recovery or a changed rule; `cluster effects` lists all gaps");
        }
        EffectState.Counts counts = state.counts();
        StoredWork stored = storedWork();
        Duration overdue = overdue(counts, stored);
        if (overdue.compareTo(PATIENCE) > 0) {
            warnings.add("a timer has been due for "
                    + overdue.toSeconds() + " s"
                    + (isCopyHeld()
                            ? ": " + InterGroupMessageSender.HELD
                            : limits.backlog.isFull()
                                    ? ", and waits until fewer events and messages are pending"
                                    : ""));
        }
        if (machine != null) {
            warnings.addAll(machine.warnings());
        }
        if (stored.tasks() > 0 && awaitsRelease() && !isCopyHeld()) {
            warnings.add("tasks are waiting (" + stored.tasks() + "), because "
                    + (isRehearsing() ? "this cluster is a rehearsal" : "this group was restored or recovered")
                    + "; `cluster effects --release` lets them run");
        }
        if (stored.parked() > 0) {
            warnings.add("timers or messages have failed or are paused, and are parked: " + stored.parked()
                    + ". Failed ones are retried with backoff; `coracle entities parked` lists them");
        }
        for (EffectMemoryLimits.Part part : List.of(limits.backlog, limits.timers, limits.received)) {
            if (part.fill() >= WARNING_FILL) {
                warnings.add(part.describe()
                        + (part.isFull() ? "; it refuses commands" : "; at the limit, it will refuse commands"));
            }
        }
        Duration retention = keyRetention.retention();
        if (keyRetention.isShortened(retention)) {
            warnings.add(keyRetention.describeShortened(retention));
        }
        limits.ageKeys();
        // Warn if the memory for idempotency keys is nearly full. Skip the warning if the oldest key expired a while
        // ago, because the memory of expired keys is freed when new keys need it.
        if (limits.keys.fill() >= WARNING_FILL
                && since(counts.firstExpiryMillis()).compareTo(PATIENCE) < 0) {
            warnings.add(limits.keys.describe() + "; at the limit, it refuses new keys until old ones expire");
        }
        return warnings;
    }

    private boolean isLate(EffectState.Pending pending) {
        long oldestMillis = pending.oldest().timeMillis();
        if (!problemOf(pending.address()).isEmpty()) {
            return since(oldestMillis).compareTo(FAILED_PATIENCE) > 0;
        }
        // The wait for an operator's release says nothing about the receiver's speed.
        return since(Math.max(oldestMillis, dispatcher.lastHeldMillis())).compareTo(PATIENCE) > 0;
    }

    private String reasonFor(EffectState.Pending pending) {
        String problem = problemOf(pending.address());
        if (problem.isEmpty()) {
            problem = pending.address().kind() == OutboxQueueId.Kind.TOPIC ? SLOW_PUBLISHER : SLOW_GROUP;
        }
        return problem;
    }

    /**
     * Returns whether the last delivery attempt for a topic or recipient has failed, according to a leader's status.
     */
    public static boolean hasFailed(EffectsStatus.Backlog backlog) {
        return !List.of("", SLOW_PUBLISHER, SLOW_GROUP).contains(backlog.problem());
    }

    private String describe(EffectState.Pending pending) {
        return nameOf(pending.address()) + " are delayed (" + pending.count() + ", the oldest for "
                + since(pending.oldest().timeMillis()).toSeconds() + " s): " + reasonFor(pending);
    }

    static String nameOf(OutboxQueueId address) {
        return (address.kind() == OutboxQueueId.Kind.TOPIC ? "the events of \"" : "the messages to \"") + address.name()
                + "\"";
    }

    /**
     * Returns the failure for a command that is refused because a memory limit has been reached. If undelivered events
     * and messages are the cause, the error names the topic or recipient with the largest backlog.
     */
    Failure overloaded(EffectMemoryLimits.Part full) {
        String cause = full.equals(limits.backlog)
                ? state.pending().stream()
                        .max(Comparator.comparingLong(EffectState.Pending::bytes))
                        .map(largest -> "; " + describe(largest))
                        .orElse("")
                : "";
        return ReplyCallbackFactory.failure(Failure.Kind.OVERLOADED, "the group is full: " + full.describe() + cause);
    }
}
