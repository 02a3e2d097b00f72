package dev.coracle.internal.assembly.member;

import dev.coracle.Usage;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.internal.foundation.extension.SchemaRecordingStateMachine;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.effects.ChecksumMismatchResolver;
import dev.coracle.internal.requests.effects.ClockSkewLeaderTransfer;
import dev.coracle.internal.requests.effects.ClockSkewMonitor;
import dev.coracle.internal.requests.effects.ClockSkewPeerSelector;
import dev.coracle.internal.requests.effects.DecidingStateMachineRunner;
import dev.coracle.internal.requests.effects.DueTimerProposer;
import dev.coracle.internal.requests.effects.EffectDigestProposer;
import dev.coracle.internal.requests.effects.EffectEnablementPolicy;
import dev.coracle.internal.requests.effects.EffectEntryProposer;
import dev.coracle.internal.requests.effects.EffectMemoryLimits;
import dev.coracle.internal.requests.effects.EffectProcessor;
import dev.coracle.internal.requests.effects.EffectStatusReporter;
import dev.coracle.internal.requests.effects.EffectThread;
import dev.coracle.internal.requests.effects.EntryTimestampClock;
import dev.coracle.internal.requests.effects.EventBatchSender;
import dev.coracle.internal.requests.effects.GroupDeletionFence;
import dev.coracle.internal.requests.effects.IdempotencyKeyExpirer;
import dev.coracle.internal.requests.effects.IdempotencyKeyMemoryTracker;
import dev.coracle.internal.requests.effects.InterGroupMessageReceiver;
import dev.coracle.internal.requests.effects.InterGroupMessageSender;
import dev.coracle.internal.requests.effects.KeyRetentionPolicy;
import dev.coracle.internal.requests.effects.MessageAckFetcher;
import dev.coracle.internal.requests.effects.MessageGapTracker;
import dev.coracle.internal.requests.effects.MessageRecipientIdRecorder;
import dev.coracle.internal.requests.effects.OutboxAdminRequestHandler;
import dev.coracle.internal.requests.effects.OutboxBackpressureGate;
import dev.coracle.internal.requests.effects.OutboxDispatcher;
import dev.coracle.internal.requests.effects.ProposalThrottle;
import dev.coracle.internal.requests.effects.RequiredVersionProposer;
import dev.coracle.internal.requests.effects.StateMachineLivenessProbe;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MembershipAndLeaderTracker;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.retry.OutcomeRecorder;
import dev.coracle.internal.requests.version.CommandVersionGate;
import dev.coracle.internal.state.effects.EffectEntryApplier;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.internal.state.machine.RunningCommandTracker;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Assembles the leader-side components that carry out one group's effects. A group that uses no effects starts no
 * thread for them.
 */
public final class EffectComponents implements AutoCloseable {
    final OutboxBackpressureGate admission;
    public final MessageRecipientIdRecorder addresses;
    final InterGroupMessageReceiver<?> intake;
    private final EffectProcessor work;
    final ClockSkewMonitor clocks;
    final ChecksumMismatchResolver mismatches;

    /** Runs a {@link DecidingStateMachine} on the leader. Null for any other kind of state machine. */
    private final @Nullable DecidingStateMachineRunner<?, ?> decisions;

    private final Supplier<String> schemaProblem;
    private final RequiredVersionProposer version;
    private final EffectState state;
    private final EffectMemoryLimits limits;
    private final EffectThread worker;
    private final EffectStatusReporter report;

    private final OutboxAdminRequestHandler admin;

    <C, R extends @Nullable Object> EffectComponents(
            MemberConfiguration<C, R, ?> settings,
            EffectEntryApplier<?, ?> rules,
            Supplier<Membership> membership,
            RunningCommandTracker tracker,
            OutcomeRecorder recorder,
            MemberResources resources,
            DeferredRaftNodeReference node,
            ProcessWideServices context,
            MembershipAndLeaderTracker view,
            CommandVersionGate gate,
            Supplier<@Nullable LeaderTaskContext> tasks) {
        GroupMemberIdentity identity = context.identity();
        Supplier<CompatibilityVersion> logged = () -> membership.get().table().required();
        EntryTimestampClock clock = new EntryTimestampClock(node, resources.timing, resources.timer);
        Supplier<CompatibilityVersion> required = () -> logged.get().max(gate.required());
        schemaProblem =
                settings.machine instanceof SchemaRecordingStateMachine recording ? recording::schemaProblem : () -> "";
        EffectEntryProposer proposals = new EffectEntryProposer(node, resources.timing, clock, recorder, logged);
        state = rules.state();
        limits = new EffectMemoryLimits(state, settings, resources.threads.heap(), clock::estimateMillis);
        KeyRetentionPolicy keyRetention = new KeyRetentionPolicy(state, limits, proposals, settings);
        worker = new EffectThread(() -> resources
                .threads
                .forPurpose(World.Purpose.TIMERS)
                .worker("coracle-timer-effects-" + Long.toUnsignedString(node.id()), resources.lifecycle::fail));
        ProposalThrottle throttle = new ProposalThrottle(limits, proposals, worker, resources.log);

        GroupDeletionFence deletionFence =
                new GroupDeletionFence(state, proposals, context.recipients(), resources.timer, identity.clusterId());
        version = new RequiredVersionProposer(state, settings, gate, proposals, resources.timer, worker);
        EffectEnablementPolicy beginPolicy = new EffectEnablementPolicy(
                rules,
                settings,
                identity,
                proposals,
                resources.timer,
                gate,
                context.versions(),
                version,
                context::isRehearsal);
        addresses =
                new MessageRecipientIdRecorder(state, context.recipients(), proposals, worker, identity.clusterId());
        MessageGapTracker gaps = new MessageGapTracker(state, addresses, proposals);
        OutboxDispatcher dispatcher = new OutboxDispatcher(
                state,
                new EventBatchSender(settings, resources.threads::publishers, identity.clusterId()),
                new InterGroupMessageSender(addresses, gaps, proposals, gate, limits),
                proposals,
                worker,
                resources.log);
        mismatches = new ChecksumMismatchResolver(
                rules.detector(),
                rules.outcomes(),
                membership,
                context.contacts(),
                context.caller(),
                proposals,
                resources.timer,
                this::wake);
        rules.detector().onMismatch(mismatches::begin);
        work = new EffectProcessor(
                beginPolicy,
                addresses,
                dispatcher,
                new DueTimerProposer(state, deletionFence, limits, throttle, proposals, worker),
                version,
                mismatches,
                new EffectDigestProposer(
                        state, settings.deciding() != null, settings.applicationVersion, proposals, worker),
                new IdempotencyKeyExpirer(state, limits, proposals, worker),
                proposals,
                worker);
        DecidingStateMachine<C, R> deciding = settings.deciding();
        report = new EffectStatusReporter(
                state,
                limits,
                keyRetention,
                dispatcher,
                proposals,
                gaps,
                deciding,
                settings.group,
                identity.clusterId(),
                context::isRehearsal);
        decisions = deciding == null
                ? null
                : new DecidingStateMachineRunner<>(
                        deciding,
                        settings,
                        new DecidingStateMachineRunner.Conditions(
                                beginPolicy,
                                deletionFence,
                                limits,
                                report,
                                required,
                                new StateMachineLivenessProbe(view::members, context.caller(), proposals),
                                view::members),
                        tracker,
                        proposals,
                        worker,
                        resources.threads.taskHandlers(),
                        resources.lifecycle::fail);
        clocks = new ClockSkewMonitor(
                proposals,
                new ClockSkewPeerSelector(
                        view::members,
                        context.caller(),
                        context.hostContext()
                                .map(hosts -> new ClockSkewPeerSelector.Hosts(hosts.contacts(), hosts.caller()))),
                resources.timer,
                new ClockSkewLeaderTransfer(tasks, resources.log),
                this::wake);
        clock.checkBy(clocks::begin);
        admission = new OutboxBackpressureGate(
                state,
                beginPolicy,
                deletionFence,
                limits,
                keyRetention,
                throttle,
                report,
                settings,
                context.dialect().format(),
                proposals);
        MessageAckFetcher receipts = new MessageAckFetcher(state, addresses, proposals, work::readyTerm);
        intake = new InterGroupMessageReceiver<>(
                settings, state, beginPolicy, addresses, receipts, deletionFence, limits, throttle, report, proposals);
        admin = new OutboxAdminRequestHandler(
                state, report, beginPolicy, gaps, deletionFence, proposals, this::wake, identity.clusterId());
        IdempotencyKeyMemoryTracker keyAccounting = new IdempotencyKeyMemoryTracker(limits, worker, resources.timing);
        state.onUnrecorded(work::wake);
        state.onChange(growthBytes -> {
            if (decisions == null) {
                throttle.onGrowth(growthBytes);
            } else {
                // A DecidingStateMachine checks the free memory itself before it proposes commands, so only notify it
                // of the change. Throttling its commands would also slow down incoming messages.
                decisions.onChange();
            }
            limits.account();
            keyAccounting.wake();
            if (state.isUsed()) {
                clock.use();
            }
            work.onChange(state.sizes());
        });
    }

    private void wake() {
        work.wake();
        if (decisions != null) {
            decisions.wake();
        }
    }

    void onLeader(long leader, long term) {
        version.onLeader(leader);
        work.onLeader(leader, term);
        if (decisions != null) {
            decisions.onLeader(leader, term);
        }
    }

    // The cast is safe, because the processor was created with the same command and result types.
    @SuppressWarnings("unchecked")
    <C, R extends @Nullable Object> @Nullable DecidingStateMachineRunner<C, R> decisions() {
        return (DecidingStateMachineRunner<C, R>) decisions;
    }

    /** Returns why the member is not ready although it has caught up, or the empty string if the member is ready. */
    String unreadyReason() {
        return mismatches.isUnready() ? mismatches.unreadyReason() : schemaProblem.get();
    }

    List<String> warnings() {
        return Stream.concat(report.warnings().stream(), clocks.warnings().stream())
                .toList();
    }

    List<Usage> usage() {
        return limits.usage();
    }

    /**
     * Wakes up the delivery of outgoing messages after another group has been deleted. This group may have pending
     * messages for the deleted group.
     */
    public void onDeletion() {
        work.wake();
    }

    /** Lets the group follow its hosts to level 11, without waiting for its next command. */
    public void onHostsRaised() {
        version.switchLevelSoon(0);
    }

    /**
     * Returns whether this member has stopped carrying out effects because its application produced different effects
     * than the log records.
     */
    public boolean areWithheld() {
        return mismatches.withholdsEffects();
    }

    public EffectsStatus status() {
        return report.status();
    }

    public EffectState state() {
        return state;
    }

    public OutboxAdminRequestHandler control() {
        return admin;
    }

    @Override
    public void close() {
        if (decisions != null) {
            decisions.close();
        }
        worker.close();
        limits.close();
    }

    void refuseUnfinishedCall() {
        if (decisions != null) {
            decisions.refuseUnfinishedCall();
        }
    }
}
