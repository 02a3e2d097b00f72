package dev.coracle.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Member;
import dev.coracle.junit.StoreExtension;
import dev.coracle.store.Store;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class MetricsReferenceTest {
    private static final Pattern TYPE = Pattern.compile("(?m)^# TYPE (\\w+)(?<!_max) (\\w+)$");
    private static final Pattern ROW = Pattern.compile("(?m)^\\| `(\\w+)` \\| (\\w+) \\|([^|]*)\\|");

    @RegisterExtension
    final StoreExtension stores = new StoreExtension();

    @Test
    void theTablesListEveryMeterWithItsTypeAndLabels() throws Exception {
        Store store = stores.store();
        MemberObserver observer = new MemberObserver();
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        new RaftMetrics(store.member().orElseThrow(), observer).bindTo(registry);
        new StoreMetrics(store).bindTo(registry);
        observer.onMembersChanged(List.of(Member.voter(2, "127.0.0.1:2")));

        String scrape = registry.scrape();
        List<String> registered = TYPE.matcher(scrape)
                .results()
                .map(type -> type.group(1) + " " + type.group(2) + " " + labels(type.group(1), scrape))
                .toList();
        List<String> documented = ROW.matcher(Files.readString(Path.of("../docs/reference/metrics.md")))
                .results()
                .map(row ->
                        row.group(1) + " " + row.group(2) + " " + row.group(3).replaceAll("[ `]", ""))
                .toList();
        assertThat(documented).containsExactlyInAnyOrderElementsOf(registered);
    }

    /** The names of the labels of a metric's first sample. */
    private static String labels(String metric, String scrape) {
        return Pattern.compile("(?m)^" + metric + "(?:_count)?\\{(.*)}")
                .matcher(scrape)
                .results()
                .findFirst()
                .map(sample -> sample.group(1).replaceAll("=\"[^\"]*\"", ""))
                .orElse("");
    }
}
