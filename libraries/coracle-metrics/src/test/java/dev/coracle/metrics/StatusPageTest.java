package dev.coracle.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.metrics.MonitoringEndpoints.Response;
import dev.coracle.testsupport.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(90)
@Tag("slow")
class StatusPageTest {
    private static final Response DONE = new Response(200, "text/plain; charset=utf-8", "done\n");

    private final List<Raft<Long, Long, Sum>> members = new ArrayList<>();
    private final MemberObserver observer = new MemberObserver();
    private StatusPage page;

    @BeforeEach
    void start() throws Exception {
        for (int i = 0; i < 2; i++) {
            var builder = Raft.builder(new Sum(), Codec.int64(), Codec.int64())
                    .raftAddress("127.0.0.1:0")
                    .inMemory()
                    .tickInterval(Duration.ofMillis(250))
                    .requestTimeout(Duration.ofSeconds(20));
            members.add((i == 0
                            ? builder.storageObserver(observer).listener(observer)
                            : builder.join(members.get(0).raftAddress()))
                    .start());
        }
        page = new StatusPage(members.get(0), observer);
    }

    @AfterEach
    void stop() {
        members.forEach(Raft::close);
    }

    private JsonNode data() throws Exception {
        Response response = page.get(StatusPage.DATA).join();
        assertThat(response.status()).as(response.body()).isEqualTo(200);
        return new ObjectMapper().readTree(response.body());
    }

    private Response post(String path) {
        return page.answer("POST", path, name -> null).join();
    }

    @Test
    void theDataShowMembersLoadAndEvents() throws Exception {
        members.get(0).propose(5L).join();
        JsonNode data = data();
        assertThat(data.path("self").asText()).isEqualTo("1");
        assertThat(data.path("members")).hasSize(2);
        assertThat(data.path("members").get(0).path("role").asText()).isEqualTo("leader");
        assertThat(data.path("members").get(0).path("applied").asLong()).isPositive();
        assertThat(data.path("problems")).isEmpty();
        assertThat(data.path("entriesPerSecond")).hasSize(LoadAndEventHistory.SECONDS);
        assertThat(data.path("events").toString()).contains("member 1 leads");
        members.get(1).close();
        assertThat(data().path("problems").toString()).contains("member 2 does not answer");
        data = data();
        assertThat(data.path("cluster").asText()).isEqualTo("default");
        assertThat(data.at("/verdict/severity").asText()).isEqualTo("critical");
        assertThat(data.path("events").toString()).contains("member 2 stopped answering");
    }

    @Test
    void actionsAreDoneOrRefused() throws Exception {
        assertThat(post("/cluster/2/transfer")).isEqualTo(DONE);
        assertThat(data().path("members").get(1).path("role").asText()).isEqualTo("leader");
        assertThat(post("/cluster/1/snapshot")).isEqualTo(DONE);
        assertThat(post("/cluster/2/snapshot").status()).isEqualTo(404);
        assertThat(post("/cluster/9/promote"))
                .isEqualTo(new Response(409, "text/plain; charset=utf-8", "node 9 is no member\n"));
        assertThat(post("/cluster/99999999999999999999/remove").status()).isEqualTo(404);
        assertThat(post("/cluster/1/eat").status()).isEqualTo(404);
        assertThat(page.answer("POST", "/cluster/2/remove", Map.of("Sec-Fetch-Site", "cross-site")::get)
                        .join()
                        .status())
                .isEqualTo(403);
        Map<String, String> foreign = Map.of("Host", "db.test", "Origin", "http://other.test");
        assertThat(page.answer("POST", "/cluster/2/remove", foreign::get).join().status())
                .isEqualTo(403);
        assertThat(page.readOnly()
                        .answer("POST", "/cluster/2/remove", name -> null)
                        .join()
                        .status())
                .isEqualTo(403);
        assertThat(page.get("/nothing").join().status()).isEqualTo(404);
        assertThat(data().path("members")).hasSize(2);
    }

    @Test
    void aHangingStateMachineIsNotHealthy() throws Exception {
        Sum sum = new Sum();
        try (var raft = Raft.builder(sum, Codec.int64(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .inMemory()
                .tickInterval(Duration.ofMillis(10))
                .start()) {
            page = new StatusPage(raft, new MemberObserver());
            synchronized (sum.gate) {
                var unused = raft.propose(1L);
                Await.until(() -> data().at("/members/0/condition").asText().equals("Hangs"));
            }
        }
    }

    @Test
    void thePageLoadsNothingFromElsewhere() {
        String html = page.get(StatusPage.PAGE).join().body();
        assertThat(html)
                .startsWith("<!DOCTYPE html>")
                .contains("default-src 'none'")
                .doesNotContain("http:", "https:");
    }
}
