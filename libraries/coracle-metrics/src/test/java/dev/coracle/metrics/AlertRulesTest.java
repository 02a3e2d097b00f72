package dev.coracle.metrics;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** When the alerts begin and end. {@link PlacedHostsTest} tries each of them on real scrapes. */
class AlertRulesTest {
    static final Path RULES = Path.of("../../deploy/prometheus-alerts.yaml");
    private static final Path TESTS = Path.of("src/test/resources/prometheus-alerts-test.yaml");

    @Test
    @Tag("long")
    void promtoolPassesTheTests() throws Exception {
        RuleTests.promtool(TESTS);
    }
}
