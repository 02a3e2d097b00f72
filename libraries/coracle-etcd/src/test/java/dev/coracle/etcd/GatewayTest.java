package dev.coracle.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import dev.coracle.etcd.internal.call.ServerResourceLimits;
import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the port does with plain HTTP. {@link JsonAndGrpcTest} compares the contents of the messages. */
@Tag("slow")
class GatewayTest extends Served {
    private static final String PUT = "/v3/kv/put";
    private static final String RANGE = "/v3/kv/range";
    private static final String WATCH = "/v3/watch";
    private static final UnaryOperator<EtcdServer.Builder> IMPATIENT = server -> server.tick(Duration.ofMillis(4));

    private final List<RawHttp> opened = new ArrayList<>();

    private RawHttp http() throws IOException {
        return http(new Socket());
    }

    private RawHttp http(Socket socket) throws IOException {
        RawHttp http = new RawHttp(server, socket);
        opened.add(http);
        return http;
    }

    @AfterEach
    void closeConnections() throws IOException {
        for (RawHttp http : opened) {
            http.close();
        }
        opened.clear();
    }

    private static String zeros(int bytes) {
        return Base64.getEncoder().encodeToString(new byte[bytes]);
    }

    @Test
    void probesAnswerInEtcdsWords() throws IOException {
        RawHttp http = http();
        assertThat(http.get("/version").json().get("etcdcluster").getAsString()).isEqualTo("3.6.0");
        assertThat(http.get("/health")).hasToString("200 {\"health\":\"true\",\"reason\":\"\"}");
        assertThat(http.get("/livez")).hasToString("200 ok\n");
        assertThat(http.get("/readyz?verbose&exclude=non_learner"))
                .hasToString("200 [+]serializable_read ok\n[+]linearizable_read ok\nok\n");
        assertThat(http.get("/readyz/non_learner")).hasToString("200 ok\n");
        assertThat(http.get("/metrics").body()).contains("\netcd_server_is_leader 1\n");
        assertThat(http.send("HEAD /livez HTTP/1.0\r\n\r\n").answer()).hasToString("200 ");
        serve(server -> server.metrics(() -> "own_total 7\n"));
        assertThat(http().get("/metrics")).hasToString("200 own_total 7\n");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            /v3beta/kv/range          | {'key':'_w','rangeEnd':'/w==','limit':1e3,'retry':[{}],'revision':null} | 200 | revision
            /v3alpha/kv/lease/leases  | ``                         | 200 | header
            /v3/kv/lease/timetolive   | {'ID':'-5'}                | 200 | "ID":"-5","TTL":"-1"
            /v3/kv/lease/revoke       | {'ID':5}                   | 404 | {"code":5,"message":"etcdserver: requested lease not found","error":"etcdserver: requested lease not found"}
            /v3/auth/authenticate     | {'name':'a','password':''} | 400 | "code":9,"message":"etcdserver: authentication is not enabled"
            /v3/auth/status           | {}                         | 200 | },"authRevision":"1"}
            /v3/auth/user/add         | {}                         | 501 | no users or roles
            /v3/maintenance/snapshot  | {}                         | 501 | coracle cluster backup
            /v3/maintenance/transfer-leadership | {}               | 501 | --allow-move-leader
            /v3/maintenance/alarm     | {'memberID':'18446744073709551615'} | 200 | header
            /v3/maintenance/status    | {}                         | 200 | "storageVersion":"3.6.0"
            /v3/cluster/member/list   | {}                         | 200 | "clientURLs":["http://127.0.0.1:
            /v2/keys                  | {}                         | 404 | below /v3/
            /v3/%zz                   | {}                         | 400 | the URL is malformed
            /health                   | {}                         | 405 | use GET
            /v3/kv/put                | ``                         | 400 | key is not provided
            /v3/kv/put                | {'key':'a b'}              | 400 | key must be a base64 string, not a b
            /v3/kv/put                | {'key':'YQ==','key':'Yg=='} | 400 | key must be given only once
            /v3/kv/put                | {'key':'YQ==','lease':1.5} | 400 | lease must be a signed integer of 64 bits, not 1.5
            /v3/kv/put                | {'lease':'1e999999999'}    | 400 | lease must be a signed integer
            /v3/kv/put                | {'key':'YQ=='}{}           | 400 | nothing must follow
            /v3/kv/put                | key=a                      | 400 | not valid JSON
            /v3/kv/txn                | {'success':[[]]}           | 400 | success[0] must be an object
            /v3/kv/txn                | {'compare':[{'target':'mod'}]} | 400 | one of [VERSION, CREATE, MOD, VALUE, LEASE], not mod
            /v3/kv/txn                | {'failure':[{'request_pu':{}}]} | 400 | etcdserver: key not found
            /v3/kv/txn                | {'failure':[{'request_range':{}}]} | 400 | key is not provided
            /v3/watch                 | ``                         | 400 | not valid JSON
            """)
    void answers(String path, String body, int status, String part) throws IOException {
        RawHttp.Answer answer = http().post(path, body, "Content-Type: application/x-www-form-urlencoded");
        assertThat(answer.toString()).startsWith(status + " {").contains(part);
    }

    @Test
    void aTimeoutEndsAWaitAndAStream() throws Exception {
        client.call(RawClient.LOCK, 1, "t", 2, grant());
        RawHttp http = http();
        assertThat(http.post("/v3/lock/lock", "{'name':'dA=='}", "Grpc-Timeout: +50m")
                        .toString())
                .startsWith("504 {\"code\":4,\"message\":\"context deadline exceeded\"");
        Await.until(() -> count("t") == 1);
        assertThat(http.post(RANGE, "{'key':'dA=='}", "Grpc-Timeout: 999999999999H")
                        .status())
                .isEqualTo(200);
        assertThat(http().post(RANGE, "{}", "Grpc-Timeout: 5s").toString())
                .startsWith("400")
                .contains("invalid grpc-timeout: 5s");

        RawHttp.Answer watch = http.post(WATCH, "{'create_request':{'key':'dA=='}}", "Grpc-Timeout: 300m");
        // On a slow machine, the time may be up before the watch is created.
        assertThat(watch.status() == 200 ? http.chunk() + http.chunk() : watch.body())
                .contains("context deadline exceeded");
    }

    @Test
    void aBodyIsUtf8WithOrWithoutAByteOrderMark() throws IOException {
        // The client sends each character as one byte.
        assertThat(http().post(RANGE, "\u00ef\u00bb\u00bf{'key':'YQ=='}").status())
                .isEqualTo(200);
        assertThat(http().post(RANGE, "{'key':'\u00c3\u00a4'}")
                        .json()
                        .get("message")
                        .getAsString())
                .endsWith("not \u00e4");
    }

    @Test
    void eachMessageOfAStreamIsOneChunkAndSoIsItsFailure() throws IOException {
        RawHttp watch = http();
        watch.post(
                WATCH,
                "{'create_request':{'key':'dw=='}}\n{'create_request':{'key':'dw==','watch_id':'9','filters':['NOPUT']}}");
        assertThat(watch.chunk()).startsWith("{\"result\":{\"header\":").endsWith("\"created\":true}}\n");
        assertThat(watch.result().get("watch_id").getAsString()).isEqualTo("9");
        String value = zeros(300_000);
        http().post(PUT, "{'key':'dw==','value':'" + value + "'}");
        assertThat(watch.chunk()).endsWith("\"value\":\"" + value + "\"}}]}}\n");
        server.close();
        assertThat(watch.chunk())
                .isEqualTo("{\"error\":{\"code\":14,\"message\":\"etcdserver: server stopped\",\"grpc_code\":14,"
                        + "\"http_code\":503,\"http_status\":\"Service Unavailable\"}}\n");
        assertThat(watch.chunk()).isEmpty();
    }

    @Test
    void renewalsEndWithTheirBodyAndRequestsMayFollowUnanswered() throws IOException {
        RawHttp http = http().send(RawHttp.request("/v3/lease/keepalive", "{'ID':'" + grant() + "'} {'ID':5}")
                + "GET /livez HTTP/1.1\r\nConnection: close\r\n\r\n");
        assertThat(http.answer().status()).isEqualTo(200);
        assertThat(http.result().get("TTL").getAsString()).isEqualTo("600");
        assertThat(http.result().keySet()).containsExactly("header", "ID");
        assertThat(http.chunk()).isEmpty();
        assertThat(http.answer()).hasToString("200 ok\n");
        assertThat(http.bytesUntilClosed()).isZero();
    }

    @Test
    void aWaiterThatHangsUpLeavesTheQueue() throws Exception {
        JsonObject held = http().post("/v3/lock/lock", "{'name':'cQ==','lease':'" + grant() + "'}")
                .json();
        RawHttp waiter = http().send(RawHttp.request("/v3/lock/lock", "{'name':'cQ==','lease':'" + grant() + "'}"));
        Await.until(() -> count("q") == 2);
        waiter.close();
        Await.until(() -> count("q") == 1);
        http().post("/v3/lock/unlock", "{'key':" + held.get("key") + "}");
        assertThat(count("q")).isZero();
    }

    @Test
    void noPageInABrowserChangesAnything() throws IOException {
        for (String header :
                List.of("Origin: http://other", "Origin: null", "Origin: http://store", "Sec-Fetch-Site: same-site")) {
            assertThat(http().post(PUT, "{'key':'eC94'}", header).status()).isEqualTo(403);
        }
        assertThat(http().get(PUT + "?key=eC94").headers()).containsEntry("allow", "POST");
        assertThat(count("x")).isZero();
    }

    @Test
    void refusesAnOversizedOrMalformedRequestBeforeItsEnd() throws IOException {
        String head = "POST " + PUT + " HTTP/1.1\r\n";
        assertThat(http().send(head + "Content-Length: 9000000000\r\nExpect: 100-continue\r\n\r\n")
                        .answer()
                        .toString())
                .startsWith("413 {\"code\":3,\"message\":\"etcdserver: request is too large\"");
        assertThat(http().send(head + "Transfer-Encoding: chunked\r\n\r\nffffff\r\n" + " ".repeat(4 << 20))
                        .answer()
                        .status())
                .isEqualTo(413);
        assertThat(http().send(head + "Cookie: " + "x".repeat(20_000)).answer().status())
                .isEqualTo(431);
        assertThat(http().send(head + "Content-Length: -1\r\n\r\n").answer().status())
                .isEqualTo(400);
        assertThat(http().send("good morning to you\r\n").answer().status()).isEqualTo(400);
        assertThat(http().post(PUT, "{'x':" + "[".repeat(100_000)).toString())
                .startsWith("400")
                .contains("levels deep");
        assertThat(http().post(PUT, "{'key':'YQ==','value':'" + zeros(1_700_000) + "'}")
                        .toString())
                .startsWith("400")
                .contains("request is too large");
    }

    @Test
    void aClientMayAskBeforeItSendsItsBody() throws IOException {
        RawHttp http =
                http().send("POST /v3/auth/status HTTP/1.1\r\nContent-Length: 2\r\nExpect: 100-continue\r\n\r\n");
        assertThat(http.answer().status()).isEqualTo(100);
        assertThat(http.send("{}").answer().status()).isEqualTo(200);
    }

    @Test
    void silentClientsAreClosed() throws Exception {
        serve(IMPATIENT);
        RawHttp inHead = http().send("POST /v3");
        RawHttp inBody = http().send("POST " + PUT + " HTTP/1.1\r\nContent-Length: 9\r\n\r\n{");
        assertThat(inBody.answer().status()).isEqualTo(408);
        assertThat(inBody.bytesUntilClosed()).isZero();
        assertThat(inHead.bytesUntilClosed()).isZero();
        Await.until(() -> server.calls() == 0);
    }

    @Test
    void aWatchThatIsNotReadEnds() throws Exception {
        long first = put("big", "x".repeat(1 << 20));
        for (int i = 0; i < 7; i++) {
            put("big", "x".repeat(1 << 20));
        }
        serve(IMPATIENT);
        Socket narrow = new Socket();
        narrow.setReceiveBufferSize(4096);
        RawHttp watch = http(narrow);
        assertThat(watch.post(WATCH, "{'create_request':{'key':'Ymln','prev_kv':true,'start_revision':" + first + "}}")
                        .status())
                .isEqualTo(200);
        Await.until(() -> count("none") == 0 && server.calls() == 0);
    }

    @Test
    void aResponseThatIsTooLargeAsJsonIsRefused() throws IOException {
        serve(server -> server.limits(new ServerResourceLimits(10, 10, 1, 10, 100)));
        assertThat(http().post("/v3/maintenance/status", "{}").toString())
                .startsWith("429 {\"code\":8,")
                .contains("more than 200 bytes as JSON; ask for less. If the request was a write");
    }

    @Test
    void streamsShareTheirLimitWithGrpc() throws IOException {
        serve(server -> server.limits(new ServerResourceLimits(10, 10, 1, 10, 1 << 20)));
        client.open(RawClient.WATCH).send(1, Fields.of(1, "k")).next();
        assertThat(http().post(WATCH, "{}").toString()).startsWith("429 {\"code\":8,");
    }
}
