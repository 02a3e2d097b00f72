package dev.coracle.server.internal.entities;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.coracle.RaftException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** An entity's state, tables, tasks and messages as JSON values, for the command {@code entities show}. */
public final class EntityJsonView {
    private static final JsonMapper EXACT = JsonMapper.builder()
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
            .build();

    private final ObjectNode fields = EXACT.createObjectNode().putNull("stateValue");
    private final ObjectNode tables = fields.putObject("tables");
    private final ArrayNode tasks = fields.putArray("tasks");
    private final ArrayNode messages = fields.putArray("messages");
    private final ArrayNode errors = fields.putArray("errors");
    private final Map<String, JsonNode> timerCommands = new HashMap<>();

    private EntityJsonView() {}

    public static EntityJsonView of(List<String> lines) throws JsonProcessingException {
        EntityJsonView values = new EntityJsonView();
        for (String line : lines) {
            values.add((ObjectNode) EXACT.readTree(line));
        }
        return values;
    }

    /** Returns an instance without values, whose error message says why the leader could not provide them. */
    public static EntityJsonView unavailable(RaftException failure) {
        EntityJsonView values = new EntityJsonView();
        values.errors.add("the tables and JSON values are missing: " + failure.getMessage());
        return values;
    }

    private void add(ObjectNode item) {
        String kind = item.remove("kind").asText();
        item.remove("key");
        switch (kind) {
            case "state" -> fields.set("stateValue", item.get("state"));
            case "row" ->
                tableOf(item)
                        .withArrayProperty("rows")
                        .addObject()
                        .<ObjectNode>set("key", item.get("rowKey"))
                        .set("value", item.get("value"));
            case "moreRows" -> tableOf(item).put("moreRows", true);
            case "timer" -> timerCommands.put(item.get("name").asText(), item.get("command"));
            case "task" -> tasks.add(item);
            case "message" -> messages.add(item);
            default -> errors.add(item.path("error").asText());
        }
    }

    private ObjectNode tableOf(ObjectNode item) {
        ObjectNode table = tables.withObjectProperty(item.get("table").asText());
        table.withArrayProperty("rows");
        return table.put("moreRows", false);
    }

    /** Adds the entity's values to the given JSON report, and returns that report. */
    ObjectNode addTo(ObjectNode report) {
        for (JsonNode timer : report.get("timers")) {
            ((ObjectNode) timer)
                    .set("commandValue", timerCommands.get(timer.get("name").asText()));
        }
        return report.setAll(fields);
    }

    /** Formats the entity's tables and tasks, and any errors, as lines of text. */
    List<String> toLines() {
        List<String> lines = new ArrayList<>();
        for (Map.Entry<String, JsonNode> table : tables.properties()) {
            lines.add("table " + table.getKey() + ":");
            table.getValue().get("rows").forEach(row -> lines.add("  " + row.get("key") + ": " + row.get("value")));
            if (table.getValue().get("moreRows").asBoolean()) {
                lines.add("  It has more rows; `coracle entities export` writes all of them.");
            }
        }
        for (JsonNode task : tasks) {
            lines.add("task " + task.get("name").asText() + " of the type "
                    + task.get("taskType").asText() + ", "
                    + (task.has("nextAttempt")
                            ? "due at " + task.get("nextAttempt").asText()
                            : "given up") + ": "
                    + task.get("input"));
            if (task.get("failures").asInt() > 0) {
                lines.add("  failed attempts: " + task.get("failures") + ", the last: "
                        + task.get("reason").asText());
            }
        }
        errors.forEach(error -> lines.add("warning: " + error.asText()));
        return lines;
    }
}
