package dev.coracle.effects;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A disagreement between two groups about which messages have been delivered from one to the other. A gap arises when a
 * restore or recovery has rolled back one of the groups, or when the recipient was deleted while it could not respond.
 * Further messages between the two groups wait until an operator calls {@link EffectsControl#acceptGap}.
 */
public final class Gap {
    private final String sender;
    private final String recipient;
    private final EffectId delivered;
    private final EffectId received;
    private final String text;

    /** Creates a description of a gap. Applications need this constructor only in tests. */
    public Gap(String sender, String recipient, EffectId delivered, EffectId received, String text) {
        this.sender = sender;
        this.recipient = recipient;
        this.delivered = delivered;
        this.received = received;
        this.text = text;
    }

    /** Returns the name of the sending group. */
    public String sender() {
        return sender;
    }

    /** Returns the name of the receiving group, such as {@code accounts/3}. */
    public String recipient() {
        return recipient;
    }

    /**
     * Returns the ID of the last message that the sender considers delivered, or {@link EffectId#NONE} if there is
     * none.
     */
    public EffectId delivered() {
        return delivered;
    }

    /**
     * Returns the ID of the last message that the recipient has received, or {@link EffectId#NONE} if it has received
     * none or no longer exists.
     */
    public EffectId received() {
        return received;
    }

    /** Returns a human-readable description of which messages are missing, and of how to resume delivery. */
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
