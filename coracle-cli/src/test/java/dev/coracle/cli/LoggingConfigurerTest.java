package dev.coracle.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import ch.qos.logback.classic.Level;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

class LoggingConfigurerTest {
    private final PrintStream standardError = System.err;
    private final ByteArrayOutputStream written = new ByteArrayOutputStream();

    @AfterEach
    void restore() {
        LoggingConfigurer.stop();
        System.setErr(standardError);
    }

    @Test
    void coracleSpeaksAtInfoItsCoreAtErrorAndOthersAtWarnByDefault() {
        assertThat(LoggingConfigurer.parse(null))
                .containsOnly(
                        entry("ROOT", Level.WARN),
                        entry("dev.coracle", Level.INFO),
                        entry("dev.coracle.raft", Level.ERROR));
        assertThat(LoggingConfigurer.parse(" ")).isEqualTo(LoggingConfigurer.parse(null));
    }

    @Test
    void aLevelAloneIsThatOfCoracleAndItsCore() {
        assertThat(LoggingConfigurer.parse("debug"))
                .containsOnly(entry("ROOT", Level.WARN), entry("dev.coracle", Level.DEBUG));
    }

    @Test
    void levelsAreSetByLogger() {
        assertThat(LoggingConfigurer.parse("dev.coracle.node=debug, io.grpc=INFO,root=error"))
                .containsOnly(
                        entry("ROOT", Level.ERROR),
                        entry("dev.coracle", Level.INFO),
                        entry("dev.coracle.raft", Level.ERROR),
                        entry("dev.coracle.node", Level.DEBUG),
                        entry("io.grpc", Level.INFO));
    }

    @ParameterizedTest
    @ValueSource(strings = {"loud", "=debug", "io.grpc=", "debug,", "io.grpc=loud", "a=b=debug"})
    void refusesAnUnknownLevelAndListsTheValidOnes(String text) {
        assertThatThrownBy(() -> LoggingConfigurer.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("log levels: \"")
                .hasMessageContaining("off, error, warn, info, debug, trace, all");
    }

    @Test
    void eventsReachTheStandardErrorByTheirLevels() {
        configure("io.grpc=debug");
        LoggerFactory.getLogger("dev.coracle.node").info("one {}", "of a user:\n\u001b[2J");
        LoggerFactory.getLogger("dev.coracle.node").debug("two");
        LoggerFactory.getLogger("elsewhere").info("three");
        java.util.logging.Logger.getLogger("io.grpc.netty").fine("four");
        java.util.logging.Logger.getLogger("elsewhere").info("five");
        LoggingConfigurer.stop();
        assertThat(written.toString(StandardCharsets.UTF_8))
                .matches("(?s)\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{3}(Z|[+-]\\d\\d:\\d\\d) INFO .*")
                .contains("one of a user:  [2J", "four")
                .doesNotContain("two", "three", "five")
                .doesNotContain("\u001b");
    }

    @Test
    void aCallerThatDisconnectsCausesNoStackTrace() {
        configure(null);
        Logger grpc = LoggerFactory.getLogger("io.grpc.netty.NettyServerHandler");
        grpc.warn("Stream Error", new Exception("Stream closed before write could take place"));
        grpc.warn("Stream Error", new Exception("another reason"));
        LoggingConfigurer.stop();
        assertThat(written.toString(StandardCharsets.UTF_8))
                .contains("another reason")
                .doesNotContain("Stream closed");
    }

    @Test
    void noWarningIsDroppedWhenTheQueueIsFull() {
        configure(null);
        Logger logger = LoggerFactory.getLogger("dev.coracle.node");
        // The lock of the stream that the writer needs: it stands still until all is logged.
        synchronized (written) {
            for (int i = 0; i < 20_000; i++) {
                logger.info("information {}", i);
            }
            for (int i = 0; i < 100; i++) {
                logger.warn("warning {}", i);
            }
        }
        LoggingConfigurer.stop();
        String text = written.toString(StandardCharsets.UTF_8);
        assertThat(text.lines().filter(line -> line.contains("warning"))).hasSize(100);
        // The writer may have taken a whole queue of events before it blocked.
        assertThat(text.lines().filter(line -> line.contains("information")).count())
                .isBetween(1L, 2 * 8192L);
    }

    private void configure(@Nullable String levels) {
        System.setErr(new PrintStream(written, true, StandardCharsets.UTF_8));
        LoggingConfigurer.configure(levels);
    }
}
