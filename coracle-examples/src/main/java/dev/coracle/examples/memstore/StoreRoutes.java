package dev.coracle.examples.memstore;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.coracle.Consistency;
import dev.coracle.codec.Dialect;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.HttpResponseException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The requests for entries of the map, as {@link WebApi} lists them. */
final class StoreRoutes {
    /** The route of an entry. */
    static final String KEY = "/store/{key}";

    /** The route of all entries. */
    static final String LIST = "/store";

    private static final int DEFAULT_PAGE = 100;
    private static final int MOST_PAGE = 1_000;

    /** After so many characters of values, a page ends. */
    private static final long PAGE_CHARACTERS = 1 << 20;

    private static final Pattern ETAG = Pattern.compile("\"([0-9a-f]{32})\"");

    private final WebApi api;

    StoreRoutes(WebApi api) {
        this.api = api;
    }

    void addTo(RoutesConfig routes) {
        routes.put(KEY, this::putBody);
        routes.put("/store/{key}/{value}", this::put);
        // The router takes no empty parameter.
        routes.put("/store/{key}/", this::put);
        routes.delete(KEY, context -> write(context, HttpText.u64("key", context, 2), null));
        WebApi.answerReads(routes, KEY, this::get);
        WebApi.answerReads(routes, LIST, this::list);
    }

    private void put(Context context) {
        write(context, HttpText.u64("key", context, 2), HttpText.segment("value", context, 3));
    }

    private void putBody(Context context) {
        long key = HttpText.u64("key", context, 2);
        long length = context.req().getContentLengthLong();
        if (length > api.settings().maxValueBytes()) {
            throw new HttpResponseException(
                    413,
                    "body: " + length + " bytes, must not exceed "
                            + api.settings().maxValueBytes());
        }
        if (length <= 0 && context.header("Transfer-Encoding") == null) {
            throw new HttpResponseException(
                    400, "body: it is missing; to store an empty value, send PUT " + context.path() + "/");
        }
        try {
            write(
                    context,
                    key,
                    StandardCharsets.UTF_8
                            .newDecoder()
                            .decode(ByteBuffer.wrap(context.bodyAsBytes()))
                            .toString());
        } catch (CharacterCodingException e) {
            throw new HttpResponseException(400, "body: it is no UTF-8");
        }
    }

    /** Puts a value, or deletes the one that is there. */
    private void write(Context context, long key, @Nullable String value) {
        String condition = condition(context);
        MapCommand command =
                value != null && condition == null ? new Insert(key, value) : new Change(key, value, condition);
        if (command instanceof Change && api.map().dialect() != Dialect.NATIVE) {
            throw new HttpResponseException(
                    409, "the nodes of raftify in this cluster know no deletions and conditions");
        }
        api.answer(context, () -> api.map().propose(command), done -> {
            if (done) {
                HttpText.plain(context, "OK");
            } else {
                HttpText.plain(
                        context.status(412),
                        condition != null && condition.isEmpty()
                                ? "there is a value at this key"
                                : "there is no such value at this key any more; GET tells the present one and its ETag");
            }
        });
    }

    /** What a request says of the value that must be there, as a {@link Change} has it. */
    private static @Nullable String condition(Context context) {
        String match = context.header("If-Match");
        String noneMatch = context.header("If-None-Match");
        if (match == null && noneMatch == null) {
            return null;
        }
        if (match == null && "*".equals(noneMatch)) {
            return Change.ABSENT;
        }
        if (noneMatch != null) {
            throw new HttpResponseException(400, "If-None-Match: must be *, and alone");
        }
        if ("*".equals(match)) {
            return Change.PRESENT;
        }
        Matcher tag = ETAG.matcher(String.valueOf(match));
        if (!tag.matches()) {
            throw new HttpResponseException(
                    400,
                    "If-Match: " + HttpText.abbreviated(String.valueOf(match)) + " must be *, or the ETag of a GET");
        }
        return tag.group(1);
    }

    private void get(Context context) {
        long key = HttpText.u64("key", context, 2);
        api.read(context, store -> Optional.ofNullable(store.get(key)), found -> {
            String value = found.orElseThrow(() -> new HttpResponseException(404, "there is no value at this key"));
            HttpText.plain(context.header("ETag", '"' + Change.tag(value) + '"'), value);
        });
    }

    private void list(Context context) {
        Long after = null;
        int limit = DEFAULT_PAGE;
        Consistency consistency = Consistency.LINEARIZABLE;
        for (Map.Entry<String, List<String>> parameter : context.queryParamMap().entrySet()) {
            String name = parameter.getKey();
            String value = parameter.getValue().get(0);
            switch (name) {
                case "after" -> after = HttpText.u64("after", value);
                case "limit" -> {
                    long asked = HttpText.u64("limit", value);
                    if (asked < 1 || asked > MOST_PAGE) {
                        throw new HttpResponseException(400, "limit: " + value + " must be from 1 to " + MOST_PAGE);
                    }
                    limit = (int) asked;
                }
                case "consistency" -> consistency = WebApi.consistency("consistency=" + value);
                default ->
                    throw new HttpResponseException(
                            400, "query: \"" + HttpText.abbreviated(name) + "\" must be after, limit or consistency");
            }
        }
        Long start = after;
        int most = limit;
        api.read(context, consistency, map -> page(map, start, most), page -> HttpText.json(context, page.toString()));
    }

    private static ObjectNode page(MapMachine map, @Nullable Long after, int most) {
        ObjectNode page = JsonNodeFactory.instance.objectNode();
        ArrayNode entries = page.putArray("entries");
        List<Map.Entry<Long, String>> found = map.after(after, most, PAGE_CHARACTERS);
        found.forEach(entry -> entries.addObject()
                .put("key", Long.toUnsignedString(entry.getKey()))
                .put("value", entry.getValue()));
        if (!found.isEmpty()) {
            Long last = found.get(found.size() - 1).getKey();
            if (!map.after(last, 1, 1).isEmpty()) {
                page.put("next", Long.toUnsignedString(last));
            }
        }
        return page;
    }
}
