package dev.coracle.metrics;

import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Protects a web port against requests that other sites make a browser send. {@link #refusal} prevents cross-site
 * request forgery (CSRF), and {@link #hostRefusal} prevents DNS rebinding.
 *
 * <p>If a request has a {@code Sec-Fetch-Site} header, that header determines whether the request is allowed. Browsers
 * omit the header over plain HTTP. In that case, the {@code Origin} header must match {@code Host} or
 * {@code X-Forwarded-Host}.
 *
 * <p>If a proxy forwards neither host header, a script can instead send the header {@code Coracle-Request} with any
 * value. This is safe because another site's scripts cannot send custom headers unless the server allows it through
 * CORS.
 *
 * <p>Requests with neither {@code Sec-Fetch-Site} nor {@code Origin}, such as those of curl, are allowed.
 */
public final class OriginGuard {
    private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS");
    private static final String RULE = "cross-site requests are not allowed";
    private static final Pattern LOCAL_NAME_OR_IP = Pattern.compile("(?i)localhost|[0-9.]+|\\[[0-9a-f:.]+]");

    private OriginGuard() {}

    /**
     * Checks the {@code Host} header of a request to a server that listens on loopback. A site that makes its own name
     * resolve to a loopback address passes all origin checks, but the browser sends that name as the host. This method
     * therefore accepts only {@code localhost}, IP addresses, and the name at which the server listens. Returns the
     * reason as plain text if the request must be refused with status 403, or an empty optional if it may be served.
     *
     * @param listenHost the host name or IP address at which the server listens, without a port
     * @param headers returns the value of the request header with the given name, or null
     */
    public static Optional<String> hostRefusal(String listenHost, Function<String, @Nullable String> headers) {
        String host = headers.apply("Host");
        // Browsers always send the header.
        String name = host == null ? listenHost : host.replaceFirst(":\\d*$", "");
        return name.equalsIgnoreCase(listenHost)
                        || LOCAL_NAME_OR_IP.matcher(name).matches()
                ? Optional.empty()
                : Optional.of("Host \"" + host + "\" must be localhost or an IP address, because this port listens on"
                        + " loopback. A reverse proxy should send such a Host, and the browser's in X-Forwarded-Host");
    }

    /**
     * Checks an HTTP request for cross-site request forgery. Returns the reason as plain text if the request must be
     * refused with status 403, or an empty optional if it may be served.
     *
     * @param headers returns the value of the request header with the given name, or null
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

    /**
     * Returns whether an origin matches a host header. Accepts both HTTP and HTTPS, because a proxy may have terminated
     * TLS.
     */
    private static boolean matches(String origin, @Nullable String hosts) {
        if (hosts == null) {
            return false;
        }
        // Use the first host name in the header, which is the one that the browser requested. Each further proxy
        // appends a name.
        String host = hosts.split(",", 2)[0].strip();
        return origin.equalsIgnoreCase("http://" + host.replaceFirst(":80$", ""))
                || origin.equalsIgnoreCase("https://" + host.replaceFirst(":443$", ""));
    }
}
