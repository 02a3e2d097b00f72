package dev.coracle.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.entities.internal.services.ServiceAndTaskHandlerRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The files in {@code deploy} must let a process finish its shutdown before the platform kills it. */
class GracePeriodTest {
    private static final Pattern SETTING =
            Pattern.compile("(?m)^ +(?:stop_grace_period|terminationGracePeriodSeconds): (\\d+)s?$");

    /** Covers a leadership transfer, and the 5 s each for web requests, the state machine, a snapshot and callbacks. */
    private static final Duration CLOSE = Duration.ofSeconds(30);

    /** The default of {@code spring.lifecycle.timeout-per-shutdown-phase}. */
    private static final Duration SPRING_REQUESTS = Duration.ofSeconds(30);

    @ParameterizedTest
    @ValueSource(strings = {"compose.yaml", "store-compose.yaml", "kubernetes.yaml", "store-kubernetes.yaml"})
    void aMemberHasTimeToClose(String file) throws IOException {
        assertThat(gracePeriod(file)).isGreaterThanOrEqualTo(CLOSE);
    }

    @Test
    void aHostAlsoHasTimeForItsTasksAndRequests() throws IOException {
        Duration tasks = Duration.ofNanos(new ServiceAndTaskHandlerRegistry().handoverNanos());
        assertThat(gracePeriod("hosts-kubernetes.yaml"))
                .isGreaterThanOrEqualTo(tasks.plus(SPRING_REQUESTS).plus(CLOSE));
    }

    private static Duration gracePeriod(String file) throws IOException {
        Matcher setting =
                SETTING.matcher(Files.readString(Path.of(System.getProperty("coracle.root"), "deploy", file)));
        assertThat(setting.find()).as("%s sets a grace period", file).isTrue();
        return Duration.ofSeconds(Long.parseLong(setting.group(1)));
    }
}
