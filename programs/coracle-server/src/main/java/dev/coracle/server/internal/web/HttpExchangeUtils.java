package dev.coracle.server.internal.web;

import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HttpResponseException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** Helpers for parsing request paths and writing responses. */
public final class HttpExchangeUtils {
    private HttpExchangeUtils() {}

    /**
     * Registers the handler for both GET and HEAD requests to the path, so that both methods return the same status.
     */
    public static void answerReads(RoutesConfig routes, String path, Handler handler) {
        routes.get(path, handler);
        routes.head(path, handler);
    }

    /** Responds with plain text. */
    public static void plain(Context context, String text) {
        // Keep browsers from interpreting a stored value as anything but text.
        context.header("X-Content-Type-Options", "nosniff")
                .contentType("text/plain; charset=utf-8")
                .result(text);
    }

    /** Responds with JSON. */
    public static void json(Context context, String json) {
        context.contentType("application/json").result(json);
    }

    /** Parses a path segment as an unsigned 64-bit integer. */
    public static long u64(String field, Context context, int segment) {
        return u64(field, segment(field, context, segment));
    }

    /** Parses an unsigned 64-bit integer, or refuses the request with status 400. */
    public static long u64(String field, String text) {
        try {
            if (text.chars().allMatch(c -> c >= '0' && c <= '9')) {
                return Long.parseUnsignedLong(text);
            }
        } catch (NumberFormatException e) {
            // The string is empty, or the number exceeds 64 bits. Fall through to the error below.
        }
        throw new HttpResponseException(
                400, field + ": \"" + abbreviated(text) + "\" must be a whole number from 0 to 18446744073709551615");
    }

    /**
     * Returns a percent-decoded path segment. Javalin's own decoding is not used, because it turns invalid UTF-8 into
     * replacement characters.
     */
    public static String segment(String field, Context context, int index) {
        return percentDecoded(field, context.req().getRequestURI().split("/", -1)[index]);
    }

    private static String percentDecoded(String field, String text) {
        ByteBuffer bytes = ByteBuffer.allocate(text.length());
        int at = 0;
        while (at < text.length()) {
            char c = text.charAt(at);
            if (c != '%' && c < 0x80) {
                bytes.put((byte) c);
                at++;
            } else if (c == '%'
                    && at + 2 < text.length()
                    && HexFormat.isHexDigit(text.charAt(at + 1))
                    && HexFormat.isHexDigit(text.charAt(at + 2))) {
                bytes.put((byte) HexFormat.fromHexDigits(text, at + 1, at + 3));
                at += 3;
            } else {
                throw new HttpResponseException(
                        400, field + ": \"" + abbreviated(text.substring(at)) + "\" begins with neither UTF-8 nor %XX");
            }
        }
        try {
            return StandardCharsets.UTF_8.newDecoder().decode(bytes.flip()).toString();
        } catch (CharacterCodingException e) {
            throw new HttpResponseException(400, field + ": \"" + abbreviated(text) + "\" is not valid UTF-8");
        }
    }

    /** Truncates a client-supplied string for use in an error message. */
    public static String abbreviated(String text) {
        return text.length() <= 40 ? text : text.substring(0, 40) + "...";
    }
}
