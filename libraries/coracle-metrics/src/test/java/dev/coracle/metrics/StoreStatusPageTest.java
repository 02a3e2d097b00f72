package dev.coracle.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.coracle.junit.StoreExtension;
import dev.coracle.metrics.MonitoringEndpoints.Response;
import dev.coracle.store.Hold;
import dev.coracle.store.Op;
import dev.coracle.store.Store;
import dev.coracle.store.StoreLimits;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Timeout(120)
@Tag("slow")
class StoreStatusPageTest {
    private static final String PROCESS = "<b>\"web\"\\1</b>";

    @RegisterExtension
    static final StoreExtension STORES = new StoreExtension().with(builder -> builder.processName(PROCESS));

    private final Store store = STORES.store();
    private final StatusPage page = StoreStatusPage.of(store, new MemberObserver());

    private JsonNode get(String path) throws Exception {
        Response response = page.get(path).join();
        assertThat(response.status()).as(response.body()).isEqualTo(200);
        return new ObjectMapper().readTree(response.body());
    }

    private JsonNode list(String prefix, String cursor) throws Exception {
        return get("/locks/list/" + encode(prefix) + "~" + cursor);
    }

    private int post(String path) {
        return page.answer("POST", path, name -> null).join().status();
    }

    private static String encode(String text) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Queues as etcd's clients do. */
    private long queue(String name) {
        long lease = store.keys().grant(Duration.ofHours(1)).join().id();
        store.keys()
                .put(Op.put(name + "/" + Long.toHexString(lease), "").withLease(lease))
                .join();
        return lease;
    }

    @Test
    void theDataHaveTheSizeAndItsLimits() throws Exception {
        store.counter("size").add(1);
        JsonNode size = get(StatusPage.DATA).path("store");
        assertThat(size.at("/live/usedBytes").asLong()).isPositive();
        assertThat(size.at("/live/limitBytes").asLong()).isEqualTo(StoreLimits.DEFAULTS.liveBytes());
        assertThat(size.at("/history/limitBytes").asLong()).isEqualTo(StoreLimits.DEFAULTS.historyBytes());
    }

    @Test
    void onlyTheNamedTokenIsFreedAndOnlyByThePageItself() throws Exception {
        String name = "a/\"é\n?";
        Hold hold = store.lock(name).acquire();
        JsonNode lock = list(name, "").at("/locks/0");
        assertThat(lock.path("name").asText()).isEqualTo(name);
        assertThat(lock.at("/holders/0/process").asText()).isEqualTo(PROCESS);
        assertThat(lock.at("/holders/0/token").asLong()).isEqualTo(hold.token());
        assertThat(lock.at("/holders/0/warning").isNull()).isTrue();

        String free = "/locks/free/" + encode(name) + "~";
        Map<String, String> foreign = Map.of("Host", "db.test", "Origin", "http://other.test");
        for (String path : List.of(
                free + hold.token(),
                "/locks/revoke/" + lock.at("/holders/0/lease").asText())) {
            assertThat(page.answer("POST", path, foreign::get).join().status()).isEqualTo(403);
            assertThat(page.readOnly()
                            .answer("POST", path, header -> null)
                            .join()
                            .status())
                    .isEqualTo(403);
            assertThat(page.get(path).join().status()).isEqualTo(404);
        }
        assertThat(post(free + (hold.token() + 1))).isEqualTo(409);
        assertThat(store.locks().find(name).join()).hasSize(1);

        assertThat(post(free + hold.token())).isEqualTo(200);
        assertThat(store.locks().find(name).join()).isEmpty();
        assertThat(get(StatusPage.DATA).path("events").toString()).contains("freed the lock");
    }

    @Test
    void theLeaseOfAnUnnamedHolderCanBeRevoked() throws Exception {
        String lease = Long.toHexString(queue("foreign"));
        JsonNode holder = list("foreign", "").at("/locks/0/holders/0");
        assertThat(holder.path("warning").asText()).contains(lease);
        assertThat(holder.path("revocable").asBoolean()).isTrue();
        assertThat(post("/locks/revoke/" + lease)).isEqualTo(200);
        assertThat(list("foreign", "").path("locks")).isEmpty();
        assertThat(post("/locks/revoke/" + lease)).isEqualTo(409);
    }

    @Test
    void manyLocksComeInPagesAndManyWaitersAreCounted() throws Exception {
        for (int i = 10; i < 35; i++) {
            queue("many" + i);
            queue("queue");
        }
        JsonNode first = list("many", "");
        JsonNode second = list("many", first.path("next").asText());
        List<String> names = new ArrayList<>(first.findValuesAsText("name"));
        assertThat(names).hasSize(20);
        names.addAll(second.findValuesAsText("name"));
        assertThat(names).hasSize(25).isSorted().doesNotHaveDuplicates();
        assertThat(second.path("next").isNull()).isTrue();
        assertThat(get(StoreStatusPage.LOCKS).path("locks")).hasSize(20);

        JsonNode queue = list("queue", "").at("/locks/0");
        assertThat(queue.path("waiters")).hasSize(10);
        assertThat(queue.path("unlisted").asInt()).isEqualTo(14);
    }

    @Test
    void malformedRequestsAreRefused() {
        assertThat(page.get("/locks/list/A~").join().status()).isEqualTo(400);
        assertThat(page.get("/locks/list/~xyz").join().status()).isEqualTo(400);
        assertThat(post("/locks/free/YQ~9999999999999999999")).isEqualTo(400);
        assertThat(post("/locks/free/" + encode("a".repeat(1025)) + "~1")).isEqualTo(400);
        assertThat(post("/locks/free/YQ")).isEqualTo(404);
        assertThatThrownBy(() -> StoreStatusPage.of(STORES.connect(), new MemberObserver()))
                .hasMessageContaining("only a member");
    }
}
