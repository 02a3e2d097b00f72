package dev.coracle.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.coracle.store.Hold;
import dev.coracle.store.Op;
import dev.coracle.store.Store;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import picocli.CommandLine;

@Timeout(120)
@Tag("slow")
class LocksCommandTest {
    private static final String HOSTILE = "pod\u001b[2J\nforged\u009b";
    private static Store store;

    @BeforeAll
    static void start() throws Exception {
        store = Store.builder()
                .processName(HOSTILE)
                .leaseTtl(Duration.ofMinutes(1))
                .start(member -> member.raftAddress("127.0.0.1:0").inMemory());
    }

    @AfterAll
    static void close() {
        store.close();
    }

    private static String run(int status, String... arguments) {
        StringWriter text = new StringWriter();
        String[] all = Stream.concat(
                        Stream.of(arguments),
                        Stream.of("--at", store.member().orElseThrow().raftAddress()))
                .toArray(String[]::new);
        int actual = new CommandLine(new LocksCommand())
                .setOut(new PrintWriter(text))
                .setErr(new PrintWriter(text))
                .execute(all);
        assertThat(actual).as("%s", text).isEqualTo(status);
        return text.toString();
    }

    @Test
    void textsOfOtherProcessesStayText() throws Exception {
        try (Hold hold = store.election("report").campaign("x".repeat(5000))) {
            assertThat(run(0, "report"))
                    .hasLineCount(2)
                    .contains("holds  " + hold.token(), "pod\\u001b[2J\\u000aforged\\u009b", "x...")
                    .hasSizeLessThan(500);

            String json = run(0, "--prefix", "rep", "--json");
            assertThat(json.strip()).matches("[ -~]+");
            JsonNode holder = new ObjectMapper().readTree(json).at("/locks/0/holders/0");
            assertThat(holder.get("process").asText()).isEqualTo(HOSTILE);
            assertThat(holder.get("token").asLong()).isEqualTo(hold.token());
        }
    }

    @Test
    void freeingAForeignHolderWarnsAndOffersToRevokeItsLease() {
        long id = store.keys().grant(Duration.ofMinutes(1)).join().id();
        String lease = Long.toHexString(id);
        long token = store.keys()
                .put(Op.put("etcd/" + lease, "").withLease(id))
                .join()
                .revision();

        assertThat(run(1, "etcd", "--free", "" + (token + 1))).contains("nothing was changed");
        assertThat(run(0, "etcd", "--free", "" + token)).contains("Freed etcd", "warning", "--revoke " + lease);
        assertThat(run(0, "etcd")).startsWith("etcd is free");
        run(0, "--revoke", lease);
        assertThat(run(1, "--revoke", lease)).contains(lease);
    }

    @Test
    void wrongArgumentsAreNamed() {
        assertThat(run(2, "--free", "7")).startsWith("--free needs the lock's NAME");
        assertThat(run(2, "--revoke", "xyz")).startsWith("--revoke: ");
        assertThat(run(2, "--limit", "0")).startsWith("--limit: 0");
    }
}
