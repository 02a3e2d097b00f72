package dev.coracle.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/**
 * Reports a failed start of the Raft member as a short message instead of a stack trace. If the reported failure has an
 * underlying cause, Spring prints the full stack trace as usual.
 */
final class StartFailureAnalyzer extends AbstractFailureAnalyzer<MemberNotStartedException> {
    @Override
    protected @Nullable FailureAnalysis analyze(Throwable root, MemberNotStartedException failure) {
        Throwable reason = failure.getCause();
        return reason != null && reason.getCause() == null
                ? new FailureAnalysis(failure.getMessage(), null, failure)
                : null;
    }
}
