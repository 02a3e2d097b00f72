package dev.coracle.internal.effects.state;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.EntryInfo;
import dev.coracle.effects.EffectId;
import dev.coracle.internal.application.ApplicationCodeInvoker;
import dev.coracle.internal.base.MemberLogger;
import dev.coracle.internal.bytes.Checksums;
import dev.coracle.internal.state.ClientSessionTable;
import dev.coracle.internal.state.EffectStateHandler;
import dev.coracle.node.Failure;
import dev.coracle.node.text.Phrase;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Applies a command at most once per idempotency key, and stores its outcome until the key expires. Used only on the
 * state machine's thread.
 */
final class IdempotentCommandApplier<R extends @Nullable Object> {
    /** The maximum number of expired keys that one keyed command removes, so that no entry takes long to apply. */
    private static final int MAX_REMOVALS = 16;

    // The codes for a command's outcome. The value stored for an idempotency key consists of the command's checksum and
    // length, an outcome code, and the result or the reason for the refusal.
    private static final byte RESULT = 0;
    private static final byte NULL_RESULT = 1;
    private static final byte REFUSED = 2;
    private static final byte RESULT_GONE = 3;
    private static final int HEAD_BYTES = Long.BYTES + 1;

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
        long fingerprint = fingerprint(keyed.command());
        PendingEffect known = state.keys.get(name);
        if (known != null && known.timeMillis() > nowMillis) {
            return repeat(known, fingerprint);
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
            payload = payload(
                    fingerprint,
                    REFUSED,
                    MessagePayload.shortened(e.getMessage()).getBytes(StandardCharsets.UTF_8));
        }
        keep(new PendingEffect(new EffectId(term, entry.index(), 0), keyed.expiryMillis(), name, payload), nowMillis);
        return outcome;
    }

    private void keep(PendingEffect key, long nowMillis) {
        synchronized (state) {
            expire(nowMillis, MAX_REMOVALS);
            state.keys.put(key);
            state.used = true;
        }
    }

    /** Removes up to {@code limit} expired keys. The caller must hold the state's lock. */
    void expire(long nowMillis, int limit) {
        int removed = 0;
        while (removed < limit && state.keys.takeDue(nowMillis) != null) {
            removed++;
        }
    }

    private byte[] payloadOf(EntryInfo entry, long fingerprint, R result) {
        if (result == null) {
            return payload(fingerprint, NULL_RESULT, new byte[0]);
        }
        try {
            byte[] bytes = ApplicationCodeInvoker.call(encodeResult, result);
            if (bytes.length <= ClientSessionTable.MAX_RESULT_BYTES) {
                return payload(fingerprint, RESULT, bytes);
            }
        } catch (ApplicationCodeInvoker.FailedException e) {
            e.log(log.named("the result of entry " + entry.index() + " cannot be encoded; its command is applied"));
        }
        return payload(fingerprint, RESULT_GONE, new byte[0]);
    }

    private static byte[] payload(long fingerprint, byte kind, byte[] rest) {
        return ByteBuffer.allocate(HEAD_BYTES + rest.length)
                .putLong(fingerprint)
                .put(kind)
                .put(rest)
                .array();
    }

    private static ClientSessionTable.Outcome repeat(PendingEffect key, long fingerprint) {
        byte[] payload = key.payload();
        long index = key.id().index();
        if (ByteBuffer.wrap(payload).getLong() != fingerprint) {
            return new ClientSessionTable.Outcome.Refused(
                    Failure.Kind.REFUSED_CONFIG,
                    Phrase.REUSED_KEY.words() + ", at entry " + index + "; give each command a key of its own");
        }
        byte[] rest = Arrays.copyOfRange(payload, HEAD_BYTES, payload.length);
        return switch (payload[Long.BYTES]) {
            case RESULT -> new ClientSessionTable.Outcome.Cached(rest);
            case NULL_RESULT -> new ClientSessionTable.Outcome.Applied(null);
            case REFUSED ->
                new ClientSessionTable.Outcome.Refused(
                        Failure.Kind.COMMAND_REFUSED, new String(rest, StandardCharsets.UTF_8));
            default ->
                new ClientSessionTable.Outcome.Refused(
                        Failure.Kind.RESULT_GONE,
                        "the command was applied, once, at " + index
                                + "; its result could not be encoded, or has more than the "
                                + ClientSessionTable.MAX_RESULT_BYTES
                                + " bytes that are kept");
        };
    }

    private static long fingerprint(byte[] command) {
        return (long) Checksums.of(command) << Integer.SIZE | command.length;
    }
}
