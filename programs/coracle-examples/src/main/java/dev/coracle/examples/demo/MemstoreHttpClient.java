package dev.coracle.examples.demo;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * An HTTP client for the members' web APIs. An unresponsive member yields empty values instead of exceptions, since the
 * demo kills processes. Only reads are ever retried.
 */
public final class MemstoreHttpClient {
    /**
     * The HTTP timeout. It is slightly longer than the members' own request timeout, so that the client receives a
     * member's error response instead of timing out first.
     */
    public static final Duration PATIENT = Duration.ofSeconds(7);

    private final Duration timeout;
    private final HttpClient client = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(Duration.ofSeconds(2))
            .build();
    private final ObjectMapper json = new ObjectMapper();

    /**
     * Creates a client.
     *
     * @param timeout how long to wait for a response
     */
    public MemstoreHttpClient(Duration timeout) {
        this.timeout = timeout;
    }

    /**
     * The outcome of a request.
     *
     * @param status the HTTP status, or {@link #LOST} or {@link #NOT_SENT}
     * @param text the response body, or an error message
     */
    public record Answer(int status, String text) {
        /** The status for a request that got no response, so that its outcome is unknown. */
        public static final int LOST = 0;
        /** The status for a request that was never sent, because the connection was refused. */
        public static final int NOT_SENT = -1;

        /** Checks whether the request succeeded. */
        public boolean isOk() {
            return status == 200;
        }
    }

    /** Sends a GET request to a member. */
    public Answer get(MemstoreProcess member, String path) throws InterruptedException {
        return send(HttpRequest.newBuilder(URI.create(member.url() + path)).GET());
    }

    /** Sends a PUT request without a body; the value is part of {@code path}. */
    public Answer put(MemstoreProcess member, String path) throws InterruptedException {
        return send(HttpRequest.newBuilder(URI.create(member.url() + path)).PUT(HttpRequest.BodyPublishers.noBody()));
    }

    /** Sends a POST request without a body. */
    public Answer post(MemstoreProcess member, String path) throws InterruptedException {
        return send(HttpRequest.newBuilder(URI.create(member.url() + path)).POST(HttpRequest.BodyPublishers.noBody()));
    }

    private Answer send(HttpRequest.Builder request) throws InterruptedException {
        try {
            HttpResponse<String> response =
                    client.send(request.timeout(timeout).build(), HttpResponse.BodyHandlers.ofString());
            return new Answer(response.statusCode(), response.body());
        } catch (ConnectException e) {
            return new Answer(Answer.NOT_SENT, e.toString());
        } catch (IOException e) {
            return new Answer(Answer.LOST, e.toString());
        }
    }

    /** Returns the JSON at {@code path}, or a missing node if the request fails. */
    public JsonNode json(MemstoreProcess member, String path) throws InterruptedException {
        Answer answer = get(member, path);
        try {
            return answer.isOk() ? json.readTree(answer.text()) : json.missingNode();
        } catch (IOException e) {
            return json.missingNode();
        }
    }

    /** Returns the leader's ID according to {@code member}, or an empty value if the request fails. */
    public OptionalLong leader(MemstoreProcess member) throws InterruptedException {
        Answer answer = get(member, "/leader");
        return answer.isOk() ? OptionalLong.of(Long.parseUnsignedLong(answer.text())) : OptionalLong.empty();
    }
}
