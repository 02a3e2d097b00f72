package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Raft;
import dev.coracle.store.Store;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.support.GenericApplicationContext;

@Timeout(180)
@Tag("slow")
class ApplicationStateReporterTest {
    @ParameterizedTest
    @ValueSource(strings = {"member", "host", "store"})
    void anInstanceLeadsOnlyWhileItsLifecycleBeansRun(String kind) {
        String address = Ports.address();
        instance(kind, address).run(first -> {
            Raft<?, ?, ?> other = member(first);
            AtomicReference<ApplicationContext> context = new AtomicReference<>();
            List<Boolean> ledAtStop = new ArrayList<>();
            Runnable onStart = () -> {
                transferTo(member(context.get()));
                Await.until("the starting instance hands the leadership back", other::isLeader);
            };
            Runnable onStop = () -> ledAtStop.add(member(context.get()).isLeader());
            instance(kind, Ports.address())
                    .withPropertyValues(prefix(kind) + "join=" + address)
                    .withInitializer(context::set)
                    .withBean(
                            SmartLifecycle.class,
                            () -> new CallbackLifecycle(SmartLifecycle.DEFAULT_PHASE, onStart, onStop))
                    .run(second -> {
                        try (var child = new GenericApplicationContext(context.get())) {
                            child.refresh();
                        }
                        assertThat(ApplicationStateReporter.of(second).isRunning())
                                .isTrue();
                        transferTo(member(second));
                        second.stop();
                        second.start();
                        assertThat(ApplicationStateReporter.of(second).isRunning())
                                .isTrue();
                        transferTo(member(second));
                    });
            assertThat(ledAtStop).containsExactly(false, false);
        });
    }

    private static void transferTo(Raft<?, ?, ?> member) {
        Await.until(() -> member.transferLeadership(member.id())
                .handle((done, failure) -> failure == null)
                .join());
    }

    private static Raft<?, ?, ?> member(ApplicationContext context) {
        return context.containsBean("raft")
                ? context.getBean(Raft.class)
                : context.getBean(Store.class).member().orElseThrow();
    }

    private static String prefix(String kind) {
        return kind.equals("store") ? "coracle.store." : "coracle.";
    }

    private static ApplicationContextRunner instance(String kind, String address) {
        ApplicationContextRunner runner = new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        RaftAutoConfiguration.class, RaftHostAutoConfiguration.class, StoreAutoConfiguration.class))
                .withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
                .withPropertyValues(
                        prefix(kind) + "raft-address=" + address,
                        prefix(kind) + "in-memory=true",
                        "coracle.host.enabled=" + kind.equals("host"));
        return kind.equals("store") ? runner : runner.withBean(Sum.class, Sum::new);
    }
}
