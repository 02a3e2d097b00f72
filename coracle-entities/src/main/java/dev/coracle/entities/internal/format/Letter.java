package dev.coracle.entities.internal.format;

import dev.coracle.effects.Effects;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A message from one entity to another. Its optional {@code refund} is a compensating command, which is sent back to
 * the sender if the message is refused.
 *
 * @param fromShards the name of the sender's shard set. It is empty if the recipient is in the same set, so that a copy
 *     restored under another name sends refunds to itself.
 * @param reason why the original message was refused, if this message is a refund; otherwise null
 * @param doublings how many times the number of messages has doubled along the chain of messages that caused this one;
 *     used to limit fan-out
 */
public record Letter(
        String to,
        byte[] command,
        String from,
        String fromType,
        String fromShards,
        byte @Nullable [] refund,
        @Nullable Problem reason,
        int doublings)
        implements Input {
    /** The maximum encoded size. It leaves room for the names and the reason that a refund adds. */
    public static final int MAX_BYTES = Effects.MAX_MESSAGE_BYTES - 2048;

    public Letter {
        EntityStringValidator.entityKey(to);
        EntityStringValidator.entityKey(from);
        Objects.requireNonNull(command, "command");
        EntityStringValidator.name("fromType", fromType);
        if (!fromShards.isEmpty()) {
            EntityStringValidator.name("fromShards", fromShards);
        }
    }

    /** Creates a message that starts a new chain of messages. */
    public Letter(
            String to,
            byte[] command,
            String from,
            String fromType,
            String fromShards,
            byte @Nullable [] refund,
            @Nullable Problem reason) {
        this(to, command, from, fromType, fromShards, refund, reason, 0);
    }

    public Letter withDoublings(int count) {
        return new Letter(to, command, from, fromType, fromShards, refund, reason, count);
    }

    /**
     * Returns the refund that a refusing entity of the given type sends back, or empty if this message has no
     * compensating command.
     */
    public Optional<Letter> returned(String type, Problem why) {
        return Optional.ofNullable(refund).map(bytes -> new Letter(from, bytes, to, type, "", null, why, doublings));
    }
}
