package dev.coracle.internal.effects.leader;

import dev.coracle.Heap;
import dev.coracle.Usage;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.internal.settings.Settings;
import dev.coracle.node.transport.ByteBudget;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The heap that a group's backlog, timers and keys may each take. The leader enforces it before the log, and the {@link Pacer}
 * bounds what is in flight. Thread-safe.
 */
public final class Limits implements AutoCloseable {
    /** What each part may always take on a host. It also spares small groups the lock of the host's budget. */
    private static final long GUARANTEED_BYTES = 64 << 10;

    private static final long UNKNOWN_HEAP_BYTES = 512 << 20;

    /** One of the three. */
    final class Part {
        private final String name;
        private final ToLongFunction<EffectState.Sizes> size;
        private final ByteBudget.Share share;

        /** What the share holds. Applier thread only. */
        private long heldBytes;

        private Part(String name, ToLongFunction<EffectState.Sizes> size, ByteBudget.Share share) {
            this.name = name;
            this.size = size;
            this.share = share;
        }

        private long usedBytes() {
            return size.applyAsLong(state.sizes());
        }

        long limitBytes() {
            if (givenBytes > 0) {
                return givenBytes;
            }
            return share.isLimited() ? Math.max(GUARANTEED_BYTES, share.limit()) : heapBytes / 8;
        }

        boolean isFull() {
            long used = usedBytes();
            return (givenBytes > 0 || used >= GUARANTEED_BYTES) && used >= limitBytes();
        }

        /** 1 at the limit. */
        double fill() {
            return (double) usedBytes() / limitBytes();
        }

        Usage usage() {
            return new Usage(name, usedBytes(), limitBytes());
        }

        String describe() {
            String limit = givenBytes == 0 && share.isLimited()
                    ? "its share of the host's memory for effects, which shrinks as other groups use theirs and which "
                            + setting + " replaces,"
                    : setting;
            return "its " + name + " take " + usedBytes() + " bytes, and " + limit + " is " + limitBytes();
        }

        private void account() {
            long change = usedBytes() - heldBytes;
            if (Math.abs(change) >= GUARANTEED_BYTES / 8) {
                share.take(Math.max(0, change));
                share.release(Math.max(0, -change));
                heldBytes += change;
            }
        }
    }

    final Part backlog;
    final Part timers;
    final Part keys;
    private final EffectState state;
    private final long givenBytes;
    private final long heapBytes;
    private final String setting;

    public Limits(EffectState state, Settings<?, ?, ?> settings, Heap heap) {
        this.state = state;
        givenBytes = settings.maxEffectBytes;
        heapBytes = heap.maxBytes() > 0 ? heap.maxBytes() : UNKNOWN_HEAP_BYTES;
        setting = settings.name("maxEffectBytes");
        backlog = new Part("pending events and messages", EffectState.Sizes::backlog, settings.budgets.openEffects());
        timers = new Part("timers", EffectState.Sizes::timers, settings.budgets.openEffects());
        keys = new Part("keys", EffectState.Sizes::keys, settings.budgets.openEffects());
    }

    /** Charges the host's budget. Called on the applier thread after each change. */
    public void account() {
        backlog.account();
        timers.account();
        keys.account();
    }

    /** The part that keeps further commands out; null if there is room. */
    @Nullable
    Part full() {
        return backlog.isFull() ? backlog : timers.isFull() ? timers : null;
    }

    /** How full the group is for further commands: 1 at a limit. */
    double fill() {
        return Math.max(backlog.fill(), timers.fill());
    }

    public List<Usage> usage() {
        return state.isUsed() ? List.of(backlog.usage(), timers.usage(), keys.usage()) : List.of();
    }

    @Override
    public void close() {
        Stream.of(backlog, timers, keys).forEach(part -> part.share.close());
    }
}
