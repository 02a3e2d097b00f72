package dev.coracle.commands;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.coracle.internal.management.status.DebugStateRpc;
import dev.coracle.transport.tcp.TlsCredentials;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Fetches and formats the debug state of a running node, which may run Coracle or the Rust library raftify. */
final class NodeDebugStateFetcher {
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    /** Maps each section of the JSON response to the title that raftify prints for it. */
    private static final Map<String, String> TITLES = new LinkedHashMap<>();

    static {
        TITLES.put("storage", "Persistence Info");
        TITLES.put("progress", "Progress Info");
        TITLES.put("raft_log", "RaftLog Info");
    }

    private NodeDebugStateFetcher() {}

    /** Requests the debug state from the node at the given address, and returns it as a JSON object. */
    static String ask(String address, @Nullable TlsCredentials credentials) throws IOException {
        try {
            return DebugStateRpc.fetch(address, credentials, PATIENCE);
        } catch (CompletionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new IOException(cause.getMessage(), cause);
        }
    }

    /** Formats the JSON response as human-readable sections, each with a title and its values. */
    static String text(String json) throws IOException {
        JsonNode state;
        try {
            state = new ObjectMapper().readTree(json);
        } catch (JsonProcessingException e) {
            throw new IOException("the response is not valid JSON: " + json, e);
        }
        StringBuilder text = new StringBuilder("Outline\n");
        state.properties().forEach(field -> {
            if (!TITLES.containsKey(field.getKey())) {
                append(field, text);
            }
        });
        TITLES.forEach((name, title) -> {
            text.append('\n').append(title).append('\n');
            state.path(name).properties().forEach(field -> append(field, text));
        });
        return text.toString().stripTrailing();
    }

    private static void append(Map.Entry<String, JsonNode> field, StringBuilder text) {
        JsonNode value = field.getValue();
        text.append(String.format("  %-12s %s%n", field.getKey(), value.isTextual() ? value.textValue() : value));
    }
}
