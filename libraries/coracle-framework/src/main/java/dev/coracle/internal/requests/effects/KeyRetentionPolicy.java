package dev.coracle.internal.requests.effects;

import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.internal.state.effects.ShrinkableKeyTable;
import java.time.Duration;

/**
 * Decides and reports how long a group remembers idempotency keys. An explicit {@code keepKeys} gives each key a fixed
 * lifetime. By default, keys go into the {@link ShrinkableKeyTable}. Below level 11 they cannot shrink, so they get a
 * day only while they take little memory. Thread-safe.
 */
public final class KeyRetentionPolicy {
    /** The fraction of their memory that keys may fill below level 11 before new ones get the short lifetime. */
    private static final double LONG_KEYS_FILL = 0.25;

    private final EffectState state;
    private final EffectMemoryLimits limits;
    private final EffectEntryProposer proposals;
    private final long keepKeysMillis;
    private final boolean isKeepKeysGiven;
    private final String limitSetting;

    public KeyRetentionPolicy(
            EffectState state,
            EffectMemoryLimits limits,
            EffectEntryProposer proposals,
            MemberConfiguration<?, ?, ?> settings) {
        this.state = state;
        this.limits = limits;
        this.proposals = proposals;
        keepKeysMillis = settings.keepKeys.toMillis();
        isKeepKeysGiven = settings.keepKeysGiven;
        limitSetting = settings.name("maxEffectBytes");
    }

    /** Returns the log entry for a request with an idempotency key. */
    byte[] entryOf(byte[] request, long nowMillis) {
        return shrinksKeys()
                ? EffectLogEntry.Keyed.withBudget(request, limits.shrinkableKeyBudget())
                : EffectLogEntry.Keyed.withExpiry(request, nowMillis + fixedLifetimeMillis());
    }

    private boolean shrinksKeys() {
        return !isKeepKeysGiven && proposals.isAtLevel11();
    }

    private long fixedLifetimeMillis() {
        return !isKeepKeysGiven && limits.keysFillLessThan(LONG_KEYS_FILL)
                ? ShrinkableKeyTable.LIFETIME_MILLIS
                : keepKeysMillis;
    }

    /** Returns how long keys are remembered at present. */
    Duration retention() {
        return Duration.ofMillis(
                shrinksKeys() ? state.keyRetentionMillis(proposals.clock().estimateMillis()) : fixedLifetimeMillis());
    }

    /** Returns whether a retention is shorter than the default because memory is short. */
    boolean isShortened(Duration retention) {
        return !isKeepKeysGiven && retention.toMillis() < ShrinkableKeyTable.LIFETIME_MILLIS;
    }

    String describeShortened(Duration retention) {
        return "it remembers idempotency keys for only " + (retention.toHours() > 0 ? retention.toHours() + " h " : "")
                + retention.toMinutesPart()
                + " min instead of a day, so a later retry is applied again; raise the heap or " + limitSetting
                + (shrinksKeys() ? "" : ", or run `cluster require --level 11`, which lets old keys shrink");
    }
}
