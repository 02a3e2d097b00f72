package dev.coracle.effects;

import java.util.Optional;

/** A message that has come back to its sender. Its {@link #kind} tells whether the recipient may have applied it. */
public final class Returned {
    /** Why a message has come back. */
    public enum Kind {
        /** The recipient has refused it, or does not exist. It was not applied. */
        REFUSED,
        /** The recipient was deleted before it confirmed the message, and may have applied it. */
        RECIPIENT_DELETED
    }

    private final Kind kind;
    private final String recipient;
    private final String reason;
    private final byte[] command;

    /** Creates one from an encoded command. */
    public Returned(String recipient, String reason, byte[] command) {
        this(Kind.REFUSED, recipient, reason, command);
    }

    /** The same for any kind. */
    public Returned(Kind kind, String recipient, String reason, byte[] command) {
        this.kind = kind;
        this.recipient = recipient;
        this.reason = reason;
        this.command = command.clone();
    }

    /** Creates one for a test. */
    public static <C> Returned of(Recipient<C> recipient, C command, String reason) {
        return new Returned(recipient.name(), reason, recipient.commands().encode(command));
    }

    /** Why it has come back, for programs. */
    public Kind kind() {
        return kind;
    }

    /** The {@linkplain Recipient#name name} of the group or of the set of shards. */
    public String recipient() {
        return recipient;
    }

    /** Why the command was refused, for people. */
    public String reason() {
        return reason;
    }

    /** The command, if it was sent to this recipient or to one of its shards. */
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
