package dev.coracle.spring;

import dev.coracle.CommandRefusedException;
import dev.coracle.RaftException;
import dev.coracle.effects.Once;
import dev.coracle.node.text.Reason;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.commons.logging.LogFactory;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.MediaType;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ControllerAdvice;
import org.springframework.web.bind.annotation.ExceptionHandler;

/**
 * Turns a {@link RaftException} from a controller into a problem detail (RFC 9457) that tells the caller the outcome
 * of the failed operation. The application's own exception handlers take precedence.
 *
 * <p>Some HTTP clients repeat any request after status 503, but the controller may have applied commands before the one
 * that failed. A request that is not idempotent therefore gets 504 instead.
 *
 * <p>The exception's message is meant for operators and may contain members' addresses, so it is logged but not sent to
 * the caller. Only if the application itself refused a command does the response include the reason.
 */
@ControllerAdvice
@Order(Ordered.LOWEST_PRECEDENCE)
class RaftExceptionAdvice {
    /**
     * The value of the Retry-After header. It is short because the usual cause is a leader election, which takes a
     * second or two with the default settings.
     */
    private static final String RETRY_AFTER_SECONDS = "1";

    private static final long LOG_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * The time at which each kind of failure was last logged. Logging is rate-limited, since an election fails all
     * pending requests together.
     */
    private final Map<RaftException.Kind, Long> loggedNanos = new EnumMap<>(RaftException.Kind.class);

    /**
     * Builds the HTTP response for an exception from a controller.
     *
     * @param thrown the outermost exception
     * @param failure the first {@code RaftException} in the chain of causes of {@code thrown}
     * @throws Exception rethrows {@code thrown} if the application has wrapped {@code failure} in its own exception, so
     *     that the application's exception determines the response
     */
    @ExceptionHandler(RaftException.class)
    ResponseEntity<ProblemDetail> answer(Exception thrown, RaftException failure, HttpMethod method) throws Exception {
        if (RaftException.of(thrown) != failure) {
            throw thrown;
        }
        ProblemDetail problem = report(failure);
        problem.setProperty("kind", failure.kind());
        problem.setProperty("certainty", failure.certainty());
        boolean isUnavailable = problem.getStatus() == HttpStatus.SERVICE_UNAVAILABLE.value();
        boolean invitesRetry = isUnavailable && RequestIdempotency.isIdempotent(method);
        if (isUnavailable && !invitesRetry) {
            problem.setStatus(HttpStatus.GATEWAY_TIMEOUT);
        }
        // Set the content type explicitly. Otherwise, content negotiation would fail for a browser that does not accept
        // JSON, and the response would get a different status code.
        ResponseEntity.BodyBuilder answer =
                ResponseEntity.status(problem.getStatus()).contentType(MediaType.APPLICATION_PROBLEM_JSON);
        if (invitesRetry) {
            answer.header(HttpHeaders.RETRY_AFTER, RETRY_AFTER_SECONDS);
        }
        return answer.body(problem);
    }

    /**
     * Responds with status 400 to an invalid idempotency key. If the application has wrapped the failure in its own
     * exception, that exception is rethrown instead.
     */
    @ExceptionHandler(Once.InvalidKeyException.class)
    ResponseEntity<ProblemDetail> answerKey(Exception thrown, Once.InvalidKeyException failure) throws Exception {
        return unlessWrapped(thrown, failure, badRequest(failure));
    }

    static ProblemDetail badRequest(IllegalArgumentException failure) {
        return ProblemDetail.forStatusAndDetail(HttpStatus.BAD_REQUEST, failure.getMessage());
    }

    static ResponseEntity<ProblemDetail> unlessWrapped(Exception thrown, Exception failure, ProblemDetail problem)
            throws Exception {
        if (!failure.equals(RaftException.of(thrown).getCause())) {
            throw thrown;
        }
        return ResponseEntity.status(problem.getStatus())
                .contentType(MediaType.APPLICATION_PROBLEM_JSON)
                .body(problem);
    }

    /** Logs the details for operators, and returns the problem detail for the caller. */
    ProblemDetail report(RaftException failure) {
        if ((isBrokenQuery(failure) || !(failure.getCause() instanceof CommandRefusedException))
                && isTimeToLog(failure.kind())) {
            // Remove control characters, since the message may contain a caller's input, which could forge log lines.
            String line = ("a request has failed: " + failure.getMessage()).replaceAll("[\\p{Cc}\\p{Zl}\\p{Zp}]", " ");
            LogFactory.getLog(RaftExceptionAdvice.class).warn(line);
        }
        return problemOf(failure);
    }

    private static ProblemDetail problemOf(RaftException failure) {
        if (failure.certainty() == RaftException.Certainty.NOT_DONE
                && failure.getCause() instanceof CommandRefusedException refusal) {
            return isBrokenQuery(failure)
                    ? ProblemDetail.forStatusAndDetail(HttpStatus.INTERNAL_SERVER_ERROR, detail(failure))
                    : ProblemDetail.forStatusAndDetail(HttpStatusCode.valueOf(422), refusal.getMessage());
        }
        return ProblemDetail.forStatusAndDetail(status(failure.kind(), failure.certainty()), detail(failure));
    }

    private static boolean isBrokenQuery(RaftException failure) {
        return failure.getCause() instanceof CommandRefusedException refusal
                && (refusal.reason() == Reason.QUERY_NOT_RETRIED || refusal.reason() == Reason.NO_QUERIES);
    }

    private synchronized boolean isTimeToLog(RaftException.Kind kind) {
        long nowNanos = System.nanoTime();
        Long last = loggedNanos.get(kind);
        if (last != null && nowNanos - last < LOG_PAUSE_NANOS) {
            return false;
        }
        loggedNanos.put(kind, nowNanos);
        return true;
    }

    static HttpStatus status(RaftException.Kind kind, RaftException.Certainty certainty) {
        if (certainty == RaftException.Certainty.RETRY) {
            return HttpStatus.SERVICE_UNAVAILABLE;
        }
        if (certainty == RaftException.Certainty.UNKNOWN) {
            return HttpStatus.GATEWAY_TIMEOUT;
        }
        return switch (kind) {
            case TOO_LARGE -> HttpStatus.BAD_REQUEST;
            case REFUSED, SESSION_EXPIRED, RESULT_GONE -> HttpStatus.CONFLICT;
            default -> HttpStatus.INTERNAL_SERVER_ERROR;
        };
    }

    /** Describes only the failed operation, because the controller may have run other commands before it. */
    private static String detail(RaftException failure) {
        return outcome(failure) + " An earlier command of this request may have been applied.";
    }

    private static String outcome(RaftException failure) {
        if (failure.reason() == Reason.REUSED_KEY) {
            return "The idempotency key was already used for another command. Use a unique key for each command.";
        }
        return switch (failure.certainty()) {
            case NOT_DONE -> "An operation failed without effect, and would fail again.";
            case RETRY -> "An operation failed without effect, and may succeed later.";
            case UNKNOWN -> "The outcome of an operation is unknown. Check the result before you retry.";
            case DONE -> "An operation was processed, but its result is not available. Do not retry.";
        };
    }
}
