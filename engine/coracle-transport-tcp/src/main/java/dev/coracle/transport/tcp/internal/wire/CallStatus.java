package dev.coracle.transport.tcp.internal.wire;

import org.jspecify.annotations.Nullable;

/**
 * The outcome of a request or of a stream.
 *
 * @param text the reason for a failure, or an empty string
 * @param cause the local exception that caused the failure, which is not transmitted
 */
public record CallStatus(
        StatusCode code, String text, @Nullable Throwable cause) {
    public static final CallStatus OK = StatusCode.OK.withText("");

    public boolean isOk() {
        return code == StatusCode.OK;
    }
}
