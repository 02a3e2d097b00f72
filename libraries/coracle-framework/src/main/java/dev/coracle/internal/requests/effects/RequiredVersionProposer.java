package dev.coracle.internal.requests.effects;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.internal.requests.version.CommandVersionGate;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Copies the cluster's minimum required version into one group's own log. The state machine's {@code apply} method may
 * then depend on that version, because it changes at the same log index on all replicas. This class proposes entries
 * that raise a hosted group's required application version, and the entries that switch the group to
 * levels 10 and 11. Thread-safe, except for {@link #advance}.
 */
public final class RequiredVersionProposer {
    private final EffectState state;
    private final Supplier<CompatibilityVersion> logged;
    private final CommandVersionGate gate;
    private final EffectEntryProposer proposals;
    private final RetryAndDeadlineScheduler timer;
    private final EffectThread worker;
    private final DeferredRequestQueue upToDate;

    /**
     * This host's application version, which is an upper bound for the required version that this class logs. The value
     * is 0 for a standalone member, because its log already records the cluster's required version.
     */
    private final int ownApplication;

    private volatile boolean advancing;
    private volatile boolean leads;

    /**
     * The highest application version that any command so far has needed. The command's sender has already checked that
     * the cluster requires this version. The group can therefore record the requirement in its log, even if this host
     * has not learned of it yet.
     */
    private final AtomicInteger neededApplication = new AtomicInteger();

    public RequiredVersionProposer(
            EffectState state,
            MemberConfiguration<?, ?, ?> settings,
            CommandVersionGate gate,
            EffectEntryProposer proposals,
            RetryAndDeadlineScheduler timer,
            EffectThread worker) {
        this.state = state;
        logged = proposals.logged();
        this.timer = timer;
        this.gate = gate;
        this.proposals = proposals;
        this.worker = worker;
        ownApplication = settings.group.isEmpty() ? 0 : settings.applicationVersion;
        upToDate = new DeferredRequestQueue(
                proposals,
                timer,
                "logged the required version",
                () -> !lacksLevel() && !lacksApplication() && nextSwitch() == null,
                this::logNext);
    }

    private boolean lacksLevel() {
        return !proposals.isAtLevel11() && gate.required().covers(CompatibilityVersion.LEVEL_11);
    }

    public void onLeader(long leader) {
        leads = leader == proposals.node().id();
        switchLevelSoon(0);
    }

    /** Switches the group to the cluster's level if this member leads, so that timers and idle groups follow it too. */
    public void switchLevelSoon(long delayNanos) {
        if (leads && lacksLevel()) {
            timer.schedule(
                    () -> await(
                            proposals.timing().requestDeadlineNanos(),
                            ReplyCallbackFactory.of(
                                    none -> {},
                                    failure ->
                                            switchLevelSoon(proposals.timing().electionNanos())),
                            () -> {}),
                    delayNanos);
        }
    }

    private boolean lacksApplication() {
        int known = logged.get().application();
        return known < ownApplication && known < requiredApplication();
    }

    private int requiredApplication() {
        return Math.max(neededApplication.get(), gate.required().application());
    }

    /**
     * Returns the log entry that switches this group to the data format version that the cluster requires, or null if
     * no switch is needed.
     */
    private @Nullable EffectLogEntry nextSwitch() {
        if (!state.isUsed() || (state.isNormalizing() && logged.get().covers(CompatibilityVersion.LEVEL_10))) {
            return null;
        }
        return new EffectLogEntry.StartLevel10();
    }

    private void logNext(long deadlineNanos, Reply<@Nullable Object> reply) {
        EffectLogEntry entry = nextSwitch();
        if (lacksLevel()) {
            proposals.require(CompatibilityVersion.LEVEL_11, deadlineNanos, reply);
        } else if (entry != null) {
            proposals.propose(entry, deadlineNanos, reply);
        } else {
            proposals.require(
                    logged.get().max(new CompatibilityVersion(0, requiredApplication())), deadlineNanos, reply);
        }
    }

    /**
     * Runs {@code next} once the group's log records the version that the cluster requires. If that fails or times out,
     * fails {@code reply} with an error that tells the caller that its request had no effect.
     */
    void await(long deadlineNanos, Reply<?> reply, Runnable next) {
        upToDate.await(deadlineNanos, reply, next);
    }

    /**
     * Runs {@code next} once the group's log records the version that a command needs. If that fails or times out,
     * fails {@code reply} with an error that tells the caller that its command had no effect.
     */
    void await(CompatibilityVersion needed, long deadlineNanos, Reply<?> reply, Runnable next) {
        int application = Math.min(needed.application(), ownApplication);
        if (application <= logged.get().application()) {
            await(deadlineNanos, reply, next);
            return;
        }
        neededApplication.accumulateAndGet(application, Math::max);
        await(deadlineNanos, reply, () -> {
            if (application <= logged.get().application()) {
                next.run();
            } else {
                // The entry that has just raised the group's required version was proposed before this command arrived,
                // and the command needs a higher version. Fail the command, so that its sender retries.
                reply.failed(ReplyCallbackFactory.failure(
                        Failure.Kind.NO_LEADER, "the leader has not logged the required version yet"));
            }
        });
    }

    /** Returns whether {@link #advance} has work to do. */
    boolean hasWork() {
        return !advancing && state.isUsed() && !upToDate.isDone();
    }

    /**
     * Makes one attempt to record the cluster's required version in the group's log, even if no request needs that
     * version yet. Called on the leader's {@code EffectThread}.
     */
    void advance(Runnable again) {
        if (hasWork()) {
            advancing = true;
            Runnable rest = () -> worker.schedule(
                    () -> {
                        advancing = false;
                        again.run();
                    },
                    proposals.timing().electionNanos());
            await(
                    proposals.timing().requestDeadlineNanos(),
                    ReplyCallbackFactory.of(none -> {}, failure -> rest.run()),
                    rest);
        }
    }
}
