package dev.coracle.server.internal.web;

import dev.coracle.RaftException;
import dev.coracle.node.text.LogText;
import dev.coracle.server.internal.base.ServerLoggers;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.HttpResponseException;
import io.javalin.http.MethodNotAllowedResponse;
import io.javalin.http.NotFoundResponse;

/**
 * Converts failures into HTTP error responses with an explanatory message.
 *
 * <p>The status is 400 for an invalid request; 403 for one that the {@link WebAccessPolicy} refuses; 404 for an
 * unknown path; 405 for an unsupported method, with a list of the supported ones; 409 for a request that conflicts with
 * the member's state; 413 for an oversized command; and 503 if the request cannot be served now or its outcome is
 * unknown. A 503 response has the leader's address on a second line, if it is known.
 */
final class HttpErrorMapper {
    private HttpErrorMapper() {}

    /**
     * Adds the exception handlers. {@code served} describes the supported requests,
     * and is appended to the bodies of 404 and 405 responses.
     */
    static void addTo(RoutesConfig routes, String served) {
        routes.exception(RaftException.class, (failure, context) -> refuse(context, failure));
        routes.exception(
                NotFoundResponse.class,
                (refusal, context) -> HttpExchangeUtils.plain(
                        context.status(404),
                        "there is no " + context.method() + " " + HttpExchangeUtils.abbreviated(context.path()) + ". "
                                + served));
        routes.exception(MethodNotAllowedResponse.class, (refusal, context) -> {
            String allowed = String.join(", ", refusal.getDetails().values());
            HttpExchangeUtils.plain(
                    context.status(405).header("Allow", allowed),
                    context.path() + " takes " + allowed + ", not " + context.method() + ". " + served);
        });
        routes.exception(
                HttpResponseException.class,
                (refusal, context) -> HttpExchangeUtils.plain(
                        context.status(refusal.getStatus()), String.valueOf(refusal.getMessage())));
        routes.exception(Exception.class, (failure, context) -> {
            ServerLoggers.WEB.error("{} {} failed", context.method(), context.path(), LogText.loggable(failure));
            HttpExchangeUtils.plain(context.status(500), "the request failed unexpectedly; see the member's log");
        });
    }

    private static void refuse(Context context, RaftException failure) {
        int status = switch (failure.kind()) {
            case REFUSED, SESSION_EXPIRED, RESULT_GONE -> 409;
            case TOO_LARGE -> 413;
            case APPLICATION -> 500;
            case NO_LEADER, OVERLOADED, NO_SPACE, TRANSFERRING, LOST, UNKNOWN, TIMED_OUT, STOPPED -> 503;
        };
        String certainty = switch (failure.certainty()) {
            case NOT_DONE -> "";
            case RETRY -> " (certainly not done: it may be tried again)";
            case UNKNOWN -> " (it is not known whether it was done)";
            case DONE -> " (it was done: do not try it again)";
        };
        String leader = failure.leader()
                .map(member -> "\nleader: " + member.address() + ", id " + Long.toUnsignedString(member.id()))
                .orElse("");
        HttpExchangeUtils.plain(context.status(status), failure.getMessage() + certainty + leader);
    }
}
