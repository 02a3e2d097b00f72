package dev.coracle.server.internal.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.StopReason;
import dev.coracle.metrics.MemberObserver;
import dev.coracle.metrics.StatusPage;
import dev.coracle.node.transport.HostPort;
import dev.coracle.server.internal.memstore.InMemoryMapStateMachine;
import dev.coracle.server.internal.memstore.MapCommand;
import dev.coracle.server.internal.memstore.MemstoreHttpRoutes;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that use the shared member run one after the other. Some that wait for members of their own run beside them. */
@Timeout(120)
@Tag("slow")
class WebApiTest {
    private static final int MAX_ENTRY_BYTES = 1_000;
    private static final int MAX_VALUE_BYTES = 1 << 20;
    private static final HostPort ANY_PORT = new HostPort("127.0.0.1", 0);
    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TempDir
    private static Path folder;

    private static Raft<MapCommand, Boolean, InMemoryMapStateMachine> single;
    private static WebApi web;

    @BeforeAll
    static void startASingleMember() throws Exception {
        InMemoryMapStateMachine store = new InMemoryMapStateMachine();
        single = builder("single", store).start();
        web = start(single, store, 100);
    }

    @AfterAll
    static void stop() {
        web.close();
        single.close();
    }

    @Test
    void aValueIsReadAsItWasWritten() throws Exception {
        assertThat(put("/store/1/hello")).isEqualTo(new Answer(200, "OK"));
        assertThat(get("/store/1")).isEqualTo(new Answer(200, "hello"));
        assertThat(put("/store/1/again").status()).isEqualTo(200);
        assertThat(get("/store/1").text()).isEqualTo("again");
        assertThat(get("/store/1?consistency=linearizable").text()).isEqualTo("again");
        assertThat(get("/store/1?consistency=lease").text()).isEqualTo("again");
        assertThat(get("/store/1?consistency=stale").text()).isEqualTo("again");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "a/b",
                "..",
                ".",
                "a b",
                "1+1=2",
                "100%",
                "?x&y#z",
                ";v=1",
                "héllo",
                "日本",
                "🛶",
                "\\",
                "\r\n\t",
                "%2F",
                "//",
                "\"<script>",
                "\u0001\u007f\ufeff"
            })
    void anyTextIsAValue(String value) throws Exception {
        String escaped = URLEncoder.encode(value, StandardCharsets.UTF_8).replace("+", "%20");
        assertThat(put("/store/2/" + escaped)).isEqualTo(new Answer(200, "OK"));
        assertThat(get("/store/2")).isEqualTo(new Answer(200, value));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"PUT /store/1/x", "DELETE /store/1", "POST /leave", "POST /log/debug", "POST /cluster/1/remove"})
    void anotherSiteCannotChangeAnything(String line) throws Exception {
        String[] parts = line.split(" ", 2);
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + web.port() + parts[1]))
                .method(parts[0], HttpRequest.BodyPublishers.noBody())
                .header("Origin", "http://other.test")
                .build();
        // An earlier test's write may still be followed by the record of its outcome.
        MapCommand deleteUnusedKey = MapCommand.CODEC.decode(HexFormat.of().parseHex("01000000e7030000000000000000"));
        long write = single.proposeWithIndex(deleteUnusedKey).get().index();
        Await.until("the outcome is recorded", () -> single.status().lastIndex() > write);
        long last = single.status().lastIndex();
        HttpResponse<String> response = CLIENT.send(request, HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).isEqualTo(403);
        assertThat(response.body()).contains("Origin \"http://other.test\" must match Host");
        assertThat(single.status().lastIndex()).isEqualTo(last);
    }

    @Test
    void aPlusSignIsNotDecodedAsASpace() throws Exception {
        put("/store/3/1+1");
        assertThat(get("/store/3").text()).isEqualTo("1+1");
    }

    @Test
    void aValueMayBeEmpty() throws Exception {
        assertThat(put("/store/4/")).isEqualTo(new Answer(200, "OK"));
        assertThat(get("/store/4")).isEqualTo(new Answer(200, ""));
    }

    @Test
    void bytesThatAreNoUtf8AreRefused() throws Exception {
        assertThat(put("/store/5/%ff").status()).isEqualTo(400);
        assertThat(put("/store/5/%ff").text()).contains("value", "%ff", "not valid UTF-8");
        assertThat(put("/store/5/%c0%af").status()).isEqualTo(400);
        assertThat(put("/store/5/%ed%a0%80").status()).isEqualTo(400);
        assertThat(get("/store/5").status()).isEqualTo(404);
    }

    @Test
    void aKeyIsTheWholeOfU64() throws Exception {
        put("/store/18446744073709551615/most");
        assertThat(get("/store/18446744073709551615").text()).isEqualTo("most");
        put("/store/0/least");
        assertThat(get("/store/0").text()).isEqualTo("least");
        assertThat(get("/store/000").text()).isEqualTo("least");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"abc", "-1", "+1", "1.0", "0x1", "18446744073709551616", "%20", "%ff", "%EF%BC%91", "1%2F2"})
    void aKeyThatIsNoU64IsRefused(String key) throws Exception {
        assertThat(get("/store/" + key).status()).isEqualTo(400);
        assertThat(get("/store/" + key).text()).startsWith("key: ");
        assertThat(put("/store/" + key + "/value").status()).isEqualTo(400);
    }

    @Test
    void aKeyWithoutAValueIsNotFound() throws Exception {
        assertThat(get("/store/123456789")).isEqualTo(new Answer(404, "there is no value at this key"));
    }

    @Test
    void anUnknownConsistencyIsRefused() throws Exception {
        assertThat(get("/store/1?consistency=strong").status()).isEqualTo(400);
        assertThat(get("/store/1?consistency=strong").text())
                .isEqualTo("query: \"consistency=strong\" must be consistency=linearizable, consistency=lease"
                        + " or consistency=stale");
        assertThat(get("/digest?consistency=").status()).isEqualTo(400);
        assertThat(get("/store/1?stale").status()).isEqualTo(400);
    }

    @Test
    void anUnknownPathGets404AndAWrongMethod405() throws Exception {
        assertThat(get("/nothing").status()).isEqualTo(404);
        assertThat(put("/store/1").status()).isEqualTo(400);
        assertThat(get("/store/1/x").status()).isEqualTo(405);
        assertThat(get("/store/").status()).isEqualTo(404);
        assertThat(put("/store/1/a/b").status()).isEqualTo(404);
        assertThat(get("/snapshot").status()).isEqualTo(405);
        assertThat(post("/leader").status()).isEqualTo(405);
    }

    @Test
    void aValueAboveTheLimitOfAnEntryIsRefusedAsTooLarge() throws Exception {
        assertThat(put("/store/6/" + "x".repeat(MAX_ENTRY_BYTES)).status()).isEqualTo(413);
        assertThat(get("/store/6").status()).isEqualTo(404);
        assertThat(put("/store/6/" + "x".repeat(MAX_ENTRY_BYTES / 2)).status()).isEqualTo(200);
    }

    @Test
    void aUrlAboveTheLimitIsRefusedWithoutReadingItAll() throws Exception {
        String answer =
                raw("PUT /store/6/" + "x".repeat(WebServer.MAX_HEADER_BYTES) + " HTTP/1.1\r\nHost: localhost\r\n\r\n");
        assertThat(answer).matches("(?s)HTTP/1.1 4(14|31) .*").doesNotContain("\tat ");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "no http at all\r\n\r\n",
                "GET /store/%zz HTTP/1.1\r\nHost: localhost\r\n\r\n",
                "GET /store/1%00 HTTP/1.1\r\nHost: localhost\r\n\r\n",
                "GET /../.. HTTP/1.1\r\nHost: localhost\r\n\r\n",
                "PUT /store/1/%e HTTP/1.1\r\nHost: localhost\r\n\r\n",
                "GET /store/1?consistency=%zz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n",
                "GET /store/1 HTTP/1.1\r\n\r\n",
                "\u0000\u0001\u0002\u0003\r\n\r\n"
            })
    void garbageIsABadRequestWithoutAStackTrace(String request) throws Exception {
        assertThat(raw(request))
                .startsWith("HTTP/1.1 400 ")
                .doesNotContain("\tat ")
                .doesNotContain("Exception");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            PUT /store/14/what?now | query: "?now" is not read by PUT /store/{key}/{value}; in a value, ? is %3F
            PUT /store/14/what?    | query: "?" is not read by PUT /store/{key}/{value}; in a value, ? is %3F
            PUT /store/14/a#b      | fragment: "#b" is not read by PUT /store/{key}/{value}; in a value, # is %23
            POST /leave?id=3       | query: "?id=3" is not read by POST /leave
            """)
    void misleadingPartsOfAUrlAreRefused(String request, String reason) throws Exception {
        assertThat(raw(request + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n"))
                .startsWith("HTTP/1.1 400 ")
                .endsWith("\r\n\r\n" + reason);
        assertThat(get("/store/14").status()).isEqualTo(404);
    }

    @ParameterizedTest
    @CsvSource({
        "GET /leader?_=1, ''",
        "GET /leader_id?x, ''",
        "GET /peers?pretty=true#top, ''",
        "GET /debug?_=1, {}",
        "GET /digest, {}",
        "GET /health/live?verbose, ''",
        "POST /snapshot, {}",
        "POST /snapshot?now, a=b",
        "PUT /store/1400/v?_=1, ''"
    })
    void harmlessPartsThatNothingReadsAreIgnored(String request, String body) throws Exception {
        assertThat(raw(request + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + body.length() + "\r\n\r\n"
                        + body))
                .startsWith("HTTP/1.1 200 ");
    }

    @Test
    void aBodyIsRefusedBesideAValueInThePath() throws Exception {
        String complaint = "body: it is not read by PUT /store/{key}/; the value is the end of the path";
        assertThat(raw("PUT /store/15/ HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\n\r\nvalue"))
                .startsWith("HTTP/1.1 400 ")
                .endsWith(complaint);
        assertThat(
                        raw(
                                "PUT /store/15/ HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nv\r\n0\r\n\r\n"))
                .startsWith("HTTP/1.1 400 ")
                .endsWith(complaint);
        assertThat(get("/store/15").status()).isEqualTo(404);
    }

    @Test
    void headHasTheStatusOfGet() throws Exception {
        put("/store/17/there");
        assertThat(send("HEAD", web, "/store/17")).isEqualTo(new Answer(200, ""));
        assertThat(send("HEAD", web, "/store/987654321").status()).isEqualTo(404);
        assertThat(send("HEAD", web, "/store/x").status()).isEqualTo(400);
        assertThat(send("HEAD", web, "/leader").status()).isEqualTo(200);
    }

    @Test
    void aWrongMethodIsToldTheRightOnes() throws Exception {
        assertThat(raw("PATCH /store/1 HTTP/1.1\r\nHost: localhost\r\n\r\n"))
                .startsWith("HTTP/1.1 405 ")
                .contains(
                        "\r\nAllow: GET, PUT, DELETE, HEAD\r\n",
                        "/store/1 takes GET, PUT, DELETE, HEAD, not PATCH. The requests are PUT");
        assertThat(raw("GET /leave HTTP/1.1\r\nHost: localhost\r\n\r\n")).contains("\r\nAllow: POST\r\n");
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void aLearnerRefusesToCampaign() throws Exception {
        List<String> addresses = Ports.addresses(2);
        List<Member> members = List.of(
                new Member(1, addresses.get(0), Member.Role.LEADER),
                new Member(2, addresses.get(1), Member.Role.LEARNER));
        try (Raft<MapCommand, Boolean, InMemoryMapStateMachine> voter = builder("voter")
                        .raftAddress(addresses.get(0))
                        .members(members)
                        .start();
                WebApi voterApi = start(voter);
                Raft<MapCommand, Boolean, InMemoryMapStateMachine> learner = builder("learner")
                        .raftAddress(addresses.get(1))
                        .members(members)
                        .start();
                WebApi learnerApi = start(learner)) {
            assertThat(send("PUT", voterApi, "/store/1/x").status()).isEqualTo(200);
            assertThat(send("POST", learnerApi, "/campaign"))
                    .isEqualTo(new Answer(409, "this member is not a voter, and only voters can lead"));
            assertThat(send("POST", voterApi, "/campaign")).isEqualTo(new Answer(200, "OK"));
        }
    }

    @Test
    void theLeaderIsNamedByItsId() throws Exception {
        put("/store/7/there-is-a-leader-now");
        assertThat(get("/leader")).isEqualTo(new Answer(200, Long.toUnsignedString(single.id())));
        assertThat(get("/leader_id")).isEqualTo(get("/leader"));
    }

    @Test
    void membersAndStateHaveTheJsonOfRaftify() throws Exception {
        put("/store/8/there-is-a-leader-now");
        String id = Long.toUnsignedString(single.id());
        assertThat(get("/peers").text())
                .isEqualTo("{\"" + id + "\":{\"addr\":\"" + single.raftAddress()
                        + "\",\"initial_role\":\"Leader\",\"client_tls_config\":null}}");
        JsonNode state = new ObjectMapper().readTree(get("/debug").text());
        assertThat(state.path("node_id").asText()).isEqualTo(id);
        assertThat(state.path("raft_log").path("applied").asLong()).isPositive();
        assertThat(state.path("storage")
                        .path("conf_state")
                        .path("voters")
                        .get(0)
                        .asText())
                .isEqualTo(id);
    }

    @Test
    void theDigestChangesWithTheState() throws Exception {
        put("/store/9/one");
        JsonNode one = new ObjectMapper().readTree(get("/digest").text());
        assertThat(get("/digest").text()).contains(one.path("sha256").asText());
        put("/store/9/two");
        JsonNode two =
                new ObjectMapper().readTree(get("/digest?consistency=stale").text());
        assertThat(two.path("sha256").asText())
                .hasSize(64)
                .isNotEqualTo(one.path("sha256").asText());
        assertThat(two.path("entries").asLong())
                .isEqualTo(one.path("entries").asLong())
                .isPositive();
        assertThat(two.path("applied").asLong())
                .isGreaterThanOrEqualTo(one.path("applied").asLong());
    }

    @Test
    void aSnapshotIsTaken() throws Exception {
        put("/store/10/value");
        assertThat(post("/snapshot")).isEqualTo(new Answer(200, "OK"));
        assertThat(single.status().snapshotIndex()).isPositive();
    }

    @Test
    void aLeaderStepsDownInItsOwnTermAlone() throws Exception {
        put("/store/11/there-is-a-leader-now");
        long term = single.status().term();
        assertThat(post("/demote/" + (term + 5) + "/1").status()).isEqualTo(409);
        assertThat(post("/demote/0/1").status()).isEqualTo(409);
        assertThat(single.status().term()).isEqualTo(term);
        assertThat(post("/demote/x/1").status()).isEqualTo(400);
        assertThat(post("/demote/" + term + "/x").status()).isEqualTo(400);
        assertThat(post("/demote/" + term + "/99"))
                .isEqualTo(new Answer(400, "leader_id: 99 is not a voter of this cluster"));
        assertThat(post("/demote/" + term + "/1")).isEqualTo(new Answer(200, "OK"));
        assertThat(post("/campaign")).isEqualTo(new Answer(200, "OK"));
        assertThat(put("/store/11/led-again")).isEqualTo(new Answer(200, "OK"));
        assertThat(single.status().term()).isGreaterThan(term);
    }

    @Test
    void aRequestThatConflictsWithTheMembershipGets409() throws Exception {
        put("/store/12/there-is-a-leader-now");
        assertThat(post("/leave_joint").status()).isEqualTo(409);
        assertThat(post("/leave").status()).isEqualTo(409);
        assertThat(get("/store/12").status()).isEqualTo(200);
    }

    @Test
    void leadershipGoesToVotersOnly() throws Exception {
        put("/store/13/there-is-a-leader-now");
        assertThat(post("/transfer_leader/" + Long.toUnsignedString(single.id())))
                .isEqualTo(new Answer(200, "OK"));
        assertThat(post("/transfer_leader/99").status()).isEqualTo(400);
        assertThat(post("/transfer_leader/99").text()).isEqualTo("id: 99 is not a voter of this cluster");
        assertThat(post("/transfer_leader/me").status()).isEqualTo(400);
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void aMemberThatIsStillStartingSaysSo() throws Exception {
        try (WebApi early = withoutMember(ANY_PORT)) {
            for (String path : new String[] {"/store/1", "/leader", "/peers", "/debug", "/digest"}) {
                assertThat(send("GET", early, path).status()).isEqualTo(503);
                assertThat(send("GET", early, path).text()).contains("still starting");
            }
            assertThat(send("GET", early, "/").text()).contains("still starting", "status page");
            assertThat(send("GET", early, "/metrics").status()).isEqualTo(503);
            assertThat(send("GET", early, "/health/ready").status()).isEqualTo(503);
            assertThat(send("GET", early, "/health/live").status()).isEqualTo(200);
        }
    }

    @Test
    void monitoringSystemsAreAnswered() throws Exception {
        put("/store/14/there-is-a-leader-now");
        assertThat(get("/health/live").status()).isEqualTo(200);
        assertThat(get("/health/ready").status()).isEqualTo(200);
        assertThat(get("/metrics").text())
                .contains("\netcd_server_has_leader 1.0\n")
                .contains("\njvm_memory_used_bytes{", "\njvm_gc_", "\nprocess_uptime_seconds ")
                .containsPattern("\ncoracle_disk_free_bytes [1-9]")
                .containsPattern("\nmemstore_state_bytes [1-9]");
    }

    @Test
    void requestsBeyondTheBoundAreRefused() throws Exception {
        try (WebApi busy = start(single, new InMemoryMapStateMachine(), 0)) {
            assertThat(send("GET", busy, "/store/1").status()).isEqualTo(503);
            assertThat(send("GET", busy, "/store/1").text()).contains("too many requests");
            assertThat(send("GET", busy, "/debug").status()).isEqualTo(200);
        }
    }

    @Test
    void anAddressThatIsTakenIsNamed() {
        HostPort taken = new HostPort("127.0.0.1", web.port());
        assertThatThrownBy(() -> withoutMember(taken))
                .isInstanceOf(IOException.class)
                .hasMessageStartingWith(taken + ": ");
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void aMemberWithoutALeaderCannotServe() throws Exception {
        // The other two do not run: there is no majority.
        try (Raft<MapCommand, Boolean, InMemoryMapStateMachine> alone = builder("alone")
                        .members(List.of(
                                Member.voter(1, "127.0.0.1:1"),
                                Member.voter(2, "127.0.0.1:2"),
                                Member.voter(3, "127.0.0.1:3")))
                        .id(1)
                        .advertiseAddress("127.0.0.1:1")
                        .requestTimeout(Duration.ofMillis(300))
                        .start();
                WebApi api = start(alone)) {
            assertThat(send("GET", api, "/leader").status()).isEqualTo(503);
            assertThat(send("GET", api, "/leader").text()).contains("no leader is known");
            assertThat(send("PUT", api, "/store/1/x").status()).isEqualTo(503);
            assertThat(send("GET", api, "/store/1").status()).isEqualTo(503);
            assertThat(send("GET", api, "/peers").text()).contains("127.0.0.1:3");
        }
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void aMemberThatHasStoppedSaysSo() throws Exception {
        Raft<MapCommand, Boolean, InMemoryMapStateMachine> stopped =
                builder("stopped").start();
        try (WebApi api = start(stopped)) {
            stopped.close();
            for (String path : new String[] {"/store/1", "/store/1?consistency=stale", "/debug", "/digest"}) {
                assertThat(send("GET", api, path).status()).isEqualTo(503);
            }
            assertThat(send("PUT", api, "/store/1/x").status()).isEqualTo(503);
            assertThat(send("POST", api, "/snapshot").status()).isEqualTo(503);
            assertThat(send("GET", api, "/health/live").status()).isEqualTo(503);
            assertThat(send("GET", api, "/metrics").text()).contains("\netcd_server_has_leader 0.0\n");
        }
    }

    @Test
    void anyMemberServesAnyRequest() throws Exception {
        List<AutoCloseable> open = new ArrayList<>();
        try {
            List<Raft<MapCommand, Boolean, InMemoryMapStateMachine>> members = new ArrayList<>();
            List<WebApi> apis = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                RaftBuilder<MapCommand, Boolean, InMemoryMapStateMachine> builder =
                        builder("member-" + i).requestTimeout(Duration.ofSeconds(3));
                if (i > 0) {
                    builder.join(members.get(0).raftAddress());
                }
                members.add(builder.start());
                open.add(0, members.get(i));
                apis.add(start(members.get(i)));
                open.add(0, apis.get(i));
            }
            for (int key = 0; key < 30; key++) {
                assertThat(send("PUT", apis.get(key % 3), "/store/" + key + "/value-" + key))
                        .isEqualTo(new Answer(200, "OK"));
                assertThat(send("GET", apis.get((key + 1) % 3), "/store/" + key).text())
                        .isEqualTo("value-" + key);
                assertThat(send("GET", apis.get((key + 2) % 3), "/store/" + key).text())
                        .isEqualTo("value-" + key);
            }
            String first = hash(send("GET", apis.get(0), "/digest").text());
            assertThat(hash(send("GET", apis.get(1), "/digest").text())).isEqualTo(first);
            assertThat(hash(send("GET", apis.get(2), "/digest").text())).isEqualTo(first);

            long successor = members.get(1).id();
            assertThat(send("POST", apis.get(1), "/campaign"))
                    .isEqualTo(new Answer(
                            409,
                            Long.toUnsignedString(members.get(0).id()) + " is the leader; POST /transfer_leader/"
                                    + Long.toUnsignedString(successor) + " makes this member lead instead"));
            assertThat(send("POST", apis.get(0), "/transfer_leader/" + Long.toUnsignedString(successor)))
                    .isEqualTo(new Answer(200, "OK"));
            assertThat(send("PUT", apis.get(2), "/store/100/after")).isEqualTo(new Answer(200, "OK"));

            // The answer arrives although the member that gives it is on its way out.
            assertThat(send("POST", apis.get(1), "/leave")).isEqualTo(new Answer(200, "OK"));
            assertThat(members.get(1).stopped().get(30, TimeUnit.SECONDS).kind())
                    .isEqualTo(StopReason.Kind.LEFT);
            assertThat(send("PUT", apis.get(0), "/store/101/after")).isEqualTo(new Answer(200, "OK"));
            assertThat(send("GET", apis.get(2), "/store/101").text()).isEqualTo("after");
            JsonNode peers = new ObjectMapper()
                    .readTree(send("GET", apis.get(0), "/peers").text());
            assertThat(peers.size()).isEqualTo(2);
            assertThat(peers.has(Long.toUnsignedString(successor))).isFalse();

            // Alone it is no majority: it still reads what it has, and says why it can do no more.
            members.get(2).close();
            assertThat(send("PUT", apis.get(0), "/store/102/x").status()).isEqualTo(503);
            assertThat(send("GET", apis.get(0), "/store/101?consistency=stale").text())
                    .isEqualTo("after");
        } finally {
            for (AutoCloseable closeable : open) {
                closeable.close();
            }
        }
    }

    private static RaftBuilder<MapCommand, Boolean, InMemoryMapStateMachine> builder(String directory) {
        return builder(directory, new InMemoryMapStateMachine());
    }

    private static RaftBuilder<MapCommand, Boolean, InMemoryMapStateMachine> builder(
            String directory, InMemoryMapStateMachine store) {
        return Raft.builder(store, MapCommand.CODEC, MapCommand.RESULT)
                .raftAddress("127.0.0.1:0")
                .dataDirectory(folder.resolve(directory))
                .segmentBytes(64 << 10)
                .maxEntryBytes(MAX_ENTRY_BYTES)
                .tickInterval(Duration.ofMillis(20));
    }

    private static WebApi listen(HostPort address, PendingRequestLimiter pending, MemstoreHttpRoutes routes)
            throws IOException {
        Consumer<String> logLevels = levels -> {
            if (!levels.equals("debug")) {
                throw new IllegalArgumentException("log levels: \"" + levels + "\" is none");
            }
        };
        return new WebApi(address, false, pending, logLevels, routes);
    }

    private static WebApi withoutMember(HostPort address) throws IOException {
        PendingRequestLimiter pending = new PendingRequestLimiter(10);
        return listen(address, pending, new MemstoreHttpRoutes(MAX_VALUE_BYTES, pending));
    }

    private static WebApi start(Raft<MapCommand, Boolean, InMemoryMapStateMachine> raft) throws IOException {
        return start(raft, new InMemoryMapStateMachine(), 100);
    }

    private static WebApi start(
            Raft<MapCommand, Boolean, InMemoryMapStateMachine> raft, InMemoryMapStateMachine store, int maxRequests)
            throws IOException {
        PendingRequestLimiter pending = new PendingRequestLimiter(maxRequests);
        MemstoreHttpRoutes routes = new MemstoreHttpRoutes(MAX_VALUE_BYTES, pending);
        WebApi api = listen(ANY_PORT, pending, routes);
        routes.serve(raft);
        MemberObserver observer = new MemberObserver();
        MemberMeters meters = new MemberMeters(raft, observer, store::registerMetrics);
        var unused = raft.stopped().whenComplete((reason, failure) -> meters.close());
        api.serve(raft, meters, new StatusPage(raft, observer));
        return api;
    }

    @Test
    void aBodyIsAValueAsItIs() throws Exception {
        String head = "PUT /store/16 HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n";
        String value = "a/b?c#d %41+\r\n";
        assertThat(raw(head + "Content-Length: " + value.length() + "\r\n\r\n" + value))
                .startsWith("HTTP/1.1 200 ");
        assertThat(get("/store/16").text()).isEqualTo(value);
        assertThat(raw(head + "Transfer-Encoding: chunked\r\n\r\n1\r\nv\r\n0\r\n\r\n"))
                .startsWith("HTTP/1.1 200 ");
        assertThat(get("/store/16").text()).isEqualTo("v");
        assertThat(raw(head + "Content-Length: " + (MAX_ENTRY_BYTES + 1) + "\r\n\r\n"
                        + "x".repeat(MAX_ENTRY_BYTES + 1)))
                .startsWith("HTTP/1.1 413 ");
        assertThat(raw(head + "Content-Length: 2000000\r\n\r\n")).startsWith("HTTP/1.1 413 ");
        assertThat(put("/store/16").text())
                .isEqualTo("body: it is missing; to store an empty value, send PUT /store/16/");
    }

    @Test
    void aValueIsDeleted() throws Exception {
        put("/store/20/there");
        assertThat(send("DELETE", web, "/store/20")).isEqualTo(new Answer(200, "OK"));
        assertThat(get("/store/20").status()).isEqualTo(404);
        assertThat(send("DELETE", web, "/store/20")).isEqualTo(new Answer(200, "OK"));
        assertThat(send("DELETE", web, "/store/x").status()).isEqualTo(400);
    }

    @Test
    void aValueIsWrittenIfItIsUnchanged() throws Exception {
        assertThat(send("PUT", "/store/21/one", "If-None-Match", "*").statusCode())
                .isEqualTo(200);
        HttpResponse<String> second = send("PUT", "/store/21/two", "If-None-Match", "*");
        assertThat(second.statusCode()).isEqualTo(412);
        assertThat(second.body()).isEqualTo("there is a value at this key");
        String tag = send("GET", "/store/21", "Accept", "*/*")
                .headers()
                .firstValue("ETag")
                .orElseThrow();
        assertThat(send("PUT", "/store/21/two", "If-Match", tag).statusCode()).isEqualTo(200);
        assertThat(send("PUT", "/store/21/three", "If-Match", tag).body()).startsWith("there is no such value");
        assertThat(send("DELETE", "/store/21", "If-Match", tag).statusCode()).isEqualTo(412);
        assertThat(get("/store/21").text()).isEqualTo("two");
        assertThat(send("DELETE", "/store/21", "If-Match", "*").statusCode()).isEqualTo(200);
        assertThat(send("PUT", "/store/21/four", "If-Match", "*").statusCode()).isEqualTo(412);
        assertThat(send("PUT", "/store/21/four", "If-Match", "W/\"1\"").body())
                .isEqualTo("If-Match: W/\"1\" must be *, or the ETag of a GET");
        assertThat(send("PUT", "/store/21/four", "If-None-Match", tag).statusCode())
                .isEqualTo(400);
        assertThat(get("/store/21").status()).isEqualTo(404);
    }

    @Test
    void entriesAreListedInPages() throws Exception {
        long first = 1L << 60;
        for (long key = first; key < first + 5; key++) {
            put("/store/" + key + "/v" + (key - first));
        }
        List<String> values = new ArrayList<>();
        String after = Long.toString(first - 1);
        int pages = 0;
        while (!after.isEmpty()) {
            JsonNode page = new ObjectMapper()
                    .readTree(get("/store?limit=2&consistency=stale&after=" + after)
                            .text());
            page.path("entries").forEach(entry -> values.add(entry.path("value").asText()));
            after = values.size() < 5 ? page.path("next").asText() : "";
            pages++;
        }
        assertThat(values).startsWith("v0", "v1", "v2", "v3", "v4");
        assertThat(pages).isEqualTo(3);
        assertThat(get("/store?after=18446744073709551615").text()).isEqualTo("{\"entries\":[]}");
        assertThat(get("/store").status()).isEqualTo(200);
        assertThat(get("/store?limit=0").text()).isEqualTo("limit: 0 must be from 1 to 1000");
        assertThat(get("/store?after=x").status()).isEqualTo(400);
        assertThat(get("/store?from=1").text()).startsWith("query: \"from\" must be after, limit or consistency");
        assertThat(get("/store?consistency=strong").status()).isEqualTo(400);
    }

    @Test
    void logLevelsAreSet() throws Exception {
        assertThat(post("/log/debug")).isEqualTo(new Answer(200, "OK"));
        assertThat(post("/log/loud")).isEqualTo(new Answer(400, "log levels: \"loud\" is none"));
    }

    /** Sends a request with a header to the single member. */
    private static HttpResponse<String> send(String method, String path, String header, String value) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + web.port() + path))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .header(header, value)
                .build();
        return CLIENT.send(request, HttpResponse.BodyHandlers.ofString(StandardCharsets.UTF_8));
    }

    private static String hash(String digest) throws IOException {
        return new ObjectMapper().readTree(digest).path("sha256").asText();
    }

    private record Answer(int status, String text) {}

    private static Answer get(String path) throws Exception {
        return send("GET", web, path);
    }

    private static Answer put(String path) throws Exception {
        return send("PUT", web, path);
    }

    private static Answer post(String path) throws Exception {
        return send("POST", web, path);
    }

    private static Answer send(String method, WebApi api, String path) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + api.port() + path))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .build();
        HttpResponse<String> response =
                CLIENT.send(request, HttpResponse.BodyHandlers.ofString(StandardCharsets.UTF_8));
        return new Answer(response.statusCode(), response.body());
    }

    /** Sends what no HTTP client would, and reads until the other side closes. */
    private static String raw(String request) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", web.port())) {
            socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
            socket.getOutputStream().flush();
            // Half closed: an answer that would keep the connection open ends here.
            socket.shutdownOutput();
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
        }
    }
}
