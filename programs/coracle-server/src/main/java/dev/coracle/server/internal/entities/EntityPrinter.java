package dev.coracle.server.internal.entities;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.coracle.entities.EntityReport;
import dev.coracle.entities.Page;
import dev.coracle.entities.ParkedWork;
import dev.coracle.node.text.TerminalText;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;

/** Prints entities and their parked (set aside) timers and messages, as text or as one ASCII-only JSON object. */
public record EntityPrinter(PrintWriter out, boolean isJson) {
    public void print(EntityReport entity, EntityJsonView values) throws JsonProcessingException {
        if (isJson) {
            json(values.addTo(toJson(entity)));
            return;
        }
        line("key: " + entity.key());
        line("shard: " + entity.shard());
        line(entity.state().map(state -> "state: " + state).orElse("It does not exist."));
        entity.timers()
                .entries()
                .forEach(timer -> line("timer " + timer.key() + " at "
                        + timer.value().time() + ": " + timer.value().command()));
        if (entity.timers().hasMore()) {
            line("It has more timers.");
        }
        values.toLines().forEach(this::line);
        entity.parked().values().forEach(this::describe);
        if (entity.parked().hasMore()) {
            line("It has more parked work.");
        }
    }

    public void print(Page<String, ParkedWork> parked, String ifEmpty) throws JsonProcessingException {
        if (isJson) {
            json(withParked(JsonNodeFactory.instance.objectNode(), parked));
        } else if (parked.entries().isEmpty()) {
            line(ifEmpty);
        } else {
            parked.values().forEach(this::describe);
            parked.next().ifPresent(last -> line("There is more; give the last id to --after."));
        }
    }

    /** Prints one key per line, or the keys as a JSON object. */
    public void printKeys(List<String> keys, boolean hasMore) throws JsonProcessingException {
        if (isJson) {
            ObjectNode node = JsonNodeFactory.instance.objectNode();
            keys.forEach(node.putArray("keys")::add);
            json(node.put("moreKeys", hasMore));
        } else {
            keys.forEach(this::line);
        }
    }

    private void describe(ParkedWork work) {
        boolean isFailingTask =
                work.taskType().isPresent() && !work.nextAttempt().equals(ParkedWork.WHEN_RESUMED);
        line((isFailingTask ? "failing " : "parked ") + work.id() + ": " + kindOf(work)
                + (work.kind() == ParkedWork.Kind.TIMER ? " " : " from ") + work.source());
        line(work.taskType().map(type -> "  input of " + type + ": ").orElse("  command: ") + work.command());
        line("  reason: " + work.reason());
        line("  attempts: " + work.attempts() + " since " + work.since()
                + (work.nextAttempt().equals(ParkedWork.WHEN_RESUMED)
                        ? work.taskType().isPresent() ? ", given up" : ", the next when its class is resumed"
                        : ", the next at " + work.nextAttempt()));
        if (work.endedLeaders() > 0) {
            line("  leaders that failed while it ran: " + work.endedLeaders());
        }
        if (work.waiting() > 0) {
            line("  messages that wait for it: " + work.waiting());
        }
    }

    private void line(String text) {
        out.println(TerminalText.escape(text));
    }

    private static ObjectNode toJson(EntityReport entity) {
        ObjectNode node = JsonNodeFactory.instance
                .objectNode()
                .put("key", entity.key())
                .put("shard", entity.shard())
                .put("state", entity.state().orElse(null));
        ArrayNode timers = node.putArray("timers");
        entity.timers()
                .entries()
                .forEach(timer -> timers.addObject()
                        .put("name", timer.key())
                        .put("time", timer.value().time().toString())
                        .put("command", timer.value().command()));
        return withParked(node.put("moreTimers", entity.timers().hasMore()), entity.parked());
    }

    private static ObjectNode withParked(ObjectNode node, Page<String, ParkedWork> parked) {
        ArrayNode list = node.putArray("parked");
        for (ParkedWork work : parked.values()) {
            list.addObject()
                    .put("id", work.id())
                    .put("key", work.key())
                    .put("kind", kindOf(work))
                    .put("source", work.source())
                    .put("command", work.command())
                    .put("reason", work.reason())
                    .put("attempts", work.attempts())
                    .put("endedLeaders", work.endedLeaders())
                    .put("since", work.since().toString())
                    .put("nextAttempt", work.nextAttempt().toString())
                    .put("waiting", work.waiting())
                    .put("taskType", work.taskType().orElse(null));
        }
        return node.put("moreParked", parked.hasMore());
    }

    private static String kindOf(ParkedWork work) {
        return work.taskType().isPresent() ? "task" : work.kind().name().toLowerCase(Locale.ROOT);
    }

    private void json(ObjectNode node) throws JsonProcessingException {
        out.println(JsonMapper.builder()
                .enable(JsonWriteFeature.ESCAPE_NON_ASCII)
                .build()
                .writeValueAsString(node));
    }
}
