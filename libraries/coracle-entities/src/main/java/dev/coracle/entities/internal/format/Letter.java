package dev.coracle.entities.internal.format;

import dev.coracle.effects.Effects;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A message from one entity to another. If the recipient refuses the message, its optional compensating command
 * ({@code refund}) is sent back to the sender in a second message.
 *
 * @param fromShards the name of the sender's shard set, or empty if the recipient is in the same set. Omitting the name
 *     lets a compensating command reach the sender even after the set was restored under another name.
 * @param reason why the original message was refused, if this message carries a compensating command back; otherwise
 *     null
 * @param doublings how many times the number of messages has doubled along the chain of messages that caused this one;
 *     used to limit fan-out
 * @param cause the stored {@link WorkCause}, or null if the message was sent below level 11
 */
public record Letter(
        String to,
        byte[] command,
        String from,
        String fromType,
        String fromShards,
        byte @Nullable [] refund,
        @Nullable RequestFailureReason reason,
        int doublings,
        byte @Nullable [] cause)
        implements ShardRequest {
    /**
     * The maximum encoded size of a message between entities. It is below the general limit for messages, because a
     * refused message is sent back with extra names and the reason for the refusal. An import applies this limit to
     * compensating commands.
     */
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

    /** Creates a message without doublings and without a cause. */
    public Letter(
            String to,
            byte[] command,
            String from,
            String fromType,
            String fromShards,
            byte @Nullable [] refund,
            @Nullable RequestFailureReason reason) {
        this(to, command, from, fromType, fromShards, refund, reason, 0, null);
    }

    /** Returns the commands that belong to the recipient's type, which may include the compensating command. */
    public List<byte[]> commandsOf(String recipientType) {
        return refund != null && fromType.equals(recipientType) ? List.of(command, refund) : List.of(command);
    }

    public Letter withDoublings(int count) {
        return new Letter(to, command, from, fromType, fromShards, refund, reason, count, cause);
    }

    /**
     * Returns the bytes that the cause adds to a new message, which count toward no limit. They include its size, and
     * one byte for each empty component before it.
     */
    public int causeBytes() {
        return cause == null ? 0 : cause.length + (refund == null ? 4 : 3);
    }

    public Letter withCause(byte[] stored) {
        return new Letter(to, command, from, fromType, fromShards, refund, reason, doublings, stored);
    }

    /**
     * Returns the message that carries this message's compensating command back to the sender, or empty if there is no
     * such command. {@code type} is the type of the entity that refused this message.
     */
    public Optional<Letter> returned(String type, RequestFailureReason why) {
        return Optional.ofNullable(refund)
                .map(bytes -> new Letter(from, bytes, to, type, "", null, why, doublings, cause));
    }
}
