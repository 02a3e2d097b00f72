package dev.coracle.internal.member;

import dev.coracle.Usage;
import dev.coracle.World;
import dev.coracle.effects.DecidingStateMachine;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.internal.base.GroupIdentity;
import dev.coracle.internal.effects.leader.AddressBook;
import dev.coracle.internal.effects.leader.Admission;
import dev.coracle.internal.effects.leader.ApplierProbe;
import dev.coracle.internal.effects.leader.BeginPolicy;
import dev.coracle.internal.effects.leader.ChangeCheck;
import dev.coracle.internal.effects.leader.ClockCheck;
import dev.coracle.internal.effects.leader.ClockHandover;
import dev.coracle.internal.effects.leader.ClockPeers;
import dev.coracle.internal.effects.leader.Closure;
import dev.coracle.internal.effects.leader.Control;
import dev.coracle.internal.effects.leader.DecisionLoop;
import dev.coracle.internal.effects.leader.DigestLogger;
import dev.coracle.internal.effects.leader.EffectLoop;
import dev.coracle.internal.effects.leader.EffectReport;
import dev.coracle.internal.effects.leader.EffectThread;
import dev.coracle.internal.effects.leader.EntryClock;
import dev.coracle.internal.effects.leader.Gaps;
import dev.coracle.internal.effects.leader.KeyAccounting;
import dev.coracle.internal.effects.leader.KeyExpiry;
import dev.coracle.internal.effects.leader.Limits;
import dev.coracle.internal.effects.leader.LogVersion;
import dev.coracle.internal.effects.leader.MessageIntake;
import dev.coracle.internal.effects.leader.MessageSender;
import dev.coracle.internal.effects.leader.OutboxDispatcher;
import dev.coracle.internal.effects.leader.Pacer;
import dev.coracle.internal.effects.leader.Proposals;
import dev.coracle.internal.effects.leader.Publishers;
import dev.coracle.internal.effects.leader.ReceiptCheck;
import dev.coracle.internal.effects.leader.TimerFiring;
import dev.coracle.internal.effects.state.EffectRules;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.internal.local.MemberView;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.settings.Settings;
import dev.coracle.internal.settings.Version;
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
    final Admission admission;
    final AddressBook addresses;
    final MessageIntake<?> intake;
    private final EffectLoop work;
    final ClockCheck clocks;
    final ChangeCheck changes;

    /** The loop that runs calls on the leader, or null unless the state machine is a {@link DecidingStateMachine}. */
    private final @Nullable DecisionLoop<?, ?> decisions;

    private final EffectState state;
    private final Limits limits;
    private final EffectThread worker;
    private final EffectReport report;

    private final Control control;

    <C, R extends @Nullable Object> GroupEffects(
            Settings<C, R, ?> settings,
            EffectRules<?, ?> rules,
            Supplier<Membership> membership,
            CommandTracker tracker,
            MemberResources resources,
            NodeSlot node,
            GroupContext context,
            MemberView view,
            VersionGate gate,
            Supplier<@Nullable TaskContext> tasks) {
        GroupIdentity identity = context.identity();
        Supplier<Version> logged = () -> membership.get().table().required();
        EntryClock clock = new EntryClock(node, resources.timing, resources.timer);
        Proposals proposals = new Proposals(node, resources.timing, clock);
        state = rules.state();
        limits = new Limits(state, settings, resources.threads.heap());
        worker = new EffectThread(() -> resources
                .threads
                .forPurpose(World.Purpose.TIMERS)
                .worker("coracle-timer-effects-" + Long.toUnsignedString(node.id()), resources.lifecycle::fail));
        Pacer pacer = new Pacer(limits, proposals, worker, resources.log);

        Closure closure = new Closure(state, proposals, identity.clusterId());
        LogVersion version =
                new LogVersion(state, settings, logged, context.versions(), gate, proposals, resources.timer, worker);
        BeginPolicy beginPolicy = new BeginPolicy(
                rules, settings, identity, proposals, resources.timer, gate, context.versions(), version);
        addresses = new AddressBook(state, context.recipients(), proposals, worker, identity.clusterId());
        Gaps gaps = new Gaps(state, addresses, proposals);
        OutboxDispatcher dispatcher = new OutboxDispatcher(
                state,
                new Publishers(settings, resources.threads::publishers, identity.clusterId()),
                new MessageSender(addresses, gaps, proposals, gate, limits),
                proposals,
                worker,
                resources.log);
        changes = new ChangeCheck(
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
                new TimerFiring(state, closure, limits, pacer, proposals, worker),
                version,
                changes,
                new DigestLogger(state, settings.deciding() != null, settings.applicationVersion, proposals, worker),
                new KeyExpiry(state, proposals, worker),
                proposals,
                worker);
        DecidingStateMachine<C, R> deciding = settings.deciding();
        report = new EffectReport(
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
                                new ApplierProbe(view::members, context.caller(), proposals)),
                        tracker,
                        proposals,
                        worker,
                        resources.lifecycle::fail);
        clocks = new ClockCheck(
                proposals,
                new ClockPeers(
                        view::members,
                        context.caller(),
                        context.hostContext().map(hosts -> new ClockPeers.Hosts(hosts.contacts(), hosts.caller()))),
                resources.timer,
                new ClockHandover(tasks, resources.log),
                this::wake);
        clock.checkBy(clocks::begin);
        admission = new Admission(
                state,
                beginPolicy,
                closure,
                limits,
                pacer,
                report,
                settings,
                context.dialect().format(),
                proposals);
        ReceiptCheck receipts = new ReceiptCheck(state, addresses, proposals, work::readyTerm);
        intake = new MessageIntake<>(
                settings, state, beginPolicy, addresses, receipts, closure, limits, pacer, report, proposals);
        control = new Control(state, report, beginPolicy, gaps, closure, proposals, this::wake, identity.clusterId());
        KeyAccounting keyAccounting = new KeyAccounting(limits, worker, resources.timing);
        state.onUnrecorded(work::wake);
        state.onChange(growthBytes -> {
            if (decisions == null) {
                pacer.onGrowth(growthBytes);
            } else {
                // Do not pace here: a deciding state machine limits its commands to the free capacity, and they must
                // not slow down incoming messages.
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

    /** Returns whether this member withholds its effects because they differ from those in the log. */
    public boolean areWithheld() {
        return changes.withholdsEffects();
    }

    public EffectsStatus status() {
        return report.status();
    }

    public EffectState state() {
        return state;
    }

    public Control control() {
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
