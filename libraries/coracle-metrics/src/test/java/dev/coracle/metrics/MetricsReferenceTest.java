package dev.coracle.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.effects.ActiveValueStateMachine;
import dev.coracle.effects.Topic;
import dev.coracle.junit.StoreExtension;
import dev.coracle.store.Store;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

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

        assertThat(documented(page()[0]))
                .filteredOn(row -> !row.endsWith(" topic"))
                .containsExactlyInAnyOrderElementsOf(registered(registry.scrape()));
    }

    @Test
    void theMetersOfATopicAppearWhenItsEventsWait(@TempDir Path directory) throws Exception {
        Topic<Long> topic = Topic.of("numbers", Codec.int64());
        var machine = new ActiveValueStateMachine<Long, Long, Long>(0L, Codec.int64(), (value, number, effects) -> {
            effects.emit(topic, number);
            return new ActiveValueStateMachine.Next<>(number, number);
        }) {};
        try (var raft = Raft.builder(machine, Codec.int64(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory)
                .start()) {
            raft.propose(1L).join();
            PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
            new RaftMetrics(raft, new MemberObserver()).bindTo(registry);
            assertThat(registry.scrape()).isNotEmpty();

            assertThat(registry.scrape()).contains("coracle_effects_events{topic=\"numbers\"} 1");
            assertThat(registered(registry.scrape()))
                    .containsAll(documented(page()[0]).stream()
                            .filter(row -> row.endsWith(" topic"))
                            .toList());
        }
    }

    @Test
    void theLastSectionListsWhatDiffersOnAHost(@TempDir Path directory) throws Exception {
        MemberObserver observer = new MemberObserver();
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        try (RaftHost host = HostMonitoringTest.start(directory, observer)) {
            new RaftMetrics(host, observer).bindTo(registry);
            List<String> registered = new ArrayList<>(registered(registry.scrape()));
            registered.replaceAll(row -> row.startsWith("coracle_effects_") ? row.replace(" type", " ") : row);
            registered.removeAll(documented(page()[0]));
            assertThat(documented(page()[1])).containsExactlyInAnyOrderElementsOf(registered);
        }
    }

    /** The text before the section on hosts, and that section. The starter's tests check the section on RocksDB. */
    private static String[] page() throws IOException {
        return Files.readString(Path.of("../../docs/reference/metrics.md")).split("## (Hosts|RocksDB)", 3);
    }

    private static List<String> registered(String scrape) {
        return TYPE.matcher(scrape)
                .results()
                .map(type -> type.group(1) + " " + type.group(2) + " " + labels(type.group(1), scrape))
                .toList();
    }

    private static List<String> documented(String text) {
        return ROW.matcher(text)
                .results()
                .map(row ->
                        row.group(1) + " " + row.group(2) + " " + row.group(3).replaceAll("[ `]", ""))
                .toList();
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
