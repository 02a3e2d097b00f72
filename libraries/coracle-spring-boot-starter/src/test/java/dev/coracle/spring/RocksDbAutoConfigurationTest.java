package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.metrics.RocksDbMetrics;
import dev.coracle.rocksdb.RocksDbResources;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class RocksDbAutoConfigurationTest {
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(
                    AutoConfigurations.of(RocksDbAutoConfiguration.class, UnusedSettingsAutoConfiguration.class));

    @Test
    void thePropertiesTakeEffectAndTheManualListsTheMeters() throws Exception {
        String manual = Files.readString(Path.of("../../docs/reference/metrics.md"));
        long before = RocksDbResources.memoryBytes();
        try (Warnings warnings = new Warnings()) {
            application
                    .withPropertyValues("coracle.rocksdb.memory-bytes=200MB", "coracle.rocksdb.background-threads=1")
                    .run(context -> {
                        var registry = new SimpleMeterRegistry();
                        context.getBean(RocksDbMetrics.class).bindTo(registry);

                        assertThat(registry.get("coracle.rocksdb.cache.limit")
                                        .gauge()
                                        .value())
                                .isEqualTo(200 << 20);
                        assertThat(registry.getMeters()).hasSize(5).allSatisfy(meter -> {
                            assertThat(meter.measure().iterator().next().getValue())
                                    .isNotNaN();
                            assertThat(manual)
                                    .contains("`" + meter.getId().getName().replace('.', '_'));
                        });
                    });
            assertThat(warnings.lines).noneMatch(line -> line.contains("rocksdb"));
        } finally {
            RocksDbResources.setMemoryBytes(before);
        }
    }

    @ParameterizedTest
    @CsvSource({"memory-bytes, 512, must be at least 32 MiB", "background-threads, 0, must be from 1 to 64"})
    void aWrongValueIsNamed(String name, String value, String rule) {
        application
                .withPropertyValues("coracle.rocksdb." + name + "=" + value)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("coracle.rocksdb." + name + ": " + value + " " + rule));
    }

    @Test
    void withoutRocksDbThereAreNoMeters() {
        application
                .withClassLoader(new FilteredClassLoader(RocksDbResources.class))
                .run(context -> assertThat(context).doesNotHaveBean(RocksDbMetrics.class));
    }
}
