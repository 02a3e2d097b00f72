package dev.coracle.transport.tcp.internal.wire;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The codes of a {@link CallStatus}. Their ordinals are sent on the wire, and equal the numbers of gRPC's codes. */
public enum StatusCode {
    OK,
    CANCELLED,
    UNKNOWN,
    INVALID_ARGUMENT,
    DEADLINE_EXCEEDED,
    NOT_FOUND,
    ALREADY_EXISTS,
    PERMISSION_DENIED,
    RESOURCE_EXHAUSTED,
    FAILED_PRECONDITION,
    ABORTED,
    OUT_OF_RANGE,
    UNIMPLEMENTED,
    INTERNAL,
    UNAVAILABLE,
    DATA_LOSS,
    UNAUTHENTICATED;

    private static final StatusCode[] BY_NUMBER = values();

    /** Returns the code with the given number, or {@link #UNKNOWN} if there is none. */
    public static StatusCode of(int number) {
        return number >= 0 && number < BY_NUMBER.length ? BY_NUMBER[number] : UNKNOWN;
    }

    public CallStatus withText(@Nullable String text) {
        return new CallStatus(this, Objects.requireNonNullElse(text, ""), null);
    }
}
