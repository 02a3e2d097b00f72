package dev.coracle.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CanStopCommandTest {
    @Test
    void aFailedRequestIsRepeatedWhileTheWaitLasts() {
        CompletableFuture<String> lost = CompletableFuture.failedFuture(new IOException("no answer"));
        var answers =
                List.of(lost, lost, CompletableFuture.completedFuture("yes")).iterator();

        assertThatThrownBy(() -> CanStopCommand.ask(answers::next, () -> false)).hasMessage("no answer");
        String answer = CanStopCommand.ask(answers::next, () -> true);
        assertThat(answer).isEqualTo("yes");
    }
}
