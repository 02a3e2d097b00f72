package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.DiskStateMachine;
import dev.coracle.Raft;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

@Tag("slow")
@Tag("jdk")
class DiskMachineTest {
    /** A sum that notes when it is opened and closed. */
    static class FileSum implements DiskStateMachine<Long, Long> {
        private final List<String> calls;
        private long value;

        FileSum(List<String> calls) {
            this.calls = calls;
        }

        @Override
        public void open(Path directory) throws IOException {
            Path file = directory.resolve("sum");
            value = Files.exists(file) ? Long.parseLong(Files.readString(file)) : 0;
            calls.add("open " + value);
        }

        @Override
        public Long apply(Long number) {
            value += number;
            return value;
        }

        @Override
        public void checkpoint(Path target) throws IOException {
            Files.writeString(Files.createDirectory(target).resolve("sum"), String.valueOf(value));
        }

        @Override
        public void close() {
            calls.add("close");
        }
    }

    record Calls(List<String> list) {}

    @Configuration(proxyBeanMethods = false)
    static class Machine {
        @Bean
        FileSum sum(Calls calls) {
            return new FileSum(calls.list());
        }
    }

    private record Proxies(String kind) implements BeanPostProcessor {
        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
            if (!(bean instanceof FileSum) || kind.equals("none")) {
                return bean;
            }
            ProxyFactory proxy = new ProxyFactory(bean);
            proxy.setProxyTargetClass(kind.equals("class"));
            return proxy.getProxy();
        }
    }

    @ParameterizedTest(name = "proxy: {0}")
    @ValueSource(strings = {"none", "class", "interface"})
    @SuppressWarnings("unchecked")
    void theMemberStartsFromItsCheckpointAndIsTheOnlyOneToCloseTheMachine(String proxy, @TempDir Path directory) {
        Calls calls = new Calls(new CopyOnWriteArrayList<>());
        ApplicationContextRunner application = new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(RaftAutoConfiguration.class))
                .withUserConfiguration(Machine.class)
                .withBean(Calls.class, () -> calls)
                .withBean(Proxies.class, () -> new Proxies(proxy))
                .withPropertyValues(
                        "coracle.raft-address=127.0.0.1:" + Ports.free(),
                        "coracle.data-directory=" + directory,
                        "coracle.segment-bytes=1MB",
                        "coracle.tick-interval=20ms");

        application.run(context -> {
            Raft<Long, Long, ?> raft = context.getBean(Raft.class);
            raft.propose(40L).join();
            raft.snapshot().join();
        });
        application.run(context -> {
            Raft<Long, Long, ?> raft = context.getBean(Raft.class);
            assertThat(raft.propose(2L).join()).isEqualTo(42);
        });

        assertThat(calls.list()).containsExactly("open 0", "close", "open 40", "close");
    }
}
