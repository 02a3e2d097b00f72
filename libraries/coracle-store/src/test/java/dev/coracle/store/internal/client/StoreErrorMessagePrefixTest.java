package dev.coracle.store.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.RaftException;
import java.util.Arrays;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class StoreErrorMessagePrefixTest {
    @Test
    void theWordsAreThoseThatReleasedVersionsSendAndExpect() {
        assertThat(Arrays.stream(StoreErrorMessagePrefix.values()).map(StoreErrorMessagePrefix::words))
                .containsExactly("the store is starting", "the store is full: ");
    }

    @Test
    void aRefusalIsRecognisedInsideTheFailureOfARequest() {
        Throwable failure = new CompletionException(new RaftException(
                RaftException.Kind.REFUSED,
                RaftException.Certainty.NOT_DONE,
                null,
                "",
                StoreErrorMessagePrefix.FULL.exception("why")));

        assertThat(Arrays.stream(StoreErrorMessagePrefix.values()).filter(refusal -> refusal.matches(failure)))
                .containsExactly(StoreErrorMessagePrefix.FULL);
    }
}
