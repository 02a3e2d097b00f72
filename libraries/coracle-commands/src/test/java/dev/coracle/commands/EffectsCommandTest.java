package dev.coracle.commands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.RaftHost;
import dev.coracle.ValueStateMachine;
import dev.coracle.effects.ActiveValueStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Once;
import dev.coracle.effects.Topic;
import dev.coracle.testsupport.Ports;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** What the commands say about effects, from a restore to a deletion. */
@Tag("slow")
@Timeout(120)
class EffectsCommandTest {
    private static final GroupType<String, Long, ActiveValueStateMachine<String, Long, Long>> TYPE = GroupType.of(
            "till",
            name -> new ActiveValueStateMachine<>(0L, Codec.int64(), EffectsCommandTest::rules),
            Codec.utf8(),
            Codec.int64());

    private String address;

    private static ValueStateMachine.Next<Long, Long> rules(Long count, String command, Effects<String> effects) {
        if (command.equals("pay")) {
            effects.send(TYPE.recipient("shop"), "paid");
            effects.emit(Topic.of("news", Codec.utf8()), command);
            effects.schedule("rent\nday", Instant.parse("2999-01-01T00:00:00Z"), "rent");
        }
        return new ValueStateMachine.Next<>(count + 1, count + 1);
    }

    private String run(int status, String... arguments) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        List<String> all = new ArrayList<>(List.of(arguments));
        all.add(0, "cluster");
        all.add("--at=" + address);
        int found = new CommandLine(CommandSpec.create())
                .addSubcommand(new ClusterCommand())
                .setOut(out)
                .setErr(out)
                .execute(all.toArray(String[]::new));
        System.out.print(text);
        assertThat(found).as(text.toString()).isEqualTo(status);
        return text.toString();
    }

    @Test
    void theyTellWhatIsMissing(@TempDir Path root) throws Exception {
        address = Ports.address();
        try (RaftHost host = RaftHost.builder()
                .raftAddress(address)
                .dataDirectory(root.resolve("host"))
                .segmentBytes(1 << 20)
                .requestTimeout(Duration.ofSeconds(30))
                .type(TYPE)
                .start()) {
            host.create("buyer", TYPE).join();
            host.create("shop", TYPE).join();
            host.client("shop", TYPE).propose("open").join();
            run(0, "backup", root + "/backup");
            host.client("buyer", TYPE).propose("pay", Once.key("k")).join();
            // No publisher takes the news.
            while (!host.replica("buyer").orElseThrow().effects().status().join().backlogs().stream()
                    .allMatch(backlog ->
                            backlog.name().equals("news") && !backlog.problem().isEmpty())) {
                Thread.yield();
            }
            assertThat(run(1, "effects", "--group=buyer, shop"))
                    .contains("buyer: events of news: 1", "shop: timers 0", "buyer: keys are remembered for 1 d");

            assertThat(run(0, "restore-groups", root + "/backup", "--group=shop", "--replace"))
                    .contains("gap from buyer to shop", "receivers may have later ones");
            assertThat(run(1, "effects", "--timers"))
                    .contains("buyer: gap to shop", "timer 2999-01-01T00:00:00Z rent")
                    .doesNotContain("rent\n");
            assertThat(run(0, "effects", "--accept-gaps")).contains("accepted gaps: 1");
            assertThat(run(0, "effects", "--group=buyer", "--drop=news", "--up-to=ffff-0-0"))
                    .contains("discarded events of news: 1")
                    .doesNotContain("gap");
            assertThat(run(0, "delete", "buyer", "--yes")).contains("warning: buyer: dropped timers: 1");

            assertThat(run(0, "require", "--level=10")).contains("requires level 10");
            assertThat(run(1, "require", "--application-version=1")).contains("has application version 0");
            assertThat(run(2, "require", "--level=99")).contains("level: 99 must be from 5 to");
        }
    }
}
