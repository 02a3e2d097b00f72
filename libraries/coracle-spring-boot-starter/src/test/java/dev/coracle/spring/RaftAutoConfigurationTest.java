package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.coracle.ClusterKind;
import dev.coracle.Codec;
import dev.coracle.Proposer;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.RaftException;
import dev.coracle.RaftListener;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import dev.coracle.metrics.MemberObserver;
import dev.coracle.node.StorageObserver;
import dev.coracle.testsupport.Keytool;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundleRegistry;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.SslStoreBundle;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

class RaftAutoConfigurationTest {
    private final ApplicationContextRunner bare = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    SslAutoConfiguration.class,
                    RaftAutoConfiguration.class,
                    RaftClientAutoConfiguration.class,
                    RaftActuatorAutoConfiguration.class,
                    RaftWebAutoConfiguration.class));
    private final ApplicationContextRunner member = bare.withUserConfiguration(SumMachine.class)
            .withPropertyValues(
                    "coracle.raft-address=127.0.0.1:0", "coracle.in-memory=true", "coracle.tick-interval=40ms");

    @Configuration(proxyBeanMethods = false)
    static class SumMachine {
        @Bean
        Sum sum() {
            return new Sum();
        }

        @Bean
        Caller caller(Raft<Long, Long, Sum> raft) {
            return new Caller(raft);
        }
    }

    /** A bean that uses the member with its types. */
    record Caller(Raft<Long, Long, Sum> raft) {
        long add(long number) {
            return raft.propose(number).join();
        }
    }

    @Test
    void publishesAttributes() {
        member.withPropertyValues("server.port=8080", "coracle.attributes.api=first:${server.port}")
                .run(context -> {
                    Raft<?, ?, ?> raft = context.getBean(Raft.class);
                    assertThat(raft.awaitLeader().thenCompose(raft::attributes).join())
                            .containsExactly(Map.entry("api", "first:8080"));
                });
    }

    @Test
    void aStateMachineAndTwoPropertiesAreAMemberThatStopsWithTheContext() {
        Raft<?, ?, ?>[] seen = new Raft<?, ?, ?>[1];
        member.run(context -> {
            Caller caller = context.getBean(Caller.class);
            assertThat(caller.add(40)).isEqualTo(40);
            assertThat(caller.add(2)).isEqualTo(42);
            seen[0] = caller.raft();
        });
        assertThat(seen[0].stopped()).isCompletedWithValueMatching(why -> why.kind() == StopReason.Kind.CLOSED);
    }

    @Test
    void aMisspelledJoinBeginsNoCluster() {
        member.withPropertyValues("coracle.jion=127.0.0.1:8")
                .run(context ->
                        assertThat(context).getFailure().hasMessageContainingAll("coracle.jion", "see coracle.join"));
    }

    @Test
    void aCustomizerMayHaveItsOwnProperties() {
        member.withPropertyValues("coracle.tls.certificate=member.pem")
                .withBean(RaftCustomizer.class, () -> builder -> {})
                .run(context -> assertThat(context).hasNotFailed());
    }

    static final class VersionsOfObjects implements CommandVersions<Object> {
        @Override
        public int neededBy(Object command) {
            return 2;
        }
    }

    @Test
    void commandVersionsOfAnotherTypeAreNotIgnored() {
        member.withBean(VersionsOfObjects.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContaining("declare it as CommandVersions<java.lang.Long>"));
    }

    @Test
    void aNamedApplicationRefusesTheClientsOfAnother() {
        member.withPropertyValues("coracle.application-name=shop").run(context -> {
            try (var client = RaftClient.builder(Codec.int64(), Codec.int64())
                    .kind(ClusterKind.application("billing"))
                    .addresses(context.getBean(Raft.class).raftAddress())
                    .open()) {
                assertThat(RaftException.of(catchThrowable(client.propose(1L)::join)))
                        .hasMessageContainingAll("shop", "billing");
            }
        });
    }

    @Test
    void aMemberStartsThoughBeansAreLazy() {
        member.withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
                .run(context -> assertThat(context.getBeanFactory().containsSingleton("raft"))
                        .isTrue());
    }

    @Test
    void withoutAStateMachineOrWhenDisabledThereIsNoMember() {
        bare.run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(Raft.class));
        bare.withBean(Sum.class)
                .withPropertyValues("coracle.enabled=false")
                .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(Raft.class));
    }

    @Test
    void neitherMicrometerNorSpringWebIsNeeded() {
        member.withClassLoader(
                        new FilteredClassLoader("io.micrometer", "org.springframework.http", "org.springframework.web"))
                .run(context -> assertThat(context.getBean(Caller.class).add(1)).isEqualTo(1));
    }

    @Test
    void errorsNameThePropertyTheValueAndTheRule() {
        assertThat(failure("coracle.raft-address=7000", "coracle.in-memory=true"))
                .isEqualTo("the Raft member failed to start: coracle.raft-address: 7000 must be host:port");
        assertThat(failure("coracle.raft-address=127.0.0.1:0"))
                .endsWith(
                        ": coracle.data-directory: is missing; set it, or set coracle.in-memory for a member that persists nothing");
        assertThat(failure("coracle.max-entry-bytes=9MB"))
                .endsWith(": coracle.max-entry-bytes: 9437184 must be from 1 to 8388608");
        assertThat(failure("coracle.application-version=-1")).contains("coracle.application-version: -1");
        assertThat(failure("coracle.skip-entry=7")).contains("coracle.skip-entry: ");
        assertThat(failure("coracle.segment-bytes=3GB"))
                .endsWith(": coracle.segment-bytes: 3221225472B must be less than 2GB");
        for (String removed : List.of("coracle.bootstrap=127.0.0.1:1", "coracle.bootstrap[0]=127.0.0.1:1")) {
            assertThat(failure(removed, "coracle.join=127.0.0.1:2"))
                    .contains("coracle.bootstrap: is no longer a setting of Coracle. Set coracle.founders");
        }
        assertThat(failure("coracle.founders=127.0.0.1:1", "coracle.members.1=127.0.0.1:2"))
                .contains("coracle.founders: [127.0.0.1:1] must not be given with coracle.members");
        assertThat(failure("coracle.founders=127.0.0.1:1,127.0.0.1:1"))
                .contains("coracle.founders: duplicate address 127.0.0.1:1");
        assertThat(failure("coracle.founders=")).contains("coracle.founders: give the address of at least one member");
    }

    /** What the application prints when it does not start. */
    private String failure(String... properties) {
        FailureAnalysis[] analysis = new FailureAnalysis[1];
        bare.withBean(Sum.class).withPropertyValues(properties).run(context -> {
            assertThat(context).getFailure().isInstanceOf(BeanCreationException.class);
            analysis[0] = new StartFailureAnalyzer().analyze(context.getStartupFailure());
        });
        return analysis[0].getDescription();
    }

    /** Options that no file can hold are set by a {@link RaftCustomizer}, a bean of their type, or {@code coracle.ssl}. */
    @Test
    void everyOtherOptionOfTheBuilderHasAProperty() {
        Set<String> byOtherMeans = Set.of(
                "settingNames",
                // By the property applicationName.
                "kind",
                // By the property attributes.
                "attribute",
                // By the property client.repeatLostQueries.
                "repeatLostQueries",
                "logStore",
                "formatter",
                "snapshotFormatter",
                "commandCheck",
                "commandVersion",
                "addsNoEffects",
                "stateCodec",
                "callbackExecutor",
                "storageObserver",
                "requestObserver",
                "listener",
                "applicationRunning",
                "publisher",
                "backupEvery",
                "backupDirectory",
                "backupKeep",
                "backupTarget",
                "bootstrap",
                "tls");
        Set<String> options = new TreeSet<>();
        for (Method method : RaftBuilder.class.getMethods()) {
            if (method.getReturnType() == RaftBuilder.class && !byOtherMeans.contains(method.getName())) {
                options.add(method.getName());
            }
        }
        assertThat(Arrays.stream(RaftProperties.class.getRecordComponents()).map(part -> part.getName()))
                .containsAll(options);
    }

    @Test
    void customizersObserversAndListenersReachTheBuilder() {
        CompletableFuture<Long> led = new CompletableFuture<>();
        RaftListener listener = new RaftListener() {
            @Override
            public void onLeadershipGained(long term) {
                led.complete(term);
            }
        };
        StorageObserver observer = new StorageObserver() {};
        member.withBean(StorageObserver.class, () -> observer)
                .withBean(RaftListener.class, () -> listener)
                .withUserConfiguration(ShortCommands.class)
                .run(context -> {
                    assertThat(led).succeedsWithin(20, TimeUnit.SECONDS);
                    assertThat(context).doesNotHaveBean(MemberObserver.class);
                    assertThat(context.getBean(Caller.class).raft().propose(1L))
                            .failsWithin(20, TimeUnit.SECONDS)
                            .withThrowableThat()
                            .withMessageContaining("must not exceed coracle.max-entry-bytes 4");
                });
    }

    @Configuration(proxyBeanMethods = false)
    static class ShortCommands {
        @Bean
        RaftCustomizer<Long, Long, Sum> shortCommands() {
            return builder -> builder.maxEntryBytes(4);
        }
    }

    /** Proposes as soon as its member leads. */
    static final class LeaderJob implements RaftListener {
        final CompletableFuture<Long> result = new CompletableFuture<>();
        private final Raft<Long, Long, Sum> raft;

        LeaderJob(Raft<Long, Long, Sum> raft) {
            this.raft = raft;
            // The event precedes the bean.
            raft.awaitLeader().join();
        }

        @Override
        public void onLeadershipGained(long term) {
            result.complete(raft.propose(7L).join());
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class LateJob {
        @Bean
        LeaderJob job(Raft<Long, Long, Sum> raft) {
            return new LeaderJob(raft);
        }
    }

    @Test
    void aListenerCanHaveTheMemberInjectedWhicheverIsCreatedFirst() {
        for (var runner : List.of(member.withBean(LeaderJob.class), member.withUserConfiguration(LateJob.class))) {
            runner.run(context -> assertThat(context.getBean(LeaderJob.class).result)
                    .succeedsWithin(20, TimeUnit.SECONDS)
                    .isEqualTo(7L));
        }
    }

    @Test
    void aTestOverridesTheDirectoryAndAJoinerOverridesTheMembers(@TempDir Path folder) {
        ApplicationContextRunner shared = member.withPropertyValues(
                "coracle.data-directory=" + folder,
                "coracle.members.8=127.0.0.1:1",
                "coracle.members.9=127.0.0.1:2",
                "coracle.id=9");
        shared.withPropertyValues("coracle.require-data=true").run(first -> {
            Caller founder = first.getBean(Caller.class);
            assertThat(founder.add(40)).isEqualTo(40);
            assertThat(folder).isEmptyDirectory();

            ApplicationContextRunner joiner = shared.withPropertyValues(
                    "coracle.in-memory=false",
                    "coracle.segment-bytes=64KB",
                    "coracle.learner=true",
                    "coracle.join=" + founder.raft().raftAddress());
            joiner.run(second -> assertThat(second.getBean(Caller.class).add(2)).isEqualTo(42));
            joiner.run(
                    restarted -> assertThat(restarted.getBean(Raft.class).id()).isEqualTo(2));
        });
    }

    record Outsider(
            RaftClient<Texts.Put, String> client,
            Proposer<Texts.Put, String> proposer,
            ObjectProvider<RaftClient<Texts.Put, String>> provider) {}

    @Test
    void addressesAreEnoughForAClientThatClosesWithTheContext() {
        bare.withBean(Texts.class)
                .withPropertyValues("coracle.raft-address=127.0.0.1:0", "coracle.in-memory=true")
                .run(server -> bare.withBean(Outsider.class)
                        .withPropertyValues(
                                "coracle.request-timeout=30s",
                                "coracle.client.addresses[0]="
                                        + server.getBean(Raft.class).raftAddress())
                        .run(context -> {
                            Outsider outsider = context.getBean(Outsider.class);
                            RaftClient<Texts.Put, String> client = outsider.client();
                            assertThat(client)
                                    .isSameAs(outsider.proposer())
                                    .isSameAs(outsider.provider().getObject());
                            assertThat(client.propose(new Texts.Put("hello")).join())
                                    .isNull();
                            assertThat(client.propose(new Texts.Put("bye")).join())
                                    .isEqualTo("hello");
                            context.close();
                            assertThat(client.propose(new Texts.Put("late"))).isCompletedExceptionally();
                        }));
        bare.withBean(Outsider.class)
                .withPropertyValues("coracle.client.addresses=7000")
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContaining("coracle.client.addresses: 7000 must be host:port"));
    }

    record RenamedPut(String line) {}

    record RenamedClient(RaftClient<RenamedPut, String> client) {}

    /** A later release of {@link Texts}. */
    static final class RenamedTexts implements StateMachine<RenamedPut, String> {
        @Override
        public String apply(RenamedPut command) {
            return command.line();
        }

        @Override
        public PinnedState snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.readAllBytes();
        }
    }

    @Test
    @Tag("slow")
    void aRenamedFieldFailsTheStartUntilThePropertyAcceptsIt(@TempDir Path folder) {
        ApplicationContextRunner stored =
                bare.withPropertyValues("coracle.raft-address=127.0.0.1:0", "coracle.data-directory=" + folder);
        stored.withBean(Texts.class).run(context -> assertThat(context).hasNotFailed());
        stored.withBean(RenamedTexts.class).run(refused -> {
            assertThat(refused).getFailure().hasMessageContaining("RenamedPut.line is in the place of text");
            String message = refused.getStartupFailure().getMessage();
            assertThat(message).contains("coracle.accept-codec-shape set to shape-");
            stored.withBean(RenamedTexts.class)
                    .withPropertyValues("coracle.accept-codec-shape=" + idIn(message))
                    .run(context -> assertThat(context).hasNotFailed());
        });
    }

    @Test
    @Tag("slow")
    void aClientWithARenamedFieldIsRefusedUntilThePropertyAcceptsIt() {
        bare.withBean(Texts.class)
                .withPropertyValues("coracle.raft-address=127.0.0.1:0", "coracle.in-memory=true")
                .run(server -> {
                    ApplicationContextRunner client = bare.withBean(RenamedClient.class)
                            .withPropertyValues(
                                    "coracle.request-timeout=30s",
                                    "coracle.client.addresses="
                                            + server.getBean(Raft.class).raftAddress());
                    Function<ApplicationContext, String> put = context -> context.getBean(RenamedClient.class)
                            .client()
                            .propose(new RenamedPut("hello"))
                            .join();
                    client.run(refused -> {
                        Throwable failure = catchThrowable(() -> put.apply(refused));
                        assertThat(failure).hasMessageContaining("RenamedPut.line is in the place of text");
                        client.withPropertyValues("coracle.accept-codec-shape=" + idIn(failure.getMessage()))
                                .run(context -> assertThat(put.apply(context)).isNull());
                    });
                });
    }

    private static String idIn(String refusal) {
        return refusal.replaceAll("(?s).*(shape-[0-9a-f]{8}).*", "$1");
    }

    /** Keeps the last text; its commands are records, and its results may be null. */
    static final class Texts implements StateMachine<Texts.Put, String> {
        record Put(String text) {}

        private transient String last;

        @Override
        public String apply(Put command) {
            String before = last;
            last = command.text();
            return before;
        }

        @Override
        public PinnedState snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.readAllBytes();
        }
    }

    @Test
    void beansAreTheCodecsOfTheirTypes() {
        bare.withUserConfiguration(TwoCodecs.class).run(context -> {
            CodecResolver codecs = new CodecResolver(context.getBeanFactory(), new Texts());
            assertThat(codecs.commands()).isSameAs(context.getBean("puts"));
            assertThat(codecs.results()).isSameAs(context.getBean("texts"));
        });
    }

    @Configuration(proxyBeanMethods = false)
    static class TwoCodecs {
        @Bean
        Codec<String> texts() {
            return Codec.utf8();
        }

        @Bean
        Codec<Texts.Put> puts() {
            return Codec.records(Texts.Put.class);
        }
    }

    @Test
    void typesThatTheFrameworkKnowsNeedNoCodec() {
        bare.run(context -> {
            CodecResolver codecs = new CodecResolver(context.getBeanFactory(), new Texts());
            Texts.Put put = new Texts.Put("a");
            assertThat(codecs.commands().decode(codecs.commands().encode(put))).isEqualTo(put);
            assertThat(codecs.results().decode(codecs.results().encode(null))).isNull();
            assertThat(codecs.results().decode(codecs.results().encode("b"))).isEqualTo("b");
        });
    }

    /** Leaves its types open, or has one that is no record. */
    static class Odd<C> implements StateMachine<C, Thread> {
        @Override
        public Thread apply(C command) {
            return Thread.currentThread();
        }

        @Override
        public PinnedState snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.readAllBytes();
        }
    }

    @Test
    void aTypeWithoutACodecIsNamed() {
        bare.run(context -> {
            assertThat(refusal(() -> new CodecResolver(context.getBeanFactory(), new Odd<String>()).commands()))
                    .contains("Odd does not specify the type of its commands");
            assertThat(refusal(() -> new CodecResolver(context.getBeanFactory(), new Odd<String>() {}).results()))
                    .startsWith("the results of the state machine need a bean of type Codec<java.lang.Thread>");
        });
    }

    private static String refusal(Runnable call) {
        try {
            call.run();
        } catch (IllegalArgumentException e) {
            return e.getMessage();
        }
        throw new AssertionError("nothing was refused");
    }

    record SumClient(RaftClient<Long, Long> client) {}

    @Test
    @Tag("slow")
    void membersAndClientsUseTheirBundleAndItsUpdates(@TempDir Path folder) throws Exception {
        Path keys = keyStore(folder, "member");
        ApplicationContextRunner secure = member.withPropertyValues(
                "coracle.ssl.bundle=members",
                "spring.ssl.bundle.jks.members.keystore.location=file:" + keys,
                "spring.ssl.bundle.jks.members.keystore.password=changeit",
                "spring.ssl.bundle.jks.members.keystore.type=PKCS12");
        secure.run(context -> assertThat(context)
                .getFailure()
                .rootCause()
                .hasMessageContaining("coracle.ssl.bundle: members must have a key store")
                .hasMessageContaining("and a trust store"));

        ApplicationContextRunner trusting = secure.withPropertyValues(
                "spring.ssl.bundle.jks.members.truststore.location=file:" + keys,
                "spring.ssl.bundle.jks.members.truststore.password=changeit",
                "spring.ssl.bundle.jks.members.truststore.type=PKCS12");
        trusting.run(first -> {
            String address = first.getBean(Caller.class).raft().raftAddress();
            assertThat(principal(first.getBean(SslBundles.class).getBundle("members"), address))
                    .isEqualTo("CN=member");
            trusting.withBean(SumClient.class)
                    .withPropertyValues("coracle.join=" + address, "coracle.client.addresses=" + address)
                    .run(second -> {
                        assertThat(second.getBean(Caller.class).add(42)).isEqualTo(42);
                        assertThat(second.getBean(SumClient.class)
                                        .client()
                                        .propose(1L, Duration.ofSeconds(30))
                                        .join())
                                .isEqualTo(43);
                    });

            KeyStore store = KeyStore.getInstance(keyStore(folder, "renewed").toFile(), "changeit".toCharArray());
            SslBundle renewed = SslBundle.of(SslStoreBundle.of(store, "changeit", store));
            SslBundleRegistry registry = first.getBean(SslBundleRegistry.class);
            SslBundle old = first.getBean(SslBundles.class).getBundle("members");
            registry.updateBundle("members", SslBundle.of(SslStoreBundle.of(store, "changeit", null)));
            assertThat(principal(old, address)).isEqualTo("CN=member");
            registry.updateBundle("members", renewed);
            assertThat(principal(renewed, address)).isEqualTo("CN=renewed");
        });
    }

    static Path keyStore(Path folder, String name) throws Exception {
        // A certificate that signs itself is an authority, too.
        return Keytool.selfSigned(folder.resolve(name + ".p12"), "changeit", "member", name);
    }

    /** The name in the certificate of the member at an address. */
    static String principal(SslBundle bundle, String address) throws Exception {
        String[] hostAndPort = address.split(":");
        try (SSLSocket socket = (SSLSocket) bundle.createSslContext()
                .getSocketFactory()
                .createSocket(hostAndPort[0], Integer.parseInt(hostAndPort[1]))) {
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setApplicationProtocols(new String[] {"coracle"});
            socket.setSSLParameters(parameters);
            return socket.getSession().getPeerPrincipal().getName();
        }
    }

    @Test
    void healthAndMetricsShowTheMember() {
        member.run(context -> {
            Caller caller = context.getBean(Caller.class);
            caller.add(1);
            assertThat(health(context)).startsWith("UP").contains("leader=1");

            SimpleMeterRegistry registry = new SimpleMeterRegistry();
            context.getBeansOfType(MeterBinder.class).values().forEach(binder -> binder.bindTo(registry));
            assertThat(registry.get("etcd.server.is.leader").gauge().value()).isEqualTo(1);
            assertThat(registry.get("etcd.server.proposals.applied")
                            .functionCounter()
                            .count())
                    .isPositive();

            // The second command is answered after the first one was measured.
            caller.add(1);
            caller.add(1);
            assertThat(registry.get("coracle.apply.duration").timer().count()).isPositive();
            assertThat(registry.get("coracle.elections").functionCounter().count())
                    .isPositive();

            caller.raft().close();
            assertThat(health(context)).startsWith("DOWN").contains("stopped=it was closed");
            assertThat(registry.get("etcd.server.has.leader").gauge().value()).isZero();
        });
        member.withPropertyValues("management.health.coracle.enabled=false")
                .run(context -> assertThat(context).doesNotHaveBean("coracleHealthIndicator"));
    }

    /** The health as text, since its class is another one in Spring Boot 4. */
    private static String health(ApplicationContext context) throws ReflectiveOperationException {
        Object indicator = context.getBean("coracleHealthIndicator");
        Method health = indicator.getClass().getMethod("health");
        health.setAccessible(true);
        return String.valueOf(health.invoke(indicator));
    }
}
