package dev.coracle.internal.effects.leader;

import dev.coracle.Heap;
import dev.coracle.Usage;
import dev.coracle.effects.DecidingStateMachine;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.internal.settings.GroupBudgets.EffectBudget;
import dev.coracle.internal.settings.MemberConfiguration;
import dev.coracle.node.transport.ByteBudget;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The heap limits of a group's backlog, timers and idempotency keys. The leader enforces them before it logs a command,
 * and the {@link ProposalThrottle} bounds the commands in flight. Thread-safe.
 */
public final class EffectMemoryLimits implements AutoCloseable {
    /** The name of the {@link Usage} of a deciding machine's stored messages. */
    public static final String RECEIVED = "received messages";

    /**
     * The bytes that each part may always use on a host. Below this size, a group also avoids the lock of the host's
     * budget.
     */
    private static final long GUARANTEED_BYTES = 64 << 10;

    private static final long STEP_BYTES = GUARANTEED_BYTES / 8;
    private static final long UNKNOWN_HEAP_BYTES = 512 << 20;

    /** A share of a host's memory budget, which is adjusted in steps as a part grows or shrinks. */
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

    /** One limited part of the effects, such as the backlog or the timers. */
    final class Part {
        private final String name;
        private final ToLongFunction<EffectState.Sizes> size;
        private final Charge charge;
        private volatile boolean wasUsed;

        /**
         * The size at which this part refuses even commands that claim to need no capacity; 0 unless the part is full
         * and has admitted such a command.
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
         * Returns whether this part refuses a command. A command that claims to need no capacity is admitted to a full
         * part until the part has grown by half its limit, so a false claim cannot fill the heap. The growth is
         * measured from the first such command, because the part may be far above a limit that was lowered.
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
                            ? "the expired keys of other groups reduce until the cluster is switched to level 8"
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
     * The messages that a {@code DecidingStateMachine} has stored. They have the same limit as the backlog, but do not
     * count against its budget.
     */
    final Part received;

    private final boolean decides;
    private final EffectState state;
    private final long givenBytes;
    private final long heapBytes;
    private final String setting;
    private final Charge allKeys;

    /** The size of the idempotency keys that have expired but are not removed yet. Guarded by this. */
    private long expiredKeyBytes;

    public EffectMemoryLimits(EffectState state, MemberConfiguration<?, ?, ?> settings, Heap heap) {
        this.state = state;
        givenBytes = settings.maxEffectBytes;
        heapBytes = heap.maxBytes() > 0 ? heap.maxBytes() : UNKNOWN_HEAP_BYTES;
        setting = settings.name("maxEffectBytes");
        backlog = new Part(
                "pending events and messages", EffectState.Sizes::backlog, new Charge(settings, EffectBudget.BACKLOG));
        timers = new Part("timers", EffectState.Sizes::timers, new Charge(settings, EffectBudget.TIMERS));
        keys = new Part("keys", EffectState.Sizes::keys, new Charge(settings, EffectBudget.UNEXPIRED_KEYS));
        allKeys = new Charge(settings, EffectBudget.ALL_KEYS);
        DecidingStateMachine<?, ?> deciding = settings.deciding();
        decides = deciding != null;
        received = new Part(RECEIVED, sizes -> deciding == null ? 0 : deciding.receivedBytes(), backlog.charge);
    }

    /** Updates this group's share of the host's memory budget. Called on the applier thread after each change. */
    public synchronized void account() {
        backlog.account(0);
        timers.account(0);
        keys.account(expiredKeyBytes);
        allKeys.set(keys.usedBytes());
    }

    /** Returns whether the idempotency keys are large enough to count against a host's budget. */
    boolean chargesKeys() {
        return allKeys.share.isLimited() && keys.usedBytes() >= STEP_BYTES;
    }

    /** Releases the budget of expired idempotency keys, so that other groups can use it. */
    void discountExpiredKeys(long nowMillis) {
        long bytes = state.expiredKeyBytes(nowMillis);
        synchronized (this) {
            expiredKeyBytes = bytes;
            account();
        }
    }

    /** Returns the part whose limit refuses a command, or null if the command may be logged. */
    @Nullable
    Part full(boolean needsRoom) {
        if (received.isFull()) {
            return received;
        }
        return backlog.keepsOut(needsRoom) ? backlog : timers.keepsOut(needsRoom) ? timers : null;
    }

    /** Returns the lowest limit among the parts that the group has used. */
    long lowestLimitBytes() {
        long lowest = Math.min(
                timers.wasUsed ? timers.limitBytes() : Long.MAX_VALUE,
                keys.wasUsed ? keys.limitBytes() : Long.MAX_VALUE);
        return backlog.wasUsed || lowest == Long.MAX_VALUE ? Math.min(lowest, backlog.limitBytes()) : lowest;
    }

    /** Returns the highest ratio of usage to limit among the parts that can refuse any command. */
    double fill() {
        return Math.max(Math.max(backlog.fill(), timers.fill()), received.fill());
    }

    public List<Usage> usage() {
        if (decides) {
            return List.of(backlog.usage(), received.usage());
        }
        return state.isUsed() ? List.of(backlog.usage(), timers.usage(), keys.usage()) : List.of();
    }

    @Override
    public void close() {
        Stream.of(backlog.charge, timers.charge, keys.charge, allKeys).forEach(charge -> charge.share.close());
    }
}
