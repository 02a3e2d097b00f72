package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.BackupTarget;
import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

@Tag("slow")
class BackupPropertiesTest {
    private record MemoryTarget(List<String> list) implements BackupTarget {
        @Override
        public void store(String name, Content content) throws IOException {
            content.writeTo(OutputStream.nullOutputStream());
            list.add(name);
        }

        @Override
        public void delete(String name) {
            list.remove(name);
        }
    }

    @ParameterizedTest
    @CsvSource({"coracle, false", "coracle, true", "coracle.store, false"})
    void backupsGoToTheDirectoryOrTheBean(String prefix, boolean host, @TempDir Path directory) {
        ApplicationContextRunner runner = new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        RaftAutoConfiguration.class, RaftHostAutoConfiguration.class, StoreAutoConfiguration.class))
                .withPropertyValues(
                        "coracle.host.enabled=" + host,
                        prefix + ".raft-address=127.0.0.1:0",
                        prefix + ".in-memory=true",
                        prefix + ".segment-bytes=4MB",
                        prefix + ".backup.every=1s",
                        prefix + ".backup.keep=1");
        if (prefix.equals("coracle")) {
            runner = runner.withUserConfiguration(RaftAutoConfigurationTest.SumMachine.class);
        }

        runner.run(context -> assertThat(context)
                .getFailure()
                .hasStackTraceContaining("must be given with " + prefix + ".backup.directory"));
        runner.withPropertyValues(prefix + ".backup.directory=" + directory)
                .run(context ->
                        Await.untilAsserted(() -> assertThat(directory).isDirectoryContaining("glob:**.backup")));
        MemoryTarget target = new MemoryTarget(new CopyOnWriteArrayList<>());
        runner.withBean(BackupTarget.class, () -> target)
                .run(context -> Await.untilAsserted(() -> assertThat(List.copyOf(target.list()))
                        .singleElement()
                        .asString()
                        .doesNotContain("-000001-")));
    }
}
