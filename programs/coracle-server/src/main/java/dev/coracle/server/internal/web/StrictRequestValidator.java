package dev.coracle.server.internal.web;

import io.javalin.http.Context;
import io.javalin.http.HttpResponseException;
import io.javalin.router.Endpoint;
import java.util.regex.Pattern;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.http.HttpURI;

/**
 * Helpers that refuse an HTTP request if it has a query, fragment or body that its route would ignore. Routes use them
 * only where ignoring such a part could do damage, for example if it is really the rest of a value to be written. Each
 * method appends its {@code hint} parameter to the error message.
 */
public final class StrictRequestValidator {
    /** The query parameter that clients append to bypass caches. */
    private static final Pattern CACHE_BUSTER = Pattern.compile("_=[0-9]+");

    private StrictRequestValidator() {}

    /**
     * Refuses the request if its URL has a query string, even an empty one. The only exception is the cache-busting
     * parameter {@code ?_=NUMBER}.
     */
    public static void refuseQuery(Context context, String hint) {
        String query = uri(context).getQuery();
        if (query != null && !CACHE_BUSTER.matcher(query).matches()) {
            throw unread(context, "query: \"" + HttpExchangeUtils.abbreviated("?" + query) + '"', hint);
        }
    }

    public static void refuseFragment(Context context, String hint) {
        String fragment = uri(context).getFragment();
        if (fragment != null) {
            throw unread(context, "fragment: \"" + HttpExchangeUtils.abbreviated("#" + fragment) + '"', hint);
        }
    }

    public static void refuseBody(Context context, String hint) {
        // A chunked body has no Content-Length, so also check for a Transfer-Encoding header.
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
