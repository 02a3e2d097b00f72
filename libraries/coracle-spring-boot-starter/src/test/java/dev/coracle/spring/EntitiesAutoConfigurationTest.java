package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;

import dev.coracle.Codec;
import dev.coracle.Consistency;
import dev.coracle.GroupStatus;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.RaftException;
import dev.coracle.RaftHost;
import dev.coracle.Shards;
import dev.coracle.effects.Once;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Refusal;
import dev.coracle.entities.TestEntities;
import dev.coracle.node.text.Reason;
import dev.coracle.testsupport.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ContextConsumer;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

@Timeout(120)
@Tag("slow")
@Tag("jdk")
class EntitiesAutoConfigurationTest {
    sealed interface NoteRequest {}

    record Write(String text) implements NoteRequest, Command<String, String> {
        @Override
        public String run(Entity<String> note) {
            switch (text) {
                case "read" -> note.state();
                case "send" -> note.send(NOTES, "", this);
                case "refuse" -> throw new Refusal("rude", "be polite");
                case "throw" -> throw new IllegalStateException("secret");
                default -> note.create(text);
            }
            return text;
        }
    }

    sealed interface CountRequest {}

    record Count() implements CountRequest, Command<Long, Long> {
        @Override
        public Long run(Entity<Long> count) {
            count.set(count.exists() ? count.state() + 1 : 1);
            return count.state();
        }
    }

    static final EntityType<String> NOTES = EntityType.of("notes", String.class, NoteRequest.class);
    static final EntityType<Long> COUNTS = EntityType.of("pageCounts", Long.class, CountRequest.class);

    static class Types {
        @Bean
        EntityType<String> first() {
            return NOTES;
        }

        @Bean
        EntityType<Long> second() {
            return COUNTS;
        }
    }

    record Caller(Entities<String> notes, Entities<Long> counts) {}

    record Shop(Shards<Long, Long> shards) {}

    private static final String[] HOST = {
        "coracle.host.enabled=true",
        "coracle.raft-address=127.0.0.1:0",
        "coracle.in-memory=true",
        "coracle.segment-bytes=4MB",
        "coracle.tick-interval=20ms",
        "coracle.request-timeout=30s",
        "coracle.host.entity-shards.notes=2"
    };

    private final WebApplicationContextRunner bare = new WebApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    RaftHostAutoConfiguration.class,
                    RaftClientAutoConfiguration.class,
                    EntitiesAutoConfiguration.class,
                    RaftWebAutoConfiguration.class,
                    UnusedSettingsAutoConfiguration.class));
    private final WebApplicationContextRunner application =
            bare.withBean(Caller.class).withUserConfiguration(Types.class);

    @Test
    void eachTypeIsInjectedByItsStateOnAHostAndInAClientThatStartedBefore() {
        String address = "127.0.0.1:" + Ports.free();
        var host = application
                .withBean(
                        GroupType.class, () -> GroupType.of("carts", group -> new Sum(), Codec.int64(), Codec.int64()))
                .withBean(Shop.class)
                .withPropertyValues(HOST)
                .withPropertyValues(
                        "coracle.raft-address=" + address,
                        "coracle.host.entity-shards.pageCounts=1",
                        "coracle.host.shards.carts=1",
                        "coracle.keep-keys=1h");
        try (Warnings warnings = new Warnings()) {
            application
                    .withPropertyValues("coracle.client.addresses=" + address, "coracle.request-timeout=30s")
                    .run(client -> {
                        Caller remote = client.getBean(Caller.class);
                        Entities<Long> patient = remote.counts.withTimeout(Duration.ofMinutes(1));
                        host.run(context -> {
                            Caller local = context.getBean(Caller.class);
                            local.notes.of("a").call(new Write("hello")).join();
                            assertThat(local.counts.of("a").call(new Count()).join())
                                    .isEqualTo(1);
                            assertThat(patient.of("a").call(new Count()).join()).isEqualTo(2);
                            assertThat(remote.notes.list("", 9).join().values()).containsExactly("hello");
                            for (Caller caller : List.of(local, remote)) {
                                Entities<String> stale = caller.notes.withConsistency(Consistency.STALE);
                                assertThat(stale.of("a").find().join()).contains("hello");
                                assertThat(stale.of("a")
                                                .await("hello"::equals, Duration.ofMinutes(1))
                                                .join())
                                        .isEqualTo("hello");
                                assertThatThrownBy(() -> stale.where("text", ""))
                                        .hasMessageContaining("String is not a record");
                            }
                            assertThat(context.getBean(RaftHost.class).status().groups())
                                    .extracting(GroupStatus::name)
                                    .containsExactlyInAnyOrder("notes/0", "notes/1", "pageCounts/0", "carts/0");
                        });
                    });
            assertThat(warnings.lines)
                    .filteredOn(line -> line.contains("coracle."))
                    .containsExactly(
                            "coracle.keep-keys has no effect on the entities [notes, pageCounts]; use EntityType.keepKeys");
        }
    }

    /** Swaps the states and commands of the two types. */
    static class ChangedTypes {
        @Bean
        EntityType<Long> first() {
            return EntityType.of(NOTES.name(), Long.class, CountRequest.class);
        }

        @Bean
        EntityType<String> second() {
            return EntityType.of(COUNTS.name(), String.class, NoteRequest.class);
        }
    }

    static class DeclaresSecondType {
        @Bean
        RaftHostCustomizer shards(ApplicationContext context) {
            return builder -> context.getBean("second", EntityType.class).addTo(builder, 1);
        }
    }

    @Test
    void thePropertyThatTheErrorPrintsAcceptsTheChangesOfSeveralTypesInOneStart(@TempDir Path folder) {
        var host = bare.withBean(Caller.class)
                .withPropertyValues(HOST)
                .withPropertyValues(
                        "coracle.raft-address=127.0.0.1:" + Ports.free(),
                        "coracle.in-memory=false",
                        "coracle.data-directory=" + folder,
                        "coracle.host.entity-shards.notes=1")
                .withUserConfiguration(DeclaresSecondType.class);
        AtomicInteger keys = new AtomicInteger();
        ContextConsumer<ApplicationContext> useBothTypes = context -> {
            String key = "k" + keys.incrementAndGet();
            Caller caller = context.getBean(Caller.class);
            assertThat(caller.notes.of(key).call(new Write("hello")).join()).isEqualTo("hello");
            assertThat(caller.counts.of(key).call(new Count()).join()).isOne();
        };
        host.withUserConfiguration(Types.class).run(useBothTypes);

        var changed = host.withUserConfiguration(ChangedTypes.class);
        AtomicReference<String> advice = new AtomicReference<>();
        changed.run(context -> {
            String error = NestedExceptionUtils.getMostSpecificCause(context.getStartupFailure())
                    .getMessage();
            assertThat(error).contains("\"notes\"", "\"pageCounts\"");
            advice.set(error.replaceFirst("(?s).*?start once with (\\S+) set to (\\S+).*", "$1=$2"));
        });
        assertThat(advice.get()).startsWith("coracle.accept-codec-shape=shape-");
        changed.withPropertyValues(advice.get()).run(useBothTypes);
        changed.run(useBothTypes);
    }

    @Test
    void aClientWithoutHostsIsToldToTryAgain() {
        application
                .withPropertyValues(
                        "coracle.client.addresses=127.0.0.1:" + Ports.free(), "coracle.request-timeout=50ms")
                .run(context -> assertThatThrownBy(
                                () -> context.getBean(Caller.class).notes.of("a"))
                        .isInstanceOfSatisfying(
                                RaftException.class,
                                e -> assertThat(e.certainty()).isEqualTo(RaftException.Certainty.RETRY)));
    }

    @Test
    void aCustomizerMayDeclareATypeWithFurtherSettings() {
        var host = application.withPropertyValues(HOST);
        host.withBean(
                        RaftHostCustomizer.class,
                        () -> builder ->
                                builder.shards(COUNTS.name(), COUNTS.groupType().maxEffectBytes(8 << 20), 1))
                .run(context -> assertThat(context.getBean(Caller.class)
                                .counts
                                .of("a")
                                .call(new Count())
                                .join())
                        .isEqualTo(1));
        host.withBean(RaftHostCustomizer.class, () -> builder -> {})
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("entity-shards.pageCounts: is missing"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            in-memory=true                                 | bean first failed to start: it needs hosts; set coracle.host.enabled
            host.enabled=true host.shards.notes=2          | coracle.host.entity-shards.notes: is missing
            host.enabled=true host.entity-shards.notes=0   | coracle.host.entity-shards.notes: 0 must be at least 1
            host.enabled=true host.entity-shards.note=2    | an EntityType bean, which is one of [notes, pageCounts]
            client.addresses=                              | coracle.client.addresses: there must be at least one
            client.addresses=127.0.0.1:9 request-timeout=0 | coracle.request-timeout: PT0S must be
            client.addresses=127.0.0.1:9 ssl.bundle=own    | SslBundles
            """)
    void aWrongPropertyIsNamed(String properties, String error) {
        application
                .withPropertyValues(("coracle." + properties.replace(" ", " coracle.")).split(" "))
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining(error));
    }

    static class Own {
        @Bean
        Entities<String> inMemory() {
            return TestEntities.of(NOTES).entities(NOTES);
        }
    }

    @Test
    void theApplicationsOwnBeanReplacesOnlyThatOfItsType() {
        var own = bare.withUserConfiguration(Types.class, Own.class);
        own.withPropertyValues("coracle.client.addresses=127.0.0.1:9")
                .run(context ->
                        assertThat(context).getBeanNames(Entities.class).containsExactly("inMemory", "secondEntities"));
        own.withPropertyValues("coracle.enabled=false")
                .run(context ->
                        assertThat(context).hasSingleBean(Entities.class).hasSingleBean(EntityExceptionAdvice.class));
    }

    @Test
    void typesWithoutADeclaredStateAreKnownByName() {
        bare.withBean("notes", EntityType.class, () -> NOTES)
                .withInitializer(context -> context.getBeanFactory().registerSingleton("counts", COUNTS))
                .withPropertyValues("coracle.client.addresses=127.0.0.1:9")
                .run(context -> assertThat(context)
                        .getBeanNames(Entities.class)
                        .containsExactly("notesEntities", "countsEntities"));
    }

    @Test
    void applicationsWithoutEntitiesGetNothingOfThem() {
        bare.run(context -> assertThat(context).doesNotHaveBean(RaftExceptionAdvice.class));
        bare.withClassLoader(new FilteredClassLoader("dev.coracle.entities"))
                .withPropertyValues("coracle.client.addresses=127.0.0.1:9")
                .run(context -> assertThat(context)
                        .hasSingleBean(RaftExceptionAdvice.class)
                        .doesNotHaveBean(EntityExceptionAdvice.class)
                        .doesNotHaveBean(HostClient.class));
    }

    @RestController
    record Notes(Entities<String> notes) {
        @GetMapping("/write")
        String write(@RequestParam String key, @RequestParam String text) {
            if (text.isEmpty()) {
                throw new Refusal("empty", "write something");
            }
            return notes.of(key)
                    .call(new Write(text), Once.key(text.substring(0, 1)))
                    .join();
        }

        @GetMapping("/list")
        Object list(@RequestParam String after) {
            return notes.list(after, 9).join();
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            /write?key=b&text=read   | 404 | "code":"not-found"
            /write?key=a&text=again  | 409 | "code":"exists"
            /write?key=a&text=hi     | 409 | "code":"key-reused"
            /write?key=a&text=refuse | 422 | "code":"rude"
            /write?key=a&text=refuse | 422 | "detail":"be polite"
            /write?key=a&text=       | 422 | "code":"empty"
            /write?key=a&text=throw  | 500 | "kind":"APPLICATION"
            /write?key=LONG&text=x   | 400 | 257 bytes
            /write?key=a&text=send   | 400 | 0 bytes
            /list?after=LONG         | 400 | 257 bytes
            """)
    void aFailureHasItsStatusAndOnlyAnExceptionIsLogged(String path, int status, String part) throws Exception {
        Notes controller = new Notes(new Own().inMemory());
        controller.write("a", "hello");
        try (Warnings warnings = new Warnings()) {
            var answer = MockMvcBuilders.standaloneSetup(controller)
                    .setControllerAdvice(new EntityExceptionAdvice())
                    .build()
                    .perform(get(path.replace("LONG", "k".repeat(257))))
                    .andReturn()
                    .getResponse();
            assertThat(answer.getStatus()).isEqualTo(status);
            assertThat(answer.getContentAsString()).contains(part).doesNotContain("secret", "Exception");
            assertThat(warnings.lines.isEmpty()).isEqualTo(status != 500);
        }
    }

    @Test
    void aCommandThatHangsIsAFaultOfTheServer() {
        var hung = new RaftException(
                RaftException.Kind.REFUSED,
                RaftException.Certainty.NOT_DONE,
                null,
                "the call has hung the state machine",
                null,
                Reason.HUNG_CALL);
        assertThat(new EntityExceptionAdvice().report(hung).getStatus()).isEqualTo(500);
    }
}
