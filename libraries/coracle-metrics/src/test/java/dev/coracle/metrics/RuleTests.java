package dev.coracle.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Makes tests for promtool from the scrapes of hosts: which alerts fire if those values stay for 30 steps? */
final class RuleTests {
    private static final Pattern SAMPLE = Pattern.compile("(?m)^(\\w+)(?:\\{(.*)})? (\\S+)$");
    private static final int STEPS = 30;

    /** The alerts that some test expects, without "Coracle". */
    final Set<String> expected = new TreeSet<>();

    private final String rules = Files.readString(AlertRulesTest.RULES);
    private final StringBuilder text = new StringBuilder();
    private final String unit;

    /** @param unit the length of a step: m or h */
    RuleTests(String unit) throws IOException {
        this.unit = unit;
        text.append("rule_files: ['%s']%nevaluation_interval: 2%s%ntests:%n"
                .formatted(AlertRulesTest.RULES.toAbsolutePath(), unit));
    }

    List<String> allAlerts() {
        return Pattern.compile("alert: (?:Coracle)?(\\w+)")
                .matcher(rules)
                .results()
                .map(rule -> rule.group(1))
                .toList();
    }

    /** Adds a test that expects the given alerts to fire. Other alerts may fire too. */
    void atLeast(List<String> scrapes, String... alerts) {
        add(scrapes, Map.of(), "Coracle(" + String.join("|", alerts) + ")", alerts);
    }

    /**
     * Only these alerts fire.
     *
     * @param changes other values, in promtool's notation, for the samples whose lines begin with a key. There must be such samples
     */
    void exactly(List<String> scrapes, Map<String, String> changes, String... alerts) {
        changes.keySet().forEach(start -> assertThat(String.join("", scrapes)).contains("\n" + start));
        add(scrapes, changes, ".*", alerts);
    }

    private void add(List<String> scrapes, Map<String, String> changes, String considered, String... alerts) {
        text.append("- interval: 1%s%n  input_series:%n".formatted(unit));
        for (int host = 0; host < scrapes.size(); host++) {
            Matcher sample = SAMPLE.matcher(scrapes.get(host));
            while (sample.find()) {
                if (rules.contains(sample.group(1))) {
                    String values = changes.keySet().stream()
                            .filter(sample.group()::startsWith)
                            .findAny()
                            .map(changes::get)
                            .orElse((sample.group(3) + " ").repeat(STEPS + 1).strip());
                    text.append("  - {series: '%s{job=\"shop\",instance=\"%d\",%s}', values: '%s'}%n"
                            .formatted(sample.group(1), host, Objects.toString(sample.group(2), ""), values));
                }
            }
        }
        text.append("  promql_expr_test:%n  - eval_time: %d%s%n".formatted(STEPS, unit))
                .append("    expr: group by (alertname) (ALERTS{alertstate=\"firing\",alertname=~\"%s\"})%n"
                        .formatted(considered))
                .append(Stream.of(alerts)
                        .map("{labels: '{alertname=\"Coracle%s\"}', value: 1}"::formatted)
                        .collect(Collectors.joining(", ", "    exp_samples: [", "]\n")));
        expected.addAll(List.of(alerts));
    }

    void run(Path folder) throws Exception {
        promtool(Files.writeString(folder.resolve(unit + ".yaml"), text));
    }

    static void promtool(Path tests) throws Exception {
        Process promtool;
        try {
            promtool = new ProcessBuilder("promtool", "test", "rules", tests.toString())
                    .redirectErrorStream(true)
                    .start();
        } catch (IOException e) {
            promtool = abort("promtool is not installed: " + e.getMessage());
        }
        String output = new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(promtool.waitFor()).as("%s", output).isZero();
    }
}
