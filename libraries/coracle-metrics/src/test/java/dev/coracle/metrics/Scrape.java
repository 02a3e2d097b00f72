package dev.coracle.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.hawkular.agent.prometheus.text.TextPrometheusMetricsProcessor;
import org.hawkular.agent.prometheus.types.Counter;
import org.hawkular.agent.prometheus.types.Gauge;
import org.hawkular.agent.prometheus.types.Histogram;
import org.hawkular.agent.prometheus.types.Metric;
import org.hawkular.agent.prometheus.types.MetricFamily;
import org.hawkular.agent.prometheus.walkers.CollectorPrometheusMetricsWalker;

/** Metrics as Prometheus gets them, read by somebody else's parser: of a histogram the count. */
final class Scrape {
    private final Map<String, Map<Map<String, String>, Double>> values = new HashMap<>();

    Scrape(String text) {
        CollectorPrometheusMetricsWalker families = new CollectorPrometheusMetricsWalker();
        new TextPrometheusMetricsProcessor(new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)), families)
                .walk();
        for (MetricFamily family : families.getAllMetricFamilies()) {
            assertThat(family.getHelp()).as(family.getName()).isNotBlank();
            Map<Map<String, String>, Double> series = values.computeIfAbsent(family.getName(), name -> new HashMap<>());
            family.getMetrics().forEach(metric -> series.put(new TreeMap<>(metric.getLabels()), value(metric)));
        }
    }

    private static double value(Metric metric) {
        if (metric instanceof Histogram histogram) {
            return histogram.getSampleCount();
        }
        return metric instanceof Counter counter ? counter.getValue() : ((Gauge) metric).getValue();
    }

    Set<String> names() {
        return values.keySet();
    }

    /** The value of a metric with these labels, and no others: key, value, key, value. */
    double value(String name, String... labels) {
        Map<String, String> wanted = new TreeMap<>();
        for (int i = 0; i < labels.length; i += 2) {
            wanted.put(labels[i], labels[i + 1]);
        }
        assertThat(values).containsKey(name);
        assertThat(values.get(name)).as(name).containsKey(wanted);
        return values.get(name).get(wanted);
    }
}
