package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.coracle.Raft;
import dev.coracle.StopReason;
import dev.coracle.store.Store;
import dev.coracle.testsupport.Ports;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

@Tag("slow")
@Tag("jdk")
class StoreAutoConfigurationTest {
    static final String[] MEMBER = {
        "coracle.store.raft-address=127.0.0.1:0",
        "coracle.store.in-memory=true",
        "coracle.store.tick-interval=20ms",
        "coracle.store.request-timeout=30s"
    };

    private final ApplicationContextRunner bare = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    SslAutoConfiguration.class,
                    RaftAutoConfiguration.class,
                    StoreAutoConfiguration.class,
                    StoreActuatorAutoConfiguration.class,
                    StoreLocksAutoConfiguration.class));
    private final ApplicationContextRunner member = bare.withPropertyValues(MEMBER);

    @Test
    void anApplicationThatDoesNotAskGetsNoStore() {
        for (ApplicationContextRunner runner : List.of(
                bare,
                bare.withPropertyValues("coracle.store.opening-hours=9-17"),
                bare.withPropertyValues("coracle.store.id=7").withClassLoader(new FilteredClassLoader(Store.class)),
                member.withPropertyValues("coracle.store.enabled=false"))) {
            runner.run(context -> assertThat(context)
                    .doesNotHaveBean(Store.class)
                    .doesNotHaveBean(LockRegistry.class)
                    .doesNotHaveBean(LockProvider.class));
        }
    }

    @Test
    void aMissingModuleIsNamed() {
        member.withClassLoader(new FilteredClassLoader(Store.class))
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContaining("add the dependency dev.coracle:coracle-store"));
    }

    record Farewell(Store store) implements DisposableBean {
        @Override
        public void destroy() {
            var unused = store.counter("farewells").add(1);
        }
    }

    @Test
    void aMemberStartsThoughBeansAreLazyAndStopsAfterItsUsers(@TempDir Path folder) {
        ApplicationContextRunner durable = member.withPropertyValues(
                        "coracle.store.raft-address=127.0.0.1:" + Ports.free(),
                        "coracle.store.in-memory=false",
                        "coracle.store.data-directory=" + folder)
                .withBean(Farewell.class);
        CompletableFuture<Raft<?, ?, ?>> first = new CompletableFuture<>();
        durable.run(context -> {
            assertThat(context).doesNotHaveBean(Raft.class);
            first.complete(context.getBean(Store.class).member().orElseThrow());
        });
        assertThat(first.join().stopped()).isCompletedWithValueMatching(why -> why.kind() == StopReason.Kind.CLOSED);

        durable.withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
                .run(context -> {
                    assertThat(context.getBeanFactory().containsSingleton("coracleStore"))
                            .isTrue();
                    assertThat(context.getBean(Store.class).counter("farewells").add(0))
                            .isEqualTo(1);
                });
    }

    @Test
    void theApplicationsInMemoryLeavesTheStoreOnItsDiskAndWarns(@TempDir Path folder) {
        Logger logger = (Logger) LoggerFactory.getLogger(StorePropertyValidator.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try {
            ApplicationContextRunner test = bare.withPropertyValues(
                    "coracle.in-memory=true",
                    "coracle.store.raft-address=127.0.0.1:" + Ports.free(),
                    "coracle.store.data-directory=" + folder);
            test.withPropertyValues(MEMBER).run(context -> assertThat(log.list).isEmpty());
            test.run(context -> assertThat(folder).isNotEmptyDirectory());
            assertThat(log.list).singleElement().asString().contains("set coracle.store.in-memory=true");
        } finally {
            logger.detachAppender(log);
        }
    }

    @Test
    void theStoreClosesAfterASchedulerThatWasCreatedBeforeIt() {
        CompletableFuture<Store> store = new CompletableFuture<>();
        CompletableFuture<Long> lastTask = new CompletableFuture<>();
        member.withBean(TaskScheduler.class, () -> new ThreadPoolTaskScheduler() {
                    @Override
                    public void destroy() {
                        super.destroy();
                        lastTask.complete(store.getNow(null).counter("tasks").add(1));
                    }
                })
                .run(context -> store.complete(context.getBean(Store.class)));
        assertThat(lastTask).isCompletedWithValue(1L);
    }

    @Test
    void aProcessConnectsToAMemberWithTls(@TempDir Path folder) throws Exception {
        Path keys = RaftAutoConfigurationTest.keyStore(folder, "store");
        ApplicationContextRunner secure = bare.withPropertyValues(
                "coracle.store.ssl.bundle=members",
                "coracle.store.request-timeout=30s",
                "spring.ssl.bundle.jks.members.keystore.location=file:" + keys,
                "spring.ssl.bundle.jks.members.keystore.password=changeit",
                "spring.ssl.bundle.jks.members.truststore.location=file:" + keys,
                "spring.ssl.bundle.jks.members.truststore.password=changeit");
        secure.withPropertyValues(MEMBER).run(first -> {
            Store started = first.getBean(Store.class);
            String address = started.member().orElseThrow().raftAddress();
            assertThat(RaftAutoConfigurationTest.principal(
                            first.getBean(SslBundles.class).getBundle("members"), address))
                    .isEqualTo("CN=store");
            assertThat(started.counter("a").add(40)).isEqualTo(40);
            secure.withPropertyValues("coracle.store.client.addresses[0]=" + address)
                    .run(second -> {
                        Store connected = second.getBean(Store.class);
                        assertThat(connected.member()).isEmpty();
                        assertThat(connected.counter("a").add(2)).isEqualTo(42);
                        assertThat(second.getBean(StoreMemberHolder.class)
                                        .health()
                                        .isUp())
                                .isTrue();
                    });
        });
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            lease-ttl=5s                                   | raft-address: is missing; set it to run a member, or set
            raft-address=127.0.0.1:0                       | data-directory
            raft-address=127.0.0.1:0 client.addresses=x    | raft-address: 127.0.0.1:0 must not be given with
            data-directory=data client.addresses=x         | data-directory: data must not be given with
            client.addresses=x                             | client.addresses:
            client.addresses=x tls.bundle=a                | ssl
            raft-address=127.0.0.1:0 process-name=         | process-name:
            raft-address=127.0.0.1:0 lease-ttl=1ms         | lease-ttl: PT0.001S must be from 100 ms
            raft-address=127.0.0.1:0 request-timeout=0s    | request-timeout: PT0S must be
            raft-address=127.0.0.1:0 max-entry-bytes=2MB   | max-entry-bytes: 2097152B must not be given
            raft-address=127.0.0.1:0 dialect=raft-rs       | dialect: RAFT_RS must not be given
            raft-address=127.0.0.1:0 jion=x                | join
            """)
    void wrongPropertiesAreNamed(String properties, String error) {
        bare.withPropertyValues(("coracle.store." + properties.replace(" ", " coracle.store.")).split(" ", -1))
                .run(context -> assertThat(new StartFailureAnalyzer()
                                .analyze(context.getStartupFailure())
                                .getDescription())
                        .startsWith("the store failed to start: ")
                        .contains("coracle.store." + error));
    }

    @Test
    void aSecondGroupNeedsItsOwnPortAndDirectory(@TempDir Path folder) {
        String address = Ports.address();
        ApplicationContextRunner both = member.withBean(Sum.class)
                .withPropertyValues("coracle.raft-address=" + address, "coracle.data-directory=" + folder);
        both.withPropertyValues("coracle.store.raft-address=" + address)
                .run(context -> assertThat(context).getFailure().hasMessageContaining("a port of its own"));
        both.withPropertyValues(
                        "coracle.store.in-memory=false", "coracle.store.data-directory=" + folder.resolve("store"))
                .run(context -> assertThat(context).getFailure().hasMessageContaining("a directory beside that one"));
    }

    @Test
    void editorsKnowTheProperties() throws Exception {
        Path classes = Path.of(ConfigurableRaftGroup.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        assertThat(classes.resolve("META-INF/spring-configuration-metadata.json"))
                .content()
                .contains(
                        "\"coracle.host.enabled\"",
                        "\"coracle.host.shards\"",
                        "\"coracle.store.lease-ttl\"",
                        "\"coracle.store.raft-address\"",
                        "\"coracle.store.ssl.bundle\"",
                        "\"coracle.store.client.addresses\"");
    }
}
