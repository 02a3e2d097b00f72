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
    private static final Pattern PRE_STOP = Pattern.compile("preStop:\\s+sleep: \\{seconds: ([1-9]\\d*)}");

    /** Covers a leadership transfer, and the 5 s each for web requests, a checkpoint, the state machine, a snapshot and callbacks. */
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

    /** Returns the time from SIGTERM to SIGKILL. */
    private static Duration gracePeriod(String file) throws IOException {
        String text = Files.readString(Path.of(System.getProperty("coracle.root"), "deploy", file));
        Matcher setting = SETTING.matcher(text);
        Matcher hook = PRE_STOP.matcher(text);
        assertThat(setting.find()).as("%s sets a grace period", file).isTrue();
        boolean hasHook = hook.find();
        assertThat(hasHook)
                .as("the pods of %s keep serving while Kubernetes takes them out of their Service", file)
                .isEqualTo(file.endsWith("kubernetes.yaml"));
        return Duration.ofSeconds(Long.parseLong(setting.group(1)))
                .minusSeconds(hasHook ? Long.parseLong(hook.group(1)) : 0);
    }
}
