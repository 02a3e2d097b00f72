package dev.coracle.effects;

import java.util.Optional;

/**
 * A message that was returned to its sender because it was refused or could not be delivered. Its {@link #kind} tells
 * whether the recipient may have applied it.
 */
public final class Returned {
    /** The reason why a message was returned to its sender. */
    public enum Kind {
        /** The recipient refused the message or does not exist. The message was not applied. */
        REFUSED,
        /**
         * The recipient was deleted before it acknowledged the message. The message may have been applied only if an
         * operator has accepted a {@link Gap}, or if the cluster did not require level 11 yet.
         */
        RECIPIENT_DELETED
    }

    private final Kind kind;
    private final String recipient;
    private final String reason;
    private final byte[] command;

    /** Creates a returned message of kind {@link Kind#REFUSED} from a serialized command. */
    public Returned(String recipient, String reason, byte[] command) {
        this(Kind.REFUSED, recipient, reason, command);
    }

    /** Creates a returned message of the given kind from a serialized command. */
    public Returned(Kind kind, String recipient, String reason, byte[] command) {
        this.kind = kind;
        this.recipient = recipient;
        this.reason = reason;
        this.command = command.clone();
    }

    /** Creates a message that the given recipient has refused, for testing {@link ActiveStateMachine#onReturned}. */
    public static <C> Returned of(Recipient<C> recipient, C command, String reason) {
        return new Returned(recipient.name(), reason, recipient.commands().encode(command));
    }

    /** Returns the machine-readable reason why the message was returned. */
    public Kind kind() {
        return kind;
    }

    /** Returns the {@linkplain Recipient#name name} of the group or set of shards to which the message was sent. */
    public String recipient() {
        return recipient;
    }

    /** Returns a human-readable explanation of why the message was returned. */
    public String reason() {
        return reason;
    }

    /**
     * Returns the decoded command of this message, provided that the message was addressed to {@code expected} or one
     * of its shards. Otherwise returns an empty optional.
     */
    public <C> Optional<C> commandFor(Recipient<C> expected) {
        return expected.name().equals(recipient)
                ? Optional.of(expected.commands().decode(command.clone()))
                : Optional.empty();
    }

    @Override
    public String toString() {
        return "a message that \"" + recipient + "\" has refused: " + reason;
    }
}
