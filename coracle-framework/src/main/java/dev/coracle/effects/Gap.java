package dev.coracle.effects;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Two groups that disagree about the messages between them after a restore or a recovery. Further messages wait. */
public final class Gap {
    private final String sender;
    private final String recipient;
    private final EffectId delivered;
    private final EffectId received;
    private final String text;

    /** Coracle creates these; tests may too. */
    public Gap(String sender, String recipient, EffectId delivered, EffectId received, String text) {
        this.sender = sender;
        this.recipient = recipient;
        this.delivered = delivered;
        this.received = received;
        this.text = text;
    }

    /** The group that sends. */
    public String sender() {
        return sender;
    }

    /** The group that receives, such as {@code accounts/3}. */
    public String recipient() {
        return recipient;
    }

    /** The last message that the sender takes for delivered; {@link EffectId#NONE} if there is none. */
    public EffectId delivered() {
        return delivered;
    }

    /** The last message that the recipient has; {@link EffectId#NONE} if it has none, or is gone. */
    public EffectId received() {
        return received;
    }

    /** What is missing and what to do, for people. */
    public String text() {
        return text;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Gap gap
                && delivered.equals(gap.delivered)
                && received.equals(gap.received)
                && toString().equals(gap.toString());
    }

    @Override
    public int hashCode() {
        return Objects.hash(sender, recipient, delivered, received);
    }

    @Override
    public String toString() {
        return "gap from \"" + sender + "\" to \"" + recipient + "\": " + text;
    }
}
