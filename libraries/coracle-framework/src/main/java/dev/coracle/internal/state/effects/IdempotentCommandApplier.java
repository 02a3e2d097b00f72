package dev.coracle.internal.state.effects;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.EntryInfo;
import dev.coracle.effects.EffectId;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.state.effects.KeyOutcome.Whole;
import dev.coracle.internal.state.machine.ClientSessionTable;
import dev.coracle.internal.state.machine.EffectStateHandler;
import dev.coracle.node.Failure;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Applies a command at most once per idempotency key, and stores its outcome until the key expires. Used only on the
 * state machine's thread.
 */
final class IdempotentCommandApplier<R extends @Nullable Object> {
    /** The maximum number of expired keys that one keyed command removes, so that no entry takes long to apply. */
    private static final int MAX_REMOVALS = 16;

    private final EffectState state;
    private final MemberLogger log;
    private final Function<R, byte[]> encodeResult;

    IdempotentCommandApplier(EffectState state, Codec<R> results, MemberLogger log) {
        this.log = log;
        this.state = state;
        this.encodeResult = results::encode;
    }

    ClientSessionTable.Outcome apply(
            EntryInfo entry, long term, EffectLogEntry.Keyed keyed, EffectStateHandler.Commands<R> commands) {
        long nowMillis = EffectEntryApplier.millisOf(entry);
        String name = PendingEffect.nameOf(keyed.key());
        long fingerprint = KeyOutcome.fingerprint(keyed.command());
        KeyOutcome known = state.findKey(name, nowMillis);
        if (known != null) {
            return known.repeat(fingerprint);
        }
        if (state.isClosed(nowMillis)) {
            // The group refuses commands because it is about to be deleted. Do not store this refusal under the
            // idempotency key: the deletion may still fail, and a retry of the command must then be able to succeed.
            return new ClientSessionTable.Outcome.Refused(Failure.Kind.REFUSED_CONFIG, EffectState.CLOSED);
        }
        ClientSessionTable.Outcome outcome;
        byte[] payload;
        try {
            R result = commands.apply(entry, keyed.command());
            outcome = new ClientSessionTable.Outcome.Applied(result);
            payload = payloadOf(entry, fingerprint, result);
        } catch (CommandRefusedException e) {
            outcome = new ClientSessionTable.Outcome.Refused(Failure.Kind.COMMAND_REFUSED, e.getMessage());
            payload = Whole.payload(
                    fingerprint,
                    Whole.REFUSED,
                    MessagePayload.shortened(e.getMessage()).getBytes(StandardCharsets.UTF_8));
        }
        KeyMemoryBudget budget = keyed.budget();
        long expiryMillis = budget == null ? keyed.expiryMillis() : nowMillis + ShrinkableKeyTable.LIFETIME_MILLIS;
        keep(new PendingEffect(new EffectId(term, entry.index(), 0), expiryMillis, name, payload), budget, nowMillis);
        return outcome;
    }

    private void keep(PendingEffect key, @Nullable KeyMemoryBudget budget, long nowMillis) {
        synchronized (state) {
            expire(nowMillis, MAX_REMOVALS);
            if (budget == null) {
                state.keys.put(key);
            } else {
                state.shrinkableKeys.whole.put(key);
                state.shrinkableKeys.fit(budget, nowMillis);
            }
            state.used = true;
        }
    }

    /** Removes up to {@code limit} expired keys. The caller must hold the state's lock. */
    void expire(long nowMillis, int limit) {
        int removed = 0;
        while (removed < limit
                && (state.keys.takeDue(nowMillis) != null || state.shrinkableKeys.removeExpired(nowMillis))) {
            removed++;
        }
    }

    private byte[] payloadOf(EntryInfo entry, long fingerprint, R result) {
        if (result == null) {
            return Whole.payload(fingerprint, Whole.NULL_RESULT, new byte[0]);
        }
        try {
            byte[] bytes = ApplicationCodeInvoker.call(encodeResult, result);
            if (bytes.length <= ClientSessionTable.MAX_RESULT_BYTES) {
                return Whole.payload(fingerprint, Whole.RESULT, bytes);
            }
        } catch (ApplicationCodeInvoker.FailedException e) {
            e.log(log.named("the result of entry " + entry.index() + " cannot be encoded; its command is applied"));
        }
        return Whole.payload(fingerprint, Whole.RESULT_GONE, new byte[0]);
    }
}
