package dev.coracle.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.coracle.Codec;
import dev.coracle.GroupRestore;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.ValueStateMachine;
import dev.coracle.commands.ClusterCommand;
import dev.coracle.effects.Once;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityHost;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Table;
import dev.coracle.entities.Task;
import dev.coracle.metrics.MemberObserver;
import dev.coracle.metrics.RaftMetrics;
import dev.coracle.testsupport.Await;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

@Tag("slow")
@Timeout(120)
class EntitiesCommandTest {
    private static final String HOSTILE = "a\u001b[2J\nforged\u009b";
    private static final Task<Note, String> MAIL = Task.of("mail", String.class);
    private static final EntityType<Note> TYPE =
            EntityType.of("notes", Note.class, Request.class).replicas(1);
    private static final EntityType<Note> PRICED = EntityType.of("priced", Note.class, Request.class)
            .tables(Table.of("prices", Long.class, BigDecimal.class))
            .replicas(1);
    private static final EntityType<Note> MAILS =
            EntityType.of("mails", Note.class, Request.class).task(MAIL).replicas(1);
    private static final Semaphore FINISHED = new Semaphore(0);

    private static RaftHost host;

    record Note(String text) {}

    sealed interface Request extends Command<Note, Void> {}

    /** Leaves a pending timer, a parked timer, a parked message and one behind it. */
    record Begin() implements Request {
        @Override
        public Void run(Entity<Note> note) {
            note.set(new Note(HOSTILE));
            note.schedule("later", Instant.parse("2999-01-01T00:00:00Z"), new Finish());
            note.schedule("now", note.now(), new Fail());
            note.send(TYPE, note.key(), new Fail());
            note.send(TYPE, note.key(), new Finish());
            note.send(TYPE, "other", new Finish());
            return null;
        }
    }

    record Mail() implements Request {
        @Override
        public Void run(Entity<Note> note) {
            note.set(new Note(""));
            note.start("welcome", MAIL, HOSTILE);
            return null;
        }
    }

    record Fail() implements Request {
        @Override
        public Void run(Entity<Note> note) {
            throw new IllegalStateException(HOSTILE);
        }
    }

    record Finish() implements Request {
        @Override
        public Void run(Entity<Note> note) {
            FINISHED.release();
            return null;
        }
    }

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        GroupType<Long, Long, ?> plain = GroupType.of(
                "plain",
                group -> new ValueStateMachine<Long, Long, Long>(
                        0L, Codec.int64(), (state, command) -> new ValueStateMachine.Next<>(state, command)),
                Codec.int64(),
                Codec.int64());
        RaftHostBuilder builder = RaftHost.builder();
        EntityHost.of(builder).handler(MAIL, (text, attempt) -> {
            throw new IOException(text);
        });
        host = TYPE.addTo(MAILS.addTo(PRICED.addTo(builder, 2), 1), 1)
                .shards("other-name", plain, 1)
                .shards("plain", plain, 1)
                .raftAddress("127.0.0.1:0")
                .dataDirectory(folder)
                .segmentBytes(1 << 20)
                .requestTimeout(Duration.ofSeconds(60))
                .start();
    }

    @AfterAll
    static void close() {
        host.close();
    }

    private static String run(int status, String arguments) {
        StringWriter text = new StringWriter();
        int actual = new CommandLine(
                        arguments.matches("(effects|backup|restore-groups).*")
                                ? new ClusterCommand()
                                : new EntitiesCommand())
                .setOut(new PrintWriter(text))
                .setErr(new PrintWriter(text))
                .execute((arguments + " --at " + host.raftAddress()).split(" ", -1));
        assertThat(actual).as("%s", text).isEqualTo(status);
        assertThat(text.toString()).matches("[ -~\\r\\n]+");
        return text.toString();
    }

    private static JsonNode json(String arguments) throws IOException {
        return new ObjectMapper().readTree(run(0, arguments + " --json"));
    }

    private static void begin(String key) throws InterruptedException {
        Entities.of(host, TYPE).of(key).call(new Begin(), Once.key("k")).join();
        FINISHED.acquire();
    }

    @Test
    void anOperatorImportsListsShowsAndExports(@TempDir Path folder) throws Exception {
        StringBuilder lines = new StringBuilder();
        for (String key : List.of("b", "a", "c")) {
            lines.append("{'key':'" + key + "','state':{'text':'hello'}}\n");
        }
        for (int row = 0; row <= 100; row++) {
            lines.append("{'kind':'row','key':'a','table':'prices','rowKey':" + row + ",'value':0.10}\n");
        }
        lines.append("{'kind':'timer','key':'a','name':'t','time':'2999-01-01 01:00:00+01','command':{'Finish':{}}}");
        Path input = Files.writeString(folder.resolve("in"), lines.toString().replace('\'', '"'));
        assertThat(run(1, "import priced " + input + "x")).contains("no such file");

        Path backup = folder.resolve("backup");
        run(0, "backup " + backup);
        run(0, "import priced " + Files.writeString(folder.resolve("wrong"), "{\"key\":\"wrong\",\"state\":{}}"));
        run(0, "restore-groups " + backup + " --group priced --replace --publish --yes");

        assertThat(run(0, "import priced --dry-run " + input)).contains("105 items", "Nothing was stored");
        assertThat(json("list priced").get("keys")).isEmpty();
        assertThat(run(0, "import priced " + input)).contains("105 items");

        assertThat(run(0, "list priced --limit 2").lines()).startsWith("a", "b").hasSize(3);
        assertThat(json("list priced --after b")).hasToString("{\"keys\":[\"c\"],\"moreKeys\":false}");
        assertThat(run(0, "show priced a")).contains("table prices:", "  99: 0.10", "It has more rows");
        JsonNode shown = json("show priced a");
        assertThat(shown.at("/stateValue/text").asText()).isEqualTo("hello");
        assertThat(shown.at("/tables/prices/rows")).hasSize(100);
        assertThat(shown.at("/timers/0/commandValue")).hasToString("{\"Finish\":{}}");

        Path output = folder.resolve("out");
        run(0, "freeze");
        assertThat(host.status("priced/1").orElseThrow().warnings()).anyMatch(text -> text.contains("frozen"));
        assertThat(run(0, "export priced " + output)).contains("Exported 105 items");
        assertThat(Files.readString(output))
                .contains("\"otherTypes\":[\"mails\",\"notes\"]", "2999-01-01T00:00:00Z", ":0.10}");
        assertThat(run(1, "export priced " + output)).contains("already exists");
        assertThat(run(1, "import priced " + output)).contains("is not empty");
        assertThat(run(1, "unfreeze")).contains("--force");
        run(0, "unfreeze --force");
    }

    @Test
    void anOperatorFindsRepeatsAndDiscardsParkedWork() throws Exception {
        begin("ann");
        assertThat(run(0, "show notes ann"))
                .contains(
                        "shard: notes/0",
                        "state: Note[text=a\\u001b",
                        "timer later at 2999-01-01T00:00:00Z: Finish[]",
                        "message from notes/ann",
                        "messages that wait for it: 1");
        assertThat(json("show notes ann").get("state").asText()).contains(HOSTILE);
        assertThat(json("show notes bob").get("state").isNull()).isTrue();
        assertThat(run(1, "effects --group notes --timers"))
                .contains(
                        "timers 2, keys 1",
                        "messages waiting to run: 1",
                        "parked timers and messages: 2",
                        "entities show");
        assertThat(host.status("notes/0").orElseThrow().warnings())
                .anyMatch(text -> text.contains("`coracle entities parked`"));
        var meters = new SimpleMeterRegistry();
        new RaftMetrics(host, new MemberObserver()).bindTo(meters);
        assertThat(meters.get("coracle.effects.parked")
                        .tag("type", "notes")
                        .gauge()
                        .value())
                .isEqualTo(2);
        assertThat(meters.get("coracle.effects.messages.waiting")
                        .tag("type", "notes")
                        .gauge()
                        .value())
                .isOne();

        JsonNode first = json("parked notes --limit 1");
        assertThat(first.get("moreParked").asBoolean()).isTrue();
        String timer = first.at("/parked/0/id").asText();
        String message =
                json("parked notes --after " + timer).at("/parked/0/id").asText();
        run(0, "discard notes " + timer);
        assertThat(run(1, "discard notes " + timer)).contains("nothing was changed");
        run(0, "repeat notes " + message);
        run(0, "discard notes " + message);
        FINISHED.acquire();
        assertThat(run(0, "parked notes")).startsWith("No parked work");
        run(0, "effects --group notes");

        assertThat(run(1, "pause notes Finnish")).contains("use one of [", "Finish");
        assertThat(run(0, "pause notes Finish")).contains("paused: Finish");
        assertThat(run(0, "pause notes")).contains("paused: all classes", "paused: Finish");
        assertThat(host.status("notes/0").orElseThrow().warnings())
                .anyMatch(text -> text.contains("of Finish were paused by an operator"));
        run(0, "resume notes Finish");
        assertThat(run(1, "resume notes Finish")).contains("nothing was changed");
        assertThat(run(0, "paused notes")).isEqualToIgnoringNewLines("paused: all classes");
        assertThat(run(0, "resume notes")).startsWith("Nothing is paused");

        assertThat(run(2, "repeat notes 7")).contains("must be NUMBER@KEY");
        assertThat(run(2, "parked notes --limit 0")).startsWith("--limit: 0");
        assertThat(run(2, "show notes " + "x".repeat(257))).contains("257 bytes");
        assertThat(run(1, "show nothing ann")).contains("nothing");
        run(1, "show plain ann");

        begin("cy");
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        assertThat(json("parked notes").get("parked")).hasSize(2);
        host.backup(backup);
        try (HostClient client = HostClient.builder()
                .addresses(host.raftAddress())
                .requestTimeout(Duration.ofSeconds(60))
                .open()) {
            client.restore(GroupRestore.ofHosts(new ByteArrayInputStream(backup.toByteArray()))
                    .only("notes/0")
                    .as("copy"));
        }
        assertThat(run(0, "show notes cy --copy copy")).contains("shard: copy");
        assertThat(host.deleteAndReport("copy").join().lines())
                .contains(
                        "copy: dropped timers: 3",
                        "copy: dropped parked timers and messages: 2",
                        "copy: dropped received messages that had not run: 1");
    }

    @Test
    void failingTasksAreListedOnlyWithTheirOption() throws Exception {
        Entities.of(host, MAILS).of("ann").call(new Mail(), Once.key("k")).join();
        Await.untilAsserted(() -> assertThat(run(0, "parked mails --failing-tasks"))
                .contains("@ann: task welcome", "IOException", "the next at"));
        assertThat(run(0, "parked mails")).startsWith("No parked work");
        String id = json("parked mails --failing-tasks").at("/parked/0/id").asText();
        run(0, "repeat mails " + id);
        run(0, "discard mails " + id);
        assertThat(run(0, "parked mails --failing-tasks")).startsWith("No failing tasks");
    }
}
