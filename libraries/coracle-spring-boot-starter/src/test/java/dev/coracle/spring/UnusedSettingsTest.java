package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.ClusterClient;
import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.RaftListener;
import dev.coracle.RequestObserver;
import dev.coracle.effects.Publisher;
import dev.coracle.effects.Topic;
import dev.coracle.node.StorageObserver;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.lang.reflect.Field;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.test.util.ReflectionTestUtils;

/** Each property and each kind of bean takes effect, fails the start, or gets a warning. */
@Timeout(120)
@Tag("slow")
@Tag("jdk")
class UnusedSettingsTest {
    private static final GroupType<Long, Long, Sum> CARTS =
            GroupType.of("carts", group -> new Sum(), Codec.int64(), Codec.int64());
    private static final Path TLS_FILE =
            Path.of("../../libraries/coracle-framework/src/test/resources/tls/shared-old.pem");
    private static final String OWN =
            "raft-address=127.0.0.1:0 in-memory=true segment-bytes=1MB tick-interval=20ms request-timeout=30s";

    /** A value for each property, other than its default. */
    private static final List<String> VALUES = List.of("""
            raft-address=127.0.0.1:9 advertise-address=127.0.0.1:9 data-directory=unused in-memory=true founders=127.0.0.1:9
            members.1=127.0.0.1:9 id=7 join=127.0.0.1:9 replaces=7 learner=true require-data=true
            remove-lost-after=7m minimum-members=7 attributes.api=x
            ignore-cluster=7 cluster-name=x application-name=x dialect=raft-rs priority=7 request-timeout=7s tick-interval=7ms
            election-ticks=7 heartbeat-ticks=7 snapshot-entries=7 snapshot-bytes=7MB snapshot-interval=7s catch-up-entries=7
            max-snapshot-transfers=7 snapshot-bytes-per-second=7MB segment-bytes=7MB max-entry-bytes=7MB max-pending-bytes=7MB
            daemon-threads=false application-version=7 rollback-window=7h effects-since=7 max-effect-bytes=7MB keep-keys=7h
            backup.keep=3 accept-codec-shape=shape-1a2b3c4d skip-entry=7:7 certificate-roles=true ssl.bundle=missing
            tls-file=missing insecure=true client.repeat-lost-queries=false""".split("\\s+"));

    private static final List<String> OTHER_VALUES = List.of(
            "host.shards.missing=2",
            "host.entity-shards.missing=2",
            "host.zone=?",
            "host.leader-zone=?",
            "host.created-types=missing",
            "host.repair=true",
            "host.task-handover-timeout=-1s",
            "store.lease-ttl=1ms",
            "store.process-name=" + "x".repeat(201));

    enum Shape {
        MEMBER(OWN, "codec versions listener customizer publisher addsNoEffects storage requests"),
        MACHINE_ON_HOST(
                OWN + " host.enabled=true",
                "codec versions listener publisher addsNoEffects storage requests type hostCustomizer"),
        TYPES_ON_HOST(OWN + " host.enabled=true", "publisher storage requests type hostCustomizer"),
        CLIENT("client.addresses=127.0.0.1:9", "codec versions requests"),
        STORE("store." + OWN.replace(" ", " store."), "requests"),
        STORE_CLIENT("store.client.addresses=127.0.0.1:9", "requests"),
        STORE_ON_HOST(OWN + " host.enabled=true store.enabled=true", "publisher storage requests type hostCustomizer");

        final String properties;
        final String usedBeans;

        Shape(String properties, String usedBeans) {
            this.properties = properties;
            this.usedBeans = usedBeans;
        }

        ApplicationContextRunner application() {
            ApplicationContextRunner runner = new ApplicationContextRunner()
                    .withConfiguration(AutoConfigurations.of(
                            RaftAutoConfiguration.class,
                            RaftHostAutoConfiguration.class,
                            RaftClientAutoConfiguration.class,
                            StoreAutoConfiguration.class,
                            UnusedSettingsAutoConfiguration.class))
                    .withPropertyValues(("coracle." + properties.replace(" ", " coracle.")).split(" "));
            return switch (this) {
                case MEMBER, MACHINE_ON_HOST ->
                    runner.withBean(PublisherBeanTest.Announcer.class, PublisherBeanTest.Announcer::new);
                case TYPES_ON_HOST -> runner.withBean(GroupType.class, () -> CARTS);
                case CLIENT -> runner.withBean(Remote.class);
                default -> runner;
            };
        }
    }

    record Remote(RaftClient<Long, Long> client) {}

    private final Warnings warnings = new Warnings();

    @AfterEach
    void stopListening() {
        warnings.close();
    }

    @Test
    void eachPropertyHasAValueHere() {
        Map.of("", RaftProperties.class, "host.", HostProperties.class, "store.", StoreProperties.class)
                .forEach((prefix, type) -> {
                    for (RecordComponent setting : type.getRecordComponents()) {
                        String name = ConfigurableRaftGroup.APPLICATION.nameOf(prefix + setting.getName());
                        assertThat(Stream.concat(VALUES.stream(), OTHER_VALUES.stream()))
                                .as(name)
                                .anyMatch(value ->
                                        name.endsWith(".enabled") || ("coracle." + value).matches(name + "[.=].*"));
                    }
                });
    }

    @ParameterizedTest
    @EnumSource
    @Tag("boot-3")
    void noPropertyIsIgnoredInSilence(Shape shape) {
        boolean hasStore = shape.name().startsWith("STORE");
        List<String> values = new ArrayList<>(VALUES);
        VALUES.forEach(value -> values.add("store." + value));
        values.addAll(OTHER_VALUES);
        // A property of the store asks for one, which is another shape. RaftHostAutoConfigurationTest has the host's
        // files.
        values.removeIf(value -> (!hasStore && value.startsWith("store."))
                || (shape.name().endsWith("HOST") && value.matches("(data-directory|in-memory|store.raft-address)=.*"))
                || (shape == Shape.MACHINE_ON_HOST && value.startsWith("host.repair"))
                || (shape.name().matches("CLIENT|STORE|STORE_CLIENT") && value.startsWith("insecure")));
        shape.application().run(context -> {
            assertThat(warnings.lines).noneMatch(line -> line.contains("no effect") || line.contains("does not use"));
            var beans = context.getBeanFactory();
            String defaults = settingsOf(shape, new MockEnvironment());
            for (String value : values) {
                MockEnvironment given = new MockEnvironment();
                TestPropertyValues.of("coracle." + value).applyTo(given);
                if (new UnusedPropertyDetector(AutoConfiguredComponents.of(beans), beans, given)
                                .warnings()
                                .isEmpty()
                        && settingsOf(shape, given).equals(defaults)) {
                    shape.application()
                            .withPropertyValues("coracle." + value)
                            .run(other -> assertThat(other).as(value).hasFailed());
                }
            }
        });
    }

    /** What the builders of a shape get from the properties, or the reason why they refuse them. */
    private static String settingsOf(Shape shape, MockEnvironment given) {
        ConfigurableRaftGroup group = shape == Shape.STORE || shape == Shape.STORE_CLIENT
                ? ConfigurableRaftGroup.STORE
                : ConfigurableRaftGroup.APPLICATION;
        TestPropertyValues.of(group.nameOf("client.addresses") + "=127.0.0.1:9").applyTo(given);
        RaftProperties properties = Binder.get(given).bindOrCreate(group.prefix(), RaftProperties.class);
        try {
            if (shape == Shape.MEMBER || shape == Shape.STORE) {
                var member = Raft.builder(new Sum(), Codec.int64(), Codec.int64());
                properties.applyTo(member, group);
                return describe(field(member, "settings"), shape);
            } else if (shape == Shape.CLIENT || shape == Shape.STORE_CLIENT) {
                var client = RaftClient.builder(Codec.int64(), Codec.int64());
                properties.applyTo(client, group);
                return describe(client, shape);
            }
            RaftHostBuilder host = RaftHost.builder();
            HostPropertiesMapper.applyTo(host, properties);
            StorePropertyValidator.runOnHost(given);
            RaftProperties store = Binder.get(given).bindOrCreate(StoreProperties.PREFIX, RaftProperties.class);
            var type = shape == Shape.MACHINE_ON_HOST
                    ? HostPropertiesMapper.ofApplication(CARTS, properties)
                    : HostPropertiesMapper.withSnapshots(CARTS, store);
            return describe(field(host, "settings"), shape)
                    + describe(field(field(type, "type"), "template"), shape)
                    + store.requestTimeout();
        } catch (IllegalArgumentException refusal) {
            return refusal.toString();
        }
    }

    /** Leaves out what a store overwrites or never reads, and the identities of objects. */
    private static String describe(Object settings, Shape shape) {
        String ignored = shape == Shape.STORE || shape == Shape.STORE_CLIENT
                ? "kind|maxEntryBytes|acceptCodecShape|keepKeys.*|.*[eE]ffect.*"
                : "";
        return Stream.of(settings.getClass().getDeclaredFields())
                .map(Field::getName)
                .filter(name -> !name.matches(ignored))
                .map(name -> name + "=" + field(settings, name))
                .filter(text -> !text.contains("@"))
                .toList()
                .toString();
    }

    private static Object field(Object holder, String name) {
        return ReflectionTestUtils.getField(holder, name);
    }

    @Configuration(proxyBeanMethods = false)
    static class EachKind {
        @Bean
        Codec<Long> codec() {
            return Codec.int64();
        }

        @Bean
        Codec<String> otherCodec() {
            return Codec.utf8();
        }

        @Bean
        CommandVersions<Long> versions() {
            return command -> 0;
        }

        @Bean
        AddsNoEffects<Long> addsNoEffects() {
            return command -> false;
        }

        @Bean
        RaftListener listener() {
            return new RaftListener() {};
        }

        @Bean
        PublisherBean<Long> publisher() {
            return PublisherBean.of(Topic.of("sums", Codec.int64()), Publisher.blocking(events -> {}));
        }

        @Bean
        StorageObserver storage() {
            return StorageObserver.NONE;
        }

        @Bean
        RequestObserver requests() {
            return (kind, group) -> null;
        }

        @Bean
        GroupType<Long, Long, Sum> type() {
            return GroupType.of("sums", group -> new Sum(), Codec.int64(), Codec.int64());
        }

        @Bean
        RaftHostCustomizer hostCustomizer() {
            return builder -> {};
        }
    }

    /** All beans are lazy here, so that one exists only if the starter has taken it. */
    @ParameterizedTest
    @EnumSource
    void aBeanIsEitherTakenOrNamedInAWarning(Shape shape) {
        List<String> names = new ArrayList<>(List.of(
                "codec versions addsNoEffects listener publisher storage requests type hostCustomizer".split(" ")));
        ApplicationContextRunner application = shape.application().withUserConfiguration(EachKind.class);
        if (shape != Shape.MACHINE_ON_HOST) {
            names.add("customizer");
            application = application.withBean("customizer", RaftCustomizer.class, () -> builder -> {});
        }
        if (shape != Shape.CLIENT) {
            names.add("otherCodec");
        }
        application
                .withInitializer(context -> context.addBeanFactoryPostProcessor(beans ->
                        names.forEach(name -> beans.getBeanDefinition(name).setLazyInit(true))))
                .run(context -> {
                    assertThat(names)
                            .filteredOn(context.getBeanFactory()::containsSingleton)
                            .containsExactlyInAnyOrder(shape.usedBeans.split(" "));
                    assertThat(names)
                            .filteredOn(name -> !warnings.lines.toString().contains("the bean " + name + " as"))
                            .containsExactlyInAnyOrder(shape.usedBeans.split(" "));
                    assertThat(warnings.lines.toString().contains("a PublisherBean has no effect"))
                            .isEqualTo(shape == Shape.TYPES_ON_HOST || shape == Shape.STORE_ON_HOST);
                });
    }

    @ParameterizedTest
    @CsvSource({"24h, PT24H", "1m, PT1M"})
    void typesWithoutARetentionTimeUseTheProperty(String property, Duration kept) {
        Shape.TYPES_ON_HOST
                .application()
                .withPropertyValues(
                        "coracle.keep-keys=" + property, "coracle.host.shards.carts=1", "coracle.host.leader-zone=a")
                .withBean(
                        RaftHostCustomizer.class,
                        () -> builder ->
                                builder.group("added", CARTS).group("own", CARTS.keepKeys(Duration.ofMinutes(10))))
                .run(context -> {
                    RaftHost host = context.getBean(RaftHost.class);
                    host.awaitLeaders(Duration.ofSeconds(60)).join();
                    assertThat(List.of("carts/0", "added", "own"))
                            .map(group -> field(
                                    field(
                                            ReflectionTestUtils.invokeMethod(
                                                    host.replica(group).orElseThrow(), "engine"),
                                            "settings"),
                                    "keepKeys"))
                            .containsExactly(kept, kept, Duration.ofMinutes(10));
                    assertThat(warnings.lines).noneMatch(line -> line.contains("coracle.keep-keys has no effect"));
                    assertThat(warnings.lines)
                            .anyMatch(line -> line.startsWith("coracle.host.leader-zone has no effect"));
                });
    }

    @Test
    void aMisspeltPropertyOfTheStoreGetsOneWarning() {
        Shape.STORE_CLIENT
                .application()
                .withPropertyValues("coracle.store.lease-tll=5s", "coracle.store.client.adresses=a")
                .run(context -> {
                    assertThat(warnings.lines)
                            .filteredOn(line -> line.contains("lease-tll"))
                            .hasSize(1);
                    assertThat(warnings.lines)
                            .filteredOn(line -> line.contains("adresses"))
                            .hasSize(1);
                });
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            STORE        | tls-file=a                         | Rename it to coracle.store.tls-file
            STORE        | ssl.bundle=a insecure=true         | Rename it to coracle.store.ssl.bundle
            STORE        | certificate-roles=true             | Rename it to coracle.store.certificate-roles
            STORE        | backup.every=24h                   | Rename it to coracle.store.backup.every
            STORE        | backup.keep=30 store.backup.keep=3 | Rename it to coracle.store.backup.keep
            STORE_CLIENT | tls-file=a                         | Rename it to coracle.store.tls-file
            STORE_CLIENT | store.backup.every=24h             | Set it on the members
            CLIENT       | backup.directory=a                 | the starter runs no member
            MEMBER       | tls-file=a store.raft-address=a:1  | Also set coracle.store.tls-file
            MEMBER       | backup.every=24h store.raft-address=a:1 | Also set coracle.store.backup.every
            """)
    void anIgnoredTlsOrBackupPropertyFailsTheStart(Shape shape, String properties, String advice) {
        with(shape, properties).run(context -> assertThat(context).getFailure().hasMessageContaining(advice));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            STORE  | tls-file=TLS store.tls-file=TLS backup.every=0
            STORE  | tls-file=TLS enabled=false
            CLIENT | tls-file=TLS certificate-roles=true
            MEMBER | tls-file=TLS insecure=true store.raft-address=127.0.0.1:0 store.in-memory=true
            """)
    void aTlsOrBackupPropertyThatLeavesNothingUnprotectedIsAccepted(Shape shape, String properties) {
        with(shape, properties.replace("TLS", TLS_FILE.toString()))
                .run(context -> assertThat(context).hasNotFailed());
    }

    private static ApplicationContextRunner with(Shape shape, String properties) {
        return shape.application().withPropertyValues(("coracle." + properties.replace(" ", " coracle.")).split(" "));
    }

    @Test
    void theStoresTlsPropertyWithoutAStoreFailsTheStart() {
        with(Shape.TYPES_ON_HOST, "store.ssl.bundle=cluster")
                .withClassLoader(new FilteredClassLoader("dev.coracle.store"))
                .run(context ->
                        assertThat(context).getFailure().hasMessageContaining("Rename it to coracle.ssl.bundle"));
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({"MEMBER", "TYPES_ON_HOST"})
    void theTlsFileSecuresThePort(Shape shape) {
        String address = Ports.address();
        var application = shape.application()
                .withPropertyValues("coracle.tls-file=" + TLS_FILE, "coracle.raft-address=" + address);
        application.run(context -> {
            assertThat(context).hasNotFailed();
            try (ClusterClient client =
                    ClusterClient.builder().addresses(address).tlsFile(TLS_FILE).open()) {
                // A JVM's first TLS handshake can exceed the fixed timeout of the client's first probe.
                Await.untilAsserted(() -> assertThat(client.status())
                        .succeedsWithin(Await.TIMEOUT)
                        .matches(reports -> reports.get(0).isAnswered()));
            }
        });
        for (String other : List.of("coracle.ssl.bundle", "coracle.certificate-roles")) {
            application
                    .withPropertyValues(other + "=true")
                    .run(context -> assertThat(context)
                            .getFailure()
                            .hasMessageContainingAll(other, "cannot be combined", "coracle.tls-file"));
        }
    }

    @Test
    void twoMachinesStartNoMemberAndSaySo() {
        Shape.MEMBER
                .application()
                .withBean("second", Sum.class, Sum::new)
                .withPropertyValues("coracle.keepkey=1h")
                .run(context -> assertThat(warnings.lines.toString())
                        .contains("coracle.raft-address", "the bean second as StateMachine", "coracle.keepkey"));
    }
}
