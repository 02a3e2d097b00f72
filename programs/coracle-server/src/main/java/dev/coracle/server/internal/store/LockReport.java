package dev.coracle.server.internal.store;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.coracle.node.text.TerminalText;
import dev.coracle.store.Contender;
import dev.coracle.store.LockState;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Collectors;

/** Formats locks as a table or as JSON. Their names and values come from clients, so control characters are escaped. */
public final class LockReport {
    private static final List<String> HEAD =
            List.of("LOCK", "KIND", "STATE", "TOKEN", "PROCESS", "LEASE", "SINCE", "VALUE");
    private static final int MAX_CHARACTERS = 100;

    private LockReport() {}

    /** Returns a table with one line for each holder and each waiter. */
    public static List<String> table(List<LockState> locks, Instant now) {
        List<List<String>> rows = new ArrayList<>(List.of(HEAD));
        for (LockState lock : locks) {
            lock.holders().forEach(holder -> rows.add(row(lock, "holds", holder, now)));
            lock.waiters().forEach(waiter -> rows.add(row(lock, "waits", waiter, now)));
            if (lock.unlisted() > 0) {
                rows.add(List.of(text(lock.name()), nameOf(lock.kind()), "and " + lock.unlisted() + " more"));
            }
        }
        int[] widths = new int[HEAD.size()];
        for (List<String> row : rows) {
            for (int i = 0; i < row.size(); i++) {
                widths[i] = Math.max(widths[i], row.get(i).length());
            }
        }
        return rows.stream().map(row -> line(row, widths)).toList();
    }

    private static List<String> row(LockState lock, String state, Contender contender, Instant now) {
        String mode = contender.reader() ? " (read)" : " (write)";
        return List.of(
                text(lock.name()),
                nameOf(lock.kind()),
                lock.kind() == LockState.Kind.READ_WRITE_LOCK ? state + mode : state,
                state.equals("holds") ? Long.toString(contender.token()) : "-",
                text(Objects.requireNonNullElse(contender.process(), "-")),
                Long.toHexString(contender.lease()),
                contender.since() == null ? "-" : since(contender.since(), now),
                text(contender.value()));
    }

    private static String since(Instant time, Instant now) {
        long seconds = Math.max(0, Duration.between(time, now).toSeconds());
        String age = seconds < 120 ? seconds + " s" : seconds < 7200 ? seconds / 60 + " min" : seconds / 3600 + " h";
        return time.truncatedTo(ChronoUnit.SECONDS) + " (" + age + ")";
    }

    private static String line(List<String> row, int[] widths) {
        StringBuilder line = new StringBuilder();
        for (int i = 0; i < row.size(); i++) {
            line.append(row.get(i)).append(" ".repeat(widths[i] - row.get(i).length() + 2));
        }
        return line.toString().stripTrailing();
    }

    /** Truncates a string for display, and escapes its control and invisible characters. */
    public static String text(String raw) {
        String shown = TerminalText.escape(raw.codePoints()
                .limit(MAX_CHARACTERS)
                .mapToObj(Character::toString)
                .collect(Collectors.joining()));
        return raw.codePointCount(0, raw.length()) > MAX_CHARACTERS ? shown + "..." : shown;
    }

    /**
     * Formats the locks as one JSON object that uses only ASCII.
     *
     * @param more whether the list was truncated
     */
    public static String json(List<LockState> locks, boolean more) throws JsonProcessingException {
        JsonMapper mapper =
                JsonMapper.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();
        ObjectNode report = mapper.createObjectNode();
        ArrayNode list = report.putArray("locks");
        for (LockState lock : locks) {
            ObjectNode node = list.addObject().put("name", lock.name()).put("kind", nameOf(lock.kind()));
            addAll(node.putArray("holders"), lock.holders());
            addAll(node.putArray("waiters"), lock.waiters());
            node.put("unlisted", lock.unlisted());
        }
        return mapper.writeValueAsString(report.put("more", more));
    }

    private static void addAll(ArrayNode list, List<Contender> contenders) {
        for (Contender contender : contenders) {
            list.addObject()
                    .put("token", contender.token())
                    .put("lease", Long.toHexString(contender.lease()))
                    .put("origin", nameOf(contender.origin()))
                    .put("process", contender.process())
                    .put("since", Objects.toString(contender.since(), null))
                    .put("reader", contender.reader())
                    .put("value", contender.value());
        }
    }

    private static String nameOf(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
