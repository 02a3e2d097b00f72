package dev.coracle.internal.management.raftify;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.transport.tcp.CallException;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class RaftifyLeaderRequestForwarderTest {
    private static final String ADDRESS = "127.0.0.1:1";

    /** Recognizing a leader needs none of the collaborators. */
    private final RaftifyLeaderRequestForwarder forwarder = new RaftifyLeaderRequestForwarder(null);

    @Test
    void recognizesEveryCallThatWasSentBeforeTheFirstOneFailed() {
        CallException error = failure(CallException.Kind.UNKNOWN_METHOD);

        assertThat(forwarder.recognize(error, ADDRESS)).isTrue();
        assertThat(forwarder.recognize(new CompletionException(error), ADDRESS)).isTrue();
    }

    @Test
    void doesNotRecognizeOtherFailuresAtAKnownAddress() {
        forwarder.recognize(failure(CallException.Kind.UNKNOWN_METHOD), ADDRESS);

        assertThat(forwarder.recognize(failure(CallException.Kind.DEADLINE), ADDRESS))
                .isFalse();
    }

    private static CallException failure(CallException.Kind kind) {
        return new CallException(kind, false, kind.name());
    }
}
