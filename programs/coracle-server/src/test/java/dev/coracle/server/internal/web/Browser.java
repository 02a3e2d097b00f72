package dev.coracle.server.internal.web;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A headless Chromium, driven by the WebDriver protocol. Names in {@code .test} resolve to loopback, and no others resolve. */
final class Browser implements AutoCloseable {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Process driver;
    private String url;

    Browser(Path folder) throws Exception {
        int port = Ports.free();
        Path log = folder.resolve("chromedriver.log");
        url = "http://127.0.0.1:" + port + "/session";
        driver = new ProcessBuilder("chromedriver", "--port=" + port)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        List<String> flags = new ArrayList<>(List.of(
                "--headless",
                "--disable-gpu",
                "--disable-quic",
                "--disable-dev-shm-usage",
                "--no-first-run",
                "--no-proxy-server",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--explicitly-allowed-ports=10080", // The only blocked port that Ports may pick.
                "--user-data-dir=" + folder.resolve("profile"),
                "--host-resolver-rules=MAP *.test 127.0.0.1, MAP * ~NOTFOUND"));
        if (System.getProperty("user.name").equals("root")) {
            flags.add("--no-sandbox");
        }
        try {
            Await.until("chromedriver listens", () -> Files.readString(log).contains("started successfully"));
            Map<String, ?> options = Map.of("goog:chromeOptions", Map.of("args", flags));
            url += "/"
                    + post("", Map.of("capabilities", Map.of("alwaysMatch", options)))
                            .path("sessionId")
                            .asText();
        } catch (Exception | AssertionError e) {
            close();
            throw e;
        }
    }

    static boolean isInstalled() {
        return Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
                .anyMatch(folder -> Files.isExecutable(Path.of(folder, "chromedriver")));
    }

    void open(String address) throws Exception {
        post("/url", Map.of("url", address));
    }

    String run(String script, String... arguments) throws Exception {
        return post("/execute/sync", Map.of("script", script, "args", arguments))
                .asText();
    }

    String text(String selector) throws Exception {
        return run("return document.querySelector(arguments[0])?.innerText ?? ''", selector);
    }

    void awaitText(String selector, String part) throws Exception {
        Await.until(selector + " shows " + part, () -> text(selector).contains(part));
    }

    void click(String selector) throws Exception {
        JsonNode element = post("/element", Map.of("using", "css selector", "value", selector));
        post("/element/" + element.elements().next().asText() + "/click", Map.of());
    }

    /** Accepts the open dialog, and returns its text. */
    String confirm() throws Exception {
        String question =
                send(HttpRequest.newBuilder(URI.create(url + "/alert/text"))).asText();
        post("/alert/accept", Map.of());
        return question;
    }

    private JsonNode post(String path, Map<String, ?> body) throws IOException, InterruptedException {
        return send(HttpRequest.newBuilder(URI.create(url + path))
                .POST(HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(body))));
    }

    private JsonNode send(HttpRequest.Builder request) throws IOException, InterruptedException {
        HttpResponse<String> response = client.send(request.build(), HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return JSON.readTree(response.body()).path("value");
    }

    @Override
    public void close() {
        driver.descendants().forEach(ProcessHandle::destroyForcibly);
        driver.destroyForcibly().onExit().join();
    }
}
