package dev.coracle.etcd.internal.call;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.RaftException;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.client.StoreExceptionFactory;
import io.grpc.Status;
import java.util.EnumSet;
import org.junit.jupiter.api.Test;

class EtcdErrorsTest {
    @Test
    void aPassingFailureIsUnavailableUnlessEtcdHasAnErrorForIt() {
        assertThat(EnumSet.complementOf(EnumSet.of(
                        RaftException.Kind.OVERLOADED, RaftException.Kind.NO_SPACE, RaftException.Kind.TOO_LARGE)))
                .map(kind -> EtcdErrors.of(StoreExceptionFactory.retryable(kind, "for now"))
                        .getCode())
                .containsOnly(Status.Code.UNAVAILABLE);
    }

    @Test
    void anOverloadThatOutlastsTheRepetitionsIsUnavailable() {
        assertThat(EtcdErrors.ofPassing(new StoreException(StoreException.Kind.OVERLOADED, "busy"))
                        .getCode())
                .isEqualTo(Status.Code.UNAVAILABLE);
    }
}
