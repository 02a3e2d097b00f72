package dev.coracle.transport.http;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the failures of an operation that is retried constantly. A failure is logged as a warning only if its reason
 * differs from the last one.
 */
final class RepeatedFailureLogger {
    private static final Logger LOG = LoggerFactory.getLogger(HttpTransport.class);

    private final String what;
    private String last = "";

    RepeatedFailureLogger(String what) {
        this.what = what;
    }

    void note(String trouble) {
        if (trouble.equals(last)) {
            LOG.debug("{}: {}", what, trouble);
        } else {
            last = trouble;
            LOG.warn("{}: {}", what, trouble);
        }
    }

    /** Records a success, so that the next failure is logged again. */
    void healthy() {
        last = "";
    }
}
