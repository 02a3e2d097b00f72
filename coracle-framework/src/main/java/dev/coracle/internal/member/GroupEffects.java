package dev.coracle.internal.member;

import dev.coracle.Usage;
import dev.coracle.World;
import dev.coracle.effects.DecidingStateMachine;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.internal.base.GroupIdentity;
import dev.coracle.internal.effects.leader.ClockComparisonPeers;
import dev.coracle.internal.effects.leader.ClockSkewHandover;
import dev.coracle.internal.effects.leader.ClockSkewMonitor;
import dev.coracle.internal.effects.leader.DecisionLoop;
import dev.coracle.internal.effects.leader.DeletionFence;
import dev.coracle.internal.effects.leader.DigestLogger;
import dev.coracle.internal.effects.leader.DueTimerProposer;
import dev.coracle.internal.effects.leader.EffectActivationPolicy;
import dev.coracle.internal.effects.leader.EffectAdmin;
import dev.coracle.internal.effects.leader.EffectAdmission;
import dev.coracle.internal.effects.leader.EffectLoop;
import dev.coracle.internal.effects.leader.EffectMemoryLimits;
import dev.coracle.internal.effects.leader.EffectMismatchPoller;
import dev.coracle.internal.effects.leader.EffectProposer;
import dev.coracle.internal.effects.leader.EffectStatusReporter;
import dev.coracle.internal.effects.leader.EffectThread;
import dev.coracle.internal.effects.leader.EntryTimestampClock;
import dev.coracle.internal.effects.leader.EventBatchSender;
import dev.coracle.internal.effects.leader.IdempotencyKeyAccounting;
import dev.coracle.internal.effects.leader.IdempotencyKeyExpirer;
import dev.coracle.internal.effects.leader.IncomingMessageHandler;
import dev.coracle.internal.effects.leader.MessageGapTracker;
import dev.coracle.internal.effects.leader.MessageSender;
import dev.coracle.internal.effects.leader.OutboxDispatcher;
import dev.coracle.internal.effects.leader.ProposalThrottle;
import dev.coracle.internal.effects.leader.RecipientResolver;
import dev.coracle.internal.effects.leader.RequiredVersionLogger;
import dev.coracle.internal.effects.leader.SenderReceiptSync;
import dev.coracle.internal.effects.leader.StateMachineLivenessProbe;
import dev.coracle.internal.effects.state.EffectEntryApplier;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.internal.local.MembershipView;
import dev.coracle.internal.local.RaftNodeHolder;
import dev.coracle.internal.request.LeaderTaskContext;
import dev.coracle.internal.settings.CompatibilityVersion;
import dev.coracle.internal.settings.MemberConfiguration;
import dev.coracle.internal.state.CommandTracker;
import dev.coracle.internal.state.Membership;
import dev.coracle.internal.version.VersionGate;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Assembles the leader-side components that carry out one group's effects (events, timers and messages). A group that
 * uses no effects starts no thread for them.
 */
public final class GroupEffects implements AutoCloseable {
    final EffectAdmission admission;
    final RecipientResolver addresses;
    final IncomingMessageHandler<?> intake;
    private final EffectLoop work;
    final ClockSkewMonitor clocks;
    final EffectMismatchPoller changes;

    /** The loop that runs calls on the leader, or null unless the state machine is a {@link DecidingStateMachine}. */
    private final @Nullable DecisionLoop<?, ?> decisions;

    private final EffectState state;
    private final EffectMemoryLimits limits;
    private final EffectThread worker;
    private final EffectStatusReporter report;

    private final EffectAdmin control;

    <C, R extends @Nullable Object> GroupEffects(
            MemberConfiguration<C, R, ?> settings,
            EffectEntryApplier<?, ?> rules,
            Supplier<Membership> membership,
            CommandTracker tracker,
            MemberResources resources,
            RaftNodeHolder node,
            GroupContext context,
            MembershipView view,
            VersionGate gate,
            Supplier<@Nullable LeaderTaskContext> tasks) {
        GroupIdentity identity = context.identity();
        Supplier<CompatibilityVersion> logged = () -> membership.get().table().required();
        EntryTimestampClock clock = new EntryTimestampClock(node, resources.timing, resources.timer);
        EffectProposer proposals = new EffectProposer(node, resources.timing, clock);
        state = rules.state();
        limits = new EffectMemoryLimits(state, settings, resources.threads.heap());
        worker = new EffectThread(() -> resources
                .threads
                .forPurpose(World.Purpose.TIMERS)
                .worker("coracle-timer-effects-" + Long.toUnsignedString(node.id()), resources.lifecycle::fail));
        ProposalThrottle pacer = new ProposalThrottle(limits, proposals, worker, resources.log);

        DeletionFence closure = new DeletionFence(state, proposals, identity.clusterId());
        RequiredVersionLogger version = new RequiredVersionLogger(
                state, settings, logged, context.versions(), gate, proposals, resources.timer, worker);
        EffectActivationPolicy beginPolicy = new EffectActivationPolicy(
                rules, settings, identity, proposals, resources.timer, gate, context.versions(), version);
        addresses = new RecipientResolver(state, context.recipients(), proposals, worker, identity.clusterId());
        MessageGapTracker gaps = new MessageGapTracker(state, addresses, proposals);
        OutboxDispatcher dispatcher = new OutboxDispatcher(
                state,
                new EventBatchSender(settings, resources.threads::publishers, identity.clusterId()),
                new MessageSender(addresses, gaps, proposals, gate, limits),
                proposals,
                worker,
                resources.log);
        changes = new EffectMismatchPoller(
                rules.detector(),
                membership,
                context.contacts(),
                context.caller(),
                proposals,
                resources.timer,
                this::wake);
        rules.detector().onMismatch(changes::begin);
        work = new EffectLoop(
                beginPolicy,
                addresses,
                dispatcher,
                new DueTimerProposer(state, closure, limits, pacer, proposals, worker),
                version,
                changes,
                new DigestLogger(state, settings.deciding() != null, settings.applicationVersion, proposals, worker),
                new IdempotencyKeyExpirer(state, proposals, worker),
                proposals,
                worker);
        DecidingStateMachine<C, R> deciding = settings.deciding();
        report = new EffectStatusReporter(
                state, limits, dispatcher, proposals, gaps, deciding, settings.group, identity.clusterId());
        decisions = deciding == null
                ? null
                : new DecisionLoop<>(
                        deciding,
                        settings,
                        new DecisionLoop.Conditions(
                                beginPolicy,
                                closure,
                                limits,
                                report,
                                () -> logged.get().max(gate.required()),
                                new StateMachineLivenessProbe(view::members, context.caller(), proposals)),
                        tracker,
                        proposals,
                        worker,
                        resources.lifecycle::fail);
        clocks = new ClockSkewMonitor(
                proposals,
                new ClockComparisonPeers(
                        view::members,
                        context.caller(),
                        context.hostContext()
                                .map(hosts -> new ClockComparisonPeers.Hosts(hosts.contacts(), hosts.caller()))),
                resources.timer,
                new ClockSkewHandover(tasks, resources.log),
                this::wake);
        clock.checkBy(clocks::begin);
        admission = new EffectAdmission(
                state,
                beginPolicy,
                closure,
                limits,
                pacer,
                report,
                settings,
                context.dialect().format(),
                proposals);
        SenderReceiptSync receipts = new SenderReceiptSync(state, addresses, proposals, work::readyTerm);
        intake = new IncomingMessageHandler<>(
                settings, state, beginPolicy, addresses, receipts, closure, limits, pacer, report, proposals);
        control =
                new EffectAdmin(state, report, beginPolicy, gaps, closure, proposals, this::wake, identity.clusterId());
        IdempotencyKeyAccounting keyAccounting = new IdempotencyKeyAccounting(limits, worker, resources.timing);
        state.onUnrecorded(work::wake);
        state.onChange(growthBytes -> {
            if (decisions == null) {
                pacer.onGrowth(growthBytes);
            } else {
                // Notify the decision loop without throttling. A deciding state machine already limits its commands to
                // the free capacity, and throttling them would also slow down incoming messages.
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
        work.onLeader(leader, term);
        if (decisions != null) {
            decisions.onLeader(leader, term);
        }
    }

    @SuppressWarnings("unchecked") // The caller's type arguments come from the same settings.
    <C, R extends @Nullable Object> @Nullable DecisionLoop<C, R> decisions() {
        return (DecisionLoop<C, R>) decisions;
    }

    List<String> warnings() {
        return Stream.concat(report.warnings().stream(), clocks.warnings().stream())
                .toList();
    }

    List<Usage> usage() {
        return limits.usage();
    }

    /** Called when another group has been deleted, since that group may be a recipient of this group's messages. */
    public void onDeletion() {
        work.wake();
    }

    /**
     * Returns whether this member has stopped carrying out effects (events, messages and timers) because its
     * application produced different effects than the log records.
     */
    public boolean areWithheld() {
        return changes.withholdsEffects();
    }

    public EffectsStatus status() {
        return report.status();
    }

    public EffectState state() {
        return state;
    }

    public EffectAdmin control() {
        return control;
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
