package dev.coracle.server.internal.web;

import io.javalin.http.Context;
import io.javalin.http.HttpResponseException;
import io.javalin.router.Endpoint;
import java.util.regex.Pattern;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.http.HttpURI;

/**
 * Refuses requests that have parts which their route does not read. Such parts are usually ignored. A route refuses
 * them only where ignoring them could do damage: they may belong to the value of a write, or name a different member
 * than the one that would leave. Each {@code hint} parameter is appended to the error message.
 */
public final class UnreadParts {
    /** The query parameter that clients append to bypass caches. */
    private static final Pattern CACHE_BUSTER = Pattern.compile("_=[0-9]+");

    private UnreadParts() {}

    /** Refuses any query but {@code ?_=NUMBER}, even an empty one. */
    public static void refuseQuery(Context context, String hint) {
        String query = uri(context).getQuery();
        if (query != null && !CACHE_BUSTER.matcher(query).matches()) {
            throw unread(context, "query: \"" + HttpText.abbreviated("?" + query) + '"', hint);
        }
    }

    public static void refuseFragment(Context context, String hint) {
        String fragment = uri(context).getFragment();
        if (fragment != null) {
            throw unread(context, "fragment: \"" + HttpText.abbreviated("#" + fragment) + '"', hint);
        }
    }

    public static void refuseBody(Context context, String hint) {
        // The length of a chunked body is not known yet.
        if (context.req().getContentLengthLong() > 0 || context.header("Transfer-Encoding") != null) {
            throw unread(context, "body: it", hint);
        }
    }

    private static HttpURI uri(Context context) {
        return ServletContextRequest.getServletContextRequest(context.req()).getHttpURI();
    }

    private static HttpResponseException unread(Context context, String part, String hint) {
        return new HttpResponseException(
                400, part + " is not read by " + context.method() + " " + route(context) + hint);
    }

    private static String route(Context context) {
        Endpoint endpoint = context.endpoints().matchedHttpEndpoint();
        return endpoint == null ? context.path() : endpoint.path;
    }
}
