package dev.coracle.lab.torture;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.RaftException;
import dev.coracle.RaftException.Certainty;
import dev.coracle.testkit.history.Counter;
import dev.coracle.testkit.history.LinearizabilityChecker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HistoryRecordingCallerTest {
    private final HistoryRecordingCaller<Counter.Input, Long> calls =
            new HistoryRecordingCaller<>(new AtomicLong()::incrementAndGet);

    @ParameterizedTest
    @CsvSource({
        "UNKNOWN, 1, true",
        "UNKNOWN, 6, true",
        "UNKNOWN, 11, false",
        "UNKNOWN, 0, false",
        "RETRY, 1, true",
        "RETRY, 6, false",
        "NOT_DONE, 6, false"
    })
    void aFailedAdditionMayCountOnceOnlyIfItsOutcomeIsUnknown(
            Certainty certainty, long read, boolean linearizable, @TempDir Path folder) throws IOException {
        calls.make("a", Counter.add(1), () -> 1L);
        calls.make("a", Counter.add(5), () -> {
            throw new RaftException(RaftException.Kind.TIMED_OUT, certainty, null, "no answer", null);
        });
        calls.make("b", Counter.read(), () -> read);

        Path picture = folder.resolve("counter.html");
        ClusterTortureRun.Check check = LinearizabilityResultFormatter.judge(
                "counter", LinearizabilityChecker.check(new Counter(), calls.history()), picture, line -> {});

        assertThat(check.held()).isEqualTo(linearizable);
        assertThat(Files.exists(picture)).isEqualTo(!linearizable);
    }
}
