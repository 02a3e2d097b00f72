package dev.coracle.entities.internal.format;

import dev.coracle.effects.Effects;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A message from one entity to another.
 *
 * @param fromShards the sender's set; empty if it is the recipient's, so that a copy under another name refunds within itself
 * @param reason set only if this is a refund
 * @param doublings how often the messages that led to it have doubled their number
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
    /** Leaves room for the names and the reason that its refund adds. */
    public static final int MAX_BYTES = Effects.MAX_MESSAGE_BYTES - 2048;

    public Letter {
        Texts.entityKey(to);
        Texts.entityKey(from);
        Objects.requireNonNull(command, "command");
        Texts.name("fromType", fromType);
        if (!fromShards.isEmpty()) {
            Texts.name("fromShards", fromShards);
        }
    }

    /** The first of a chain. */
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

    /** What goes back to the sender from an entity of a type; empty without a refund. */
    public Optional<Letter> returned(String type, Problem why) {
        return Optional.ofNullable(refund).map(bytes -> new Letter(from, bytes, to, type, "", null, why, doublings));
    }
}
