package dev.coracle.spring;

import dev.coracle.RaftException;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Refusal;
import dev.coracle.node.text.Reason;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ControllerAdvice;
import org.springframework.web.bind.annotation.ExceptionHandler;

/**
 * Extends {@link RaftExceptionAdvice} so that it also turns commands that an entity has refused, and invalid entity
 * keys, into HTTP error responses.
 *
 * <p>This class is registered instead of its superclass. If both were registered, this one would need a higher
 * precedence, and would then also run before the application's own exception handlers.
 */
@ControllerAdvice
final class EntityExceptionAdvice extends RaftExceptionAdvice {
    @Override
    ProblemDetail report(RaftException failure) {
        if (failure.getCause() instanceof Refusal refusal) {
            return problemOf(refusal);
        }
        if (failure.getCause() instanceof Entities.InvalidKeyException invalid) {
            return badRequest(invalid);
        }
        ProblemDetail problem = super.report(failure);
        // A hung command is the server's fault, unlike other refused commands.
        if (failure.certainty() == RaftException.Certainty.NOT_DONE && failure.reason() == Reason.HUNG_CALL) {
            problem.setStatus(500);
        }
        return problem;
    }

    /**
     * Builds the HTTP response for a {@link Refusal} that was thrown locally, by the controller or by a command's
     * constructor.
     */
    @ExceptionHandler(Refusal.class)
    ResponseEntity<ProblemDetail> answerRefusal(Exception thrown, Refusal refusal) throws Exception {
        return unlessWrapped(thrown, refusal, problemOf(refusal));
    }

    @ExceptionHandler(Entities.InvalidKeyException.class)
    ResponseEntity<ProblemDetail> answerEntityKey(Exception thrown, Entities.InvalidKeyException failure)
            throws Exception {
        return unlessWrapped(thrown, failure, badRequest(failure));
    }

    private static ProblemDetail problemOf(Refusal refusal) {
        int status = switch (refusal.code()) {
            case Refusal.NOT_FOUND -> 404;
            case Refusal.EXISTS, Refusal.KEY_REUSED -> 409;
            default -> 422;
        };
        ProblemDetail problem = ProblemDetail.forStatusAndDetail(HttpStatusCode.valueOf(status), refusal.getMessage());
        problem.setProperty("code", refusal.code());
        return problem;
    }
}
