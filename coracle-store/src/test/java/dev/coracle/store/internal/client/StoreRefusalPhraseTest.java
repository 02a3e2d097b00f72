package dev.coracle.store.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.RaftException;
import java.util.Arrays;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class StoreRefusalPhraseTest {
    @Test
    void theWordsAreThoseThatReleasedVersionsSendAndExpect() {
        assertThat(Arrays.stream(StoreRefusalPhrase.values()).map(StoreRefusalPhrase::words))
                .containsExactly("the store is starting", "the store is full: ", "the query ");
    }

    @Test
    void aRefusalIsRecognisedInsideTheFailureOfARequest() {
        Throwable failure = new CompletionException(new RaftException(
                RaftException.Kind.REFUSED,
                RaftException.Certainty.NOT_DONE,
                null,
                "",
                StoreRefusalPhrase.FULL.exception("why")));

        assertThat(Arrays.stream(StoreRefusalPhrase.values()).filter(refusal -> refusal.matches(failure)))
                .containsExactly(StoreRefusalPhrase.FULL);
    }
}
