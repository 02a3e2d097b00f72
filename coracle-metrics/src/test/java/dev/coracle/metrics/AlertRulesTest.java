package dev.coracle.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class AlertRulesTest {
    static final Path RULES = Path.of("../deploy/prometheus-alerts.yaml");
    private static final Path TESTS = Path.of("src/test/resources/prometheus-alerts-test.yaml");

    @Test
    void everyRuleFiresInATest() throws IOException {
        assertThat(Files.readString(TESTS))
                .contains(Pattern.compile("alert: (\\w+)")
                        .matcher(Files.readString(RULES))
                        .results()
                        .map(rule -> '"' + rule.group(1) + '"')
                        .toList());
    }

    @Test
    @Tag("long")
    void promtoolPassesTheTests() throws Exception {
        Process promtool;
        try {
            promtool = new ProcessBuilder("promtool", "test", "rules", TESTS.toString())
                    .redirectErrorStream(true)
                    .start();
        } catch (IOException e) {
            promtool = abort("promtool is not installed: " + e.getMessage());
        }
        String output = new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(promtool.waitFor()).as("%s", output).isZero();
    }
}
