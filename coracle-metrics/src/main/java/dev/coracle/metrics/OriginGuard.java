package dev.coracle.metrics;

import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A check that keeps pages of other sites from changing something through a visitor's browser (cross-site request forgery).
 *
 * <p>{@code Sec-Fetch-Site} decides if it is present. Browsers omit it for plain HTTP hosts, so there {@code Origin} must match
 * {@code Host} or {@code X-Forwarded-Host}. Behind a proxy that passes on neither, a script sends the header {@code
 * Coracle-Request} with any value; scripts of other sites can do that only if the server allows it by CORS. Requests without
 * {@code Sec-Fetch-Site} and {@code Origin}, such as curl's, pass.
 */
public final class OriginGuard {
    private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS");
    private static final String RULE = "a page of another site must not do that";

    private OriginGuard() {}

    /**
     * Why a request must be refused with status 403, as plain text; empty if it may be served.
     *
     * @param headers returns the request's header of a name, or null
     */
    public static Optional<String> refusal(String method, Function<String, @Nullable String> headers) {
        if (SAFE_METHODS.contains(method)) {
            return Optional.empty();
        }
        String site = headers.apply("Sec-Fetch-Site");
        if (site != null) {
            return site.equals("same-origin") || site.equals("none") ? Optional.empty() : Optional.of(RULE);
        }
        String origin = headers.apply("Origin");
        String host = headers.apply("Host");
        if (origin == null
                || matches(origin, host)
                || matches(origin, headers.apply("X-Forwarded-Host"))
                || headers.apply("Coracle-Request") != null) {
            return Optional.empty();
        }
        return Optional.of(RULE + ": Origin \"" + origin + "\" must match Host \"" + host
                + "\". A reverse proxy should pass on the browser's host and port in Host or X-Forwarded-Host");
    }

    /** Accepts both schemes, because a proxy may have terminated TLS. */
    private static boolean matches(String origin, @Nullable String hosts) {
        if (hosts == null) {
            return false;
        }
        // Each further proxy appends to the list.
        String host = hosts.split(",", 2)[0].strip();
        return origin.equalsIgnoreCase("http://" + host.replaceFirst(":80$", ""))
                || origin.equalsIgnoreCase("https://" + host.replaceFirst(":443$", ""));
    }
}
