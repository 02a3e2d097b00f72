package dev.coracle.server.internal.web;

import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HttpResponseException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** Helpers for routes: parsing paths, and writing answers. */
public final class HttpText {
    private HttpText() {}

    /** Serves GET, and HEAD with the same status. */
    public static void answerReads(RoutesConfig routes, String path, Handler handler) {
        routes.get(path, handler);
        routes.head(path, handler);
    }

    /** Answers with a text. */
    public static void plain(Context context, String text) {
        // What was stored is text, whatever it looks like to a browser.
        context.header("X-Content-Type-Options", "nosniff")
                .contentType("text/plain; charset=utf-8")
                .result(text);
    }

    /** Answers with JSON. */
    public static void json(Context context, String json) {
        context.contentType("application/json").result(json);
    }

    /** A part of the path that is a number. */
    public static long u64(String field, Context context, int segment) {
        return u64(field, segment(field, context, segment));
    }

    /** A number of 64 bits without sign. */
    public static long u64(String field, String text) {
        try {
            if (text.chars().allMatch(c -> c >= '0' && c <= '9')) {
                return Long.parseUnsignedLong(text);
            }
        } catch (NumberFormatException e) {
            // Falls through to the complaint: there is no digit, or the number has more than 64 bits.
        }
        throw new HttpResponseException(
                400, field + ": \"" + abbreviated(text) + "\" must be a whole number from 0 to 18446744073709551615");
    }

    /** A part of the path. Javalin would decode what is no UTF-8 to replacement characters. */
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
            throw new HttpResponseException(400, field + ": \"" + abbreviated(text) + "\" is no UTF-8");
        }
    }

    /** The beginning of a text that somebody sent, for a complaint. */
    public static String abbreviated(String text) {
        return text.length() <= 40 ? text : text.substring(0, 40) + "...";
    }
}
