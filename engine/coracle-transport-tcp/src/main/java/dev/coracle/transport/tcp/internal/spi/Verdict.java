package dev.coracle.transport.tcp.internal.spi;

import org.jspecify.annotations.Nullable;

/** The result of an admission check: a peer or client is either accepted, or refused with a reason. */
public final class Verdict {
    /** The verdict that accepts the caller. */
    public static final Verdict ACCEPTED = new Verdict(null, "");

    private final @Nullable RefusalCode code;
    private final String text;

    private Verdict(@Nullable RefusalCode code, String text) {
        this.code = code;
        this.text = text;
    }

    /** Returns a verdict that refuses the caller. The message explains the mismatch, and is sent to the caller. */
    public static Verdict refused(RefusalCode code, String text) {
        return new Verdict(code, text);
    }

    /** Returns true if the caller is accepted. */
    public boolean isAccepted() {
        return code == null;
    }

    /**
     * Returns the reason why the caller is refused.
     *
     * @throws IllegalStateException if the caller is accepted
     */
    public RefusalCode code() {
        if (code == null) {
            throw new IllegalStateException("an accepted caller has no refusal code");
        }
        return code;
    }

    /** Returns the message that explains the refusal, or an empty string if the caller is accepted. */
    public String text() {
        return text;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Verdict that && code == that.code && text.equals(that.text);
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }

    @Override
    public String toString() {
        return code == null ? "accepted" : code + ": " + text;
    }
}
