package dev.coracle.internal.requests.effects;

import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.internal.requests.version.CommandVersionGate;
import dev.coracle.internal.requests.version.MemberVersionProvider;
import dev.coracle.internal.state.effects.EffectEntryApplier;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a group enables effects by logging its {@code Begin} entry, and which requests must wait for that entry.
 * Thread-safe.
 */
public final class EffectEnablementPolicy {
    private final EffectState state;
    private final BooleanSupplier hasHistory;
    private final MemberVersionProvider versions;
    private final CommandVersionGate gate;
    private final MemberTiming timing;
    private final RequiredVersionProposer logVersion;
    private final int since;

    /**
     * Proposes the log entry that assigns the group its ID for exchanging messages with other groups. That entry does
     * not allow the group's commands to produce effects. It is needed by a group that only receives messages, and by a
     * group that was restored under a new name.
     */
    private final EffectEnablementProposer identity;

    /**
     * Proposes the entry that allows commands to produce effects. Null unless the state machine is an {@code
     * ActiveStateMachine}.
     */
    private final @Nullable EffectEnablementProposer effects;

    /**
     * Whether enabling effects has failed because some member's release might not support them. From then on, commands
     * no longer wait for another attempt to enable them.
     */
    private volatile boolean refused;

    public EffectEnablementPolicy(
            EffectEntryApplier<?, ?> rules,
            MemberConfiguration<?, ?, ?> settings,
            GroupMemberIdentity member,
            EffectEntryProposer proposals,
            RetryAndDeadlineScheduler timer,
            CommandVersionGate gate,
            MemberVersionProvider versions,
            RequiredVersionProposer logVersion,
            BooleanSupplier isRehearsal) {
        this.logVersion = logVersion;
        this.state = rules.state();
        this.hasHistory = rules::hasHistory;
        this.versions = versions;
        this.gate = gate;
        this.timing = proposals.timing();
        since = settings.effectsSince;
        CompatibilityVersion needed = new CompatibilityVersion(CompatibilityVersion.EFFECTS.level(), false, since);
        // since == 0 means that every version of the application has used effects.
        EffectEnablementProposer.VersionCheck check = since == 0
                ? (deadline, reply, next) -> next.run()
                : (deadline, reply, next) -> gate.pass(needed, deadline, reply, next);
        effects = settings.hasEffects()
                ? new EffectEnablementProposer(
                        state, proposals, timer, check, member, settings.group, true, isRehearsal)
                : null;
        identity = new EffectEnablementProposer(
                state,
                proposals,
                timer,
                (deadline, reply, next) -> gate.pass(CompatibilityVersion.EFFECTS, deadline, reply, next),
                member,
                settings.group,
                false,
                isRehearsal);
    }

    /** Returns whether the group uses or may use effects. If not, its leader never has any effects to process. */
    boolean isRelevant() {
        return effects != null || state.isUsed();
    }

    long identity() {
        return state.origin().identity();
    }

    boolean hasIdentity() {
        return identity.isApplied();
    }

    /**
     * Runs {@code next} once a command may be appended to the log. If necessary, first logs and applies the entries
     * that enable effects, and that raise the group's required version to {@code needed}.
     */
    void beforeCommand(CompatibilityVersion needed, long deadlineNanos, Reply<?> reply, Runnable next) {
        beforeEffects(needed, deadlineNanos, reply, () -> logVersion.await(needed, deadlineNanos, reply, next));
    }

    /**
     * Runs {@code next} once the group's log requires at least version {@code needed} of its members. Used for commands
     * of groups that have no events, messages, timers or idempotency keys.
     */
    void beforePlainCommand(CompatibilityVersion needed, long deadlineNanos, Reply<?> reply, Runnable next) {
        logVersion.await(needed, deadlineNanos, reply, next);
    }

    /**
     * Runs {@code next} once an operator's command may be appended to the log. If the group was restored under a new
     * name, first appends the entries that suspend its effects. If those entries came later, they could undo an
     * operator's command to resume.
     */
    void beforeOperator(long deadlineNanos, Reply<?> reply, Runnable next) {
        identity.await(deadlineNanos, reply, () -> logVersion.await(deadlineNanos, reply, next));
    }

    private void beforeEffects(CompatibilityVersion needed, long deadlineNanos, Reply<?> reply, Runnable next) {
        if (effects == null && state.origin().hasBegun()) {
            identity.await(deadlineNanos, reply, next);
        } else if (effects == null) {
            next.run();
        } else if (state.origin().active()
                || needed.application() >= since
                || versions.required().application() >= since) {
            effects.await(deadlineNanos, reply, next);
        } else if (!refused && (!hasHistory.getAsBoolean() || versions.lowestApplicationVersion() >= since)) {
            // The group is new, or its last member has just been upgraded. Try to enable effects now, because any that
            // the next commands produce would otherwise be dropped.
            effects.await(
                    deadlineNanos,
                    ReplyCallbackFactory.of(none -> {}, failure -> goOnIfRefused(failure, reply, next)),
                    next);
        } else {
            next.run();
        }
    }

    private void goOnIfRefused(Failure failure, Reply<?> reply, Runnable next) {
        if (failure.kind() == Failure.Kind.REFUSED_TRANSFER) {
            refused = true;
            next.run();
        } else {
            reply.failed(failure);
        }
    }

    /**
     * Runs {@code next} once messages from other groups may be appended to the log. Two conditions must hold: all
     * members support the version {@code needed}, and the log records the ID under which this group exchanges messages.
     */
    void beforeMessages(CompatibilityVersion needed, long deadlineNanos, Reply<?> reply, Runnable next) {
        gate.pass(
                needed,
                deadlineNanos,
                reply,
                () -> beforeCommand(needed, deadlineNanos, reply, () -> identity.await(deadlineNanos, reply, next)));
    }

    /** Returns whether all steps to enable the group's effects are done, so that {@link #advance} has no work left. */
    boolean isComplete() {
        boolean begun = effects == null ? !state.origin().hasBegun() || identity.isApplied() : effects.isApplied();
        return begun && (!state.origin().hasBegun() || versions.required().covers(CompatibilityVersion.EFFECTS));
    }

    /**
     * Tries once to perform the next step of enabling the group's effects. Called in the background. In a cluster of
     * hosts, the last step raises the cluster's required version, so that hosts that do not support effects cannot
     * join.
     */
    void advance(Reply<VoidResult> reply) {
        long deadlineNanos = timing.requestDeadlineNanos();
        Runnable done = () -> reply.done(VoidResult.DONE);
        if (state.origin().hasBegun() && !identity.isApplied()) {
            identity.await(deadlineNanos, reply, done);
        } else if (effects == null || effects.isApplied()) {
            gate.pass(CompatibilityVersion.EFFECTS, deadlineNanos, reply, done);
        } else if (versions.lowestApplicationVersion() >= since) {
            effects.await(deadlineNanos, reply, done);
        } else {
            reply.failed(ReplyCallbackFactory.refused("not all members have version " + since));
        }
    }
}
