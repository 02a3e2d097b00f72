package dev.coracle.internal.requests.effects;

import dev.coracle.Heap;
import dev.coracle.Usage;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.internal.foundation.settings.GroupResourceBudgets.EffectBudget;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.internal.state.effects.KeyMemoryBudget;
import dev.coracle.node.transport.ByteBudget;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The heap limits of a group's undelivered events and messages, its timers and its idempotency keys. The leader checks
 * the limits before it logs a command. Commands that are still in flight are limited separately, by the
 * {@link ProposalThrottle}. Thread-safe.
 */
public final class EffectMemoryLimits implements AutoCloseable {
    /**
     * The name of the {@link Usage} that reports the memory of received but unprocessed messages. Only a
     * {@code DecidingStateMachine} stores such messages.
     */
    public static final String RECEIVED = "received messages";

    /**
     * The number of bytes that a group may always use in each category of memory, such as timers. This applies even if
     * the memory budget that the host's groups share is exhausted. Usage below this amount does not require locking
     * that budget.
     */
    private static final long GUARANTEED_BYTES = 64 << 10;

    private static final long STEP_BYTES = GUARANTEED_BYTES / 8;
    private static final long UNKNOWN_HEAP_BYTES = 512 << 20;

    /**
     * The fraction of their memory above which old idempotency keys shrink. The rest is a margin, so that one group of a
     * host does not drop keys while others still have keys to shrink.
     */
    private static final double SHRINK_FILL = 0.75;

    /**
     * The share of the host's memory budget that a group has taken for one purpose, such as its timers. The amount is
     * updated only when the usage has changed by at least {@code STEP_BYTES}.
     */
    private static final class Charge {
        final ByteBudget.Share share;
        private long heldBytes;

        Charge(MemberConfiguration<?, ?, ?> settings, EffectBudget budget) {
            share = settings.budgets.openEffects(budget);
        }

        void set(long bytes) {
            long change = bytes - heldBytes;
            if (Math.abs(change) >= STEP_BYTES) {
                share.take(Math.max(0, change));
                share.release(Math.max(0, -change));
                heldBytes = bytes;
            }
        }
    }

    /**
     * One category of memory usage that has its own limit, such as the undelivered events and messages, or the timers.
     */
    final class Part {
        private final String name;
        private final ToLongFunction<EffectState.Sizes> size;
        private final Charge charge;
        private volatile boolean wasUsed;

        /**
         * The hard limit on the memory usage. Commands that claim to need no additional memory may exceed the normal
         * limit, but not this one. The value is 0 (unset) until such a command is first admitted beyond the normal
         * limit.
         */
        private volatile long ceilingBytes;

        private Part(String name, ToLongFunction<EffectState.Sizes> size, Charge charge) {
            this.name = name;
            this.size = size;
            this.charge = charge;
        }

        private long usedBytes() {
            return size.applyAsLong(state.sizes());
        }

        long limitBytes() {
            if (givenBytes > 0) {
                return givenBytes;
            }
            return charge.share.isLimited()
                    ? Math.max(GUARANTEED_BYTES, Math.min(charge.share.limit(), capBytes()))
                    : heapBytes / 8;
        }

        private long capBytes() {
            return equals(keys) ? allKeys.share.leftByOthers() : Long.MAX_VALUE;
        }

        boolean isFull() {
            long used = usedBytes();
            return (givenBytes > 0 || used >= GUARANTEED_BYTES) && used >= limitBytes();
        }

        /**
         * Returns whether a command must be refused because of this memory limit.
         *
         * <p>A command that is declared to need no additional memory ({@code needsRoom} is false) is admitted even
         * beyond the limit. The declaration may be wrong, so a hard limit still applies. The hard limit is set when the
         * first such command is admitted, to the current usage plus half the normal limit. It is based on the current
         * usage because that can be far above the normal limit after the limit has been lowered.
         */
        private boolean keepsOut(boolean needsRoom) {
            if (!isFull()) {
                return false;
            }
            if (!needsRoom && ceilingBytes == 0) {
                ceilingBytes = usedBytes() + limitBytes() / 2 + 1;
            }
            return needsRoom || isAtCeiling();
        }

        private boolean isAtCeiling() {
            long ceiling = ceilingBytes;
            return ceiling > 0 && usedBytes() >= ceiling;
        }

        long roomBytes() {
            return isFull() ? 0 : Math.max(1, limitBytes() - usedBytes());
        }

        /** Returns the ratio of the used bytes to the limit. */
        double fill() {
            return (double) usedBytes() / limitBytes();
        }

        Usage usage() {
            return new Usage(name, usedBytes(), limitBytes());
        }

        String describe() {
            return "its " + name + " take " + usedBytes() + " bytes, and " + describeLimit() + " is " + limitBytes()
                    + (isAtCeiling()
                            ? "; they have kept growing, so addsNoEffects is ignored: check that it is true only of commands that never emit, send or schedule"
                            : "");
        }

        private String describeLimit() {
            if (givenBytes > 0 || !charge.share.isLimited()) {
                return setting;
            }
            return "its share of the host's memory for " + name + ", which "
                    + (capBytes() < charge.share.limit()
                            ? "the old keys of other groups reduce until they are removed"
                            : "shrinks as other groups use theirs")
                    + " and which " + setting + " replaces,";
        }

        private void account(long exemptBytes) {
            long used = usedBytes();
            charge.set(Math.max(0, used - exemptBytes));
            if (!wasUsed && used > 0) {
                wasUsed = true;
            }
            if (ceilingBytes > 0 && !isFull()) {
                ceilingBytes = 0;
            }
        }
    }

    final Part backlog;
    final Part timers;
    final Part keys;

    /**
     * The memory limit for messages that a {@code DecidingStateMachine} has received but not yet processed. It has the
     * same value as the limit for undelivered events and messages, but the two usages are counted separately.
     */
    final Part received;

    private final boolean decides;
    private final EffectState state;
    private final long givenBytes;
    private final long heapBytes;
    private final String setting;
    private final Charge allKeys;
    private final Charge shrinkableKeys;
    private final LongSupplier clockMillis;

    /** The size of the idempotency keys that have expired but are not removed yet. Guarded by this. */
    private long expiredKeyBytes;

    public EffectMemoryLimits(
            EffectState state, MemberConfiguration<?, ?, ?> settings, Heap heap, LongSupplier clockMillis) {
        this.clockMillis = clockMillis;
        this.state = state;
        givenBytes = settings.maxEffectBytes;
        heapBytes = heap.maxBytes() > 0 ? heap.maxBytes() : UNKNOWN_HEAP_BYTES;
        setting = settings.name("maxEffectBytes");
        backlog = new Part(
                "pending events and messages", EffectState.Sizes::backlog, new Charge(settings, EffectBudget.BACKLOG));
        timers = new Part("timers", EffectState.Sizes::timers, new Charge(settings, EffectBudget.TIMERS));
        keys = new Part("keys", EffectState.Sizes::keys, new Charge(settings, EffectBudget.UNEXPIRED_KEYS));
        allKeys = new Charge(settings, EffectBudget.ALL_KEYS);
        shrinkableKeys = new Charge(settings, EffectBudget.SHRINKABLE_KEYS);
        DecidingStateMachine<?, ?> deciding = settings.deciding();
        decides = deciding != null;
        received = new Part(RECEIVED, sizes -> deciding == null ? 0 : deciding.receivedBytes(), backlog.charge);
    }

    /**
     * Charges this group's current memory usage to the budget that all groups on the host share. Called on the state
     * machine's thread whenever the group's events, messages, timers or idempotency keys have changed.
     */
    public synchronized void account() {
        backlog.account(0);
        timers.account(0);
        keys.account(expiredKeyBytes);
        allKeys.set(state.sizes().allKeys());
        shrinkableKeys.set(givenBytes > 0 ? 0 : state.sizes().shrinkableKeys());
    }

    /**
     * Returns the memory that keys with the default retention may take. Old keys count against this budget, but not
     * against the limit {@link #keys}, because they make room for new ones.
     */
    KeyMemoryBudget shrinkableKeyBudget() {
        ByteBudget.Share share = shrinkableKeys.share;
        if (givenBytes > 0 || !share.isLimited()) {
            long bytes = keys.limitBytes() - state.sizes().fixedKeys();
            return new KeyMemoryBudget((long) (bytes * SHRINK_FILL), bytes);
        }
        // All groups shrink keys when the host's memory is short, but only those with more than an equal part drop any.
        return new KeyMemoryBudget(
                Math.max(2 * STEP_BYTES, share.proportionalLimit(SHRINK_FILL)),
                Math.max(GUARANTEED_BYTES, Math.max(share.equalPart(), share.proportionalLimit(1))));
    }

    /** Stops counting the idempotency keys that have become old against the limit {@link #keys}. */
    void ageKeys() {
        state.ageKeys(clockMillis.getAsLong());
    }

    /**
     * Returns whether this group's idempotency keys use enough memory to be charged to the budget that all groups on
     * the host share.
     */
    boolean chargesKeys() {
        return allKeys.share.isLimited() && keys.usedBytes() >= STEP_BYTES;
    }

    /**
     * Returns whether idempotency keys fill less than the given fraction of the group's limit, and of the budget that
     * the host's groups share. The group's limit alone is not enough, because the limits of many groups add up to
     * almost the whole budget. The shared budget is ignored while the group has too few keys to be charged to it.
     */
    boolean keysFillLessThan(double fraction) {
        return keys.fill() < fraction
                && (givenBytes > 0 || !chargesKeys() || keys.charge.share.budgetFill() < fraction);
    }

    /**
     * Stops charging the memory of old and expired idempotency keys to the host's shared budget, so that other groups can use
     * that part of the budget.
     */
    void discountExpiredKeys(long nowMillis) {
        ageKeys();
        long bytes = state.expiredKeyBytes(nowMillis);
        synchronized (this) {
            expiredKeyBytes = bytes;
            account();
        }
    }

    /**
     * Returns the category of memory usage, such as timers, that is too full to admit a command, or null if the command
     * can be admitted. {@code needsRoom} is false if the command is declared to need no additional memory.
     */
    @Nullable
    Part full(boolean needsRoom) {
        if (received.isFull()) {
            return received;
        }
        return backlog.keepsOut(needsRoom) ? backlog : timers.keepsOut(needsRoom) ? timers : null;
    }

    /**
     * Returns the lowest of this group's memory limits. Only the limits of categories that the group has ever used,
     * such as timers or idempotency keys, are considered.
     */
    long lowestLimitBytes() {
        long lowest = Math.min(
                timers.wasUsed ? timers.limitBytes() : Long.MAX_VALUE,
                keys.wasUsed ? keys.limitBytes() : Long.MAX_VALUE);
        return backlog.wasUsed || lowest == Long.MAX_VALUE ? Math.min(lowest, backlog.limitBytes()) : lowest;
    }

    /**
     * Returns how close the group is to a memory limit, as the highest ratio of usage to limit. Three categories are
     * considered: undelivered events and messages, timers, and received messages. Idempotency keys are not, because
     * reaching their limit blocks only commands that have a new key.
     */
    double fill() {
        return Math.max(Math.max(backlog.fill(), timers.fill()), received.fill());
    }

    public List<Usage> usage() {
        if (decides) {
            return List.of(backlog.usage(), received.usage());
        }
        ageKeys();
        return state.isUsed() ? List.of(backlog.usage(), timers.usage(), keys.usage()) : List.of();
    }

    @Override
    public void close() {
        Stream.of(backlog.charge, timers.charge, keys.charge, allKeys, shrinkableKeys)
                .forEach(charge -> charge.share.close());
    }
}
