package dev.coracle.server.internal.memstore;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.coracle.Consistency;
import dev.coracle.Raft;
import dev.coracle.codec.Dialect;
import dev.coracle.server.internal.web.HttpExchangeUtils;
import dev.coracle.server.internal.web.LateInitializedValue;
import dev.coracle.server.internal.web.PendingRequestLimiter;
import dev.coracle.server.internal.web.StateMachineHttpRoutes;
import dev.coracle.server.internal.web.StrictRequestValidator;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.HttpResponseException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP routes that read and write the entries of memstore's map.
 *
 * <ul>
 *   <li>{@code PUT /store/{key}} stores the request body as the value.
 *   <li>{@code PUT /store/{key}/{value}} stores the value from the path, which may be empty.
 *   <li>{@code DELETE /store/{key}} deletes the value.
 *   <li>{@code GET /store/{key}} returns the value with an {@code ETag}. The read is linearizable by default.
 *       {@code ?consistency=lease} relies on the leader's lease instead, and {@code ?consistency=stale} reads this
 *       member's local state.
 *   <li>{@code GET /store} returns up to 100 entries, or {@code ?limit=N}, as JSON in key order. If there are more,
 *       pass the response's {@code next} field as {@code ?after=KEY}.
 *   <li>{@code GET /digest} returns the number of entries, the SHA-256 of a snapshot of the same state, and a log index
 *       that this state includes. It also accepts {@code consistency}.
 * </ul>
 *
 * <p>{@code PUT} and {@code DELETE} respond with {@code OK}, and can be conditional. {@code If-Match} requires the
 * given {@code ETag}, or any value for {@code *}. {@code If-None-Match: *} requires that the key has no value. If the
 * condition fails, the status is 412 and nothing changes.
 *
 * <p>Keys are unsigned 64-bit decimal numbers. A value in the path is percent-encoded UTF-8, in which a plus sign is
 * not a space and U+0000 is not allowed. A request with a value in its path must have no query, fragment or body, and a
 * {@code DELETE} must have no body.
 *
 * <p>The status is 404 if a key has no value, 409 if the state has reached its size limit, and 413 if a value is too
 * large.
 */
public final class MemstoreHttpRoutes implements StateMachineHttpRoutes {
    private static final String KEY = "/store/{key}";
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);
    private static final int DEFAULT_PAGE = 100;
    private static final int MOST_PAGE = 1_000;

    /** The total length of values, in characters, at which {@code GET /store} stops adding entries to a response. */
    private static final long PAGE_CHARACTERS = 1 << 20;

    private static final Pattern ETAG = Pattern.compile("\"([0-9a-f]{32})\"");

    private final int maxValueBytes;
    private final PendingRequestLimiter pending;
    private final LateInitializedValue<Raft<MapCommand, Boolean, ? extends MapStateMachine>> member =
            new LateInitializedValue<>();

    public MemstoreHttpRoutes(int maxValueBytes, PendingRequestLimiter pending) {
        this.maxValueBytes = maxValueBytes;
        this.pending = pending;
    }

    /** Starts serving requests, now that the member has started. */
    public void serve(Raft<MapCommand, Boolean, ? extends MapStateMachine> raft) {
        member.set(raft);
    }

    @Override
    public void addTo(RoutesConfig routes) {
        routes.put(KEY, this::putBody);
        routes.put("/store/{key}/{value}", this::put);
        // An empty value needs its own route, because the router does not match empty path parameters.
        routes.put("/store/{key}/", this::put);
        routes.delete(KEY, this::delete);
        HttpExchangeUtils.answerReads(routes, KEY, this::get);
        HttpExchangeUtils.answerReads(routes, "/store", this::list);
        HttpExchangeUtils.answerReads(routes, "/digest", this::digest);
    }

    @Override
    public String usage() {
        return "PUT /store/{key} with the value as the body, PUT /store/{key}/{value}, with a slash in the value as %2F;"
                + " DELETE /store/{key}; GET /store, /store/{key}, /digest; ";
    }

    @Override
    public int maxBodyBytes() {
        return maxValueBytes;
    }

    private void put(Context context) {
        StrictRequestValidator.refuseQuery(context, "; in a value, ? is %3F");
        StrictRequestValidator.refuseFragment(context, "; in a value, # is %23");
        StrictRequestValidator.refuseBody(context, "; the value is the end of the path");
        write(context, HttpExchangeUtils.u64("key", context, 2), HttpExchangeUtils.segment("value", context, 3));
    }

    private void delete(Context context) {
        StrictRequestValidator.refuseBody(context, "");
        write(context, HttpExchangeUtils.u64("key", context, 2), null);
    }

    private void putBody(Context context) {
        long key = HttpExchangeUtils.u64("key", context, 2);
        long length = context.req().getContentLengthLong();
        if (length > maxValueBytes) {
            throw new HttpResponseException(413, "body: " + length + " bytes, must not exceed " + maxValueBytes);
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
            throw new HttpResponseException(400, "body: it is not valid UTF-8");
        }
    }

    /** Stores a value, or deletes the key if {@code value} is null. */
    private void write(Context context, long key, @Nullable String value) {
        String condition = condition(context);
        MapCommand command = value != null && condition == null
                ? new InsertCommand(key, value)
                : new PutOrDeleteCommand(key, value, condition);
        if (command instanceof PutOrDeleteCommand && member.get().dialect() != Dialect.NATIVE) {
            throw new HttpResponseException(
                    409, "the nodes of raftify in this cluster do not support deletions and conditions");
        }
        pending.answer(context, () -> member.get().propose(command), done -> {
            if (done) {
                HttpExchangeUtils.plain(context, "OK");
            } else {
                HttpExchangeUtils.plain(
                        context.status(412),
                        condition != null && condition.isEmpty()
                                ? "there is a value at this key"
                                : "there is no such value at this key any more; GET returns the current one and its ETag");
            }
        });
    }

    /**
     * Converts the request's {@code If-Match} or {@code If-None-Match} header to a {@link PutOrDeleteCommand} condition, or returns
     * null if there is neither.
     */
    private static @Nullable String condition(Context context) {
        String match = context.header("If-Match");
        String noneMatch = context.header("If-None-Match");
        if (match == null && noneMatch == null) {
            return null;
        }
        if (match == null && "*".equals(noneMatch)) {
            return PutOrDeleteCommand.ABSENT;
        }
        if (noneMatch != null) {
            throw new HttpResponseException(400, "If-None-Match: must be *, and alone");
        }
        if ("*".equals(match)) {
            return PutOrDeleteCommand.PRESENT;
        }
        Matcher tag = ETAG.matcher(String.valueOf(match));
        if (!tag.matches()) {
            throw new HttpResponseException(
                    400,
                    "If-Match: " + HttpExchangeUtils.abbreviated(String.valueOf(match))
                            + " must be *, or the ETag of a GET");
        }
        return tag.group(1);
    }

    private void get(Context context) {
        long key = HttpExchangeUtils.u64("key", context, 2);
        read(context, store -> Optional.ofNullable(store.get(key)), found -> {
            String value = found.orElseThrow(() -> new HttpResponseException(404, "there is no value at this key"));
            HttpExchangeUtils.plain(context.header("ETag", '"' + PutOrDeleteCommand.tag(value) + '"'), value);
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
                case "after" -> after = HttpExchangeUtils.u64("after", value);
                case "limit" -> {
                    long asked = HttpExchangeUtils.u64("limit", value);
                    if (asked < 1 || asked > MOST_PAGE) {
                        throw new HttpResponseException(400, "limit: " + value + " must be from 1 to " + MOST_PAGE);
                    }
                    limit = (int) asked;
                }
                case "consistency" -> consistency = consistency("consistency=" + value);
                default ->
                    throw new HttpResponseException(
                            400,
                            "query: \"" + HttpExchangeUtils.abbreviated(name)
                                    + "\" must be after, limit or consistency");
            }
        }
        Long start = after;
        int most = limit;
        read(
                context,
                consistency,
                map -> page(map, start, most),
                page -> HttpExchangeUtils.json(context, page.toString()));
    }

    private static ObjectNode page(MapStateMachine map, @Nullable Long after, int most) {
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

    private void digest(Context context) {
        long applied = member.get().status().applied();
        read(context, MapStateMachine::snapshot, snapshot -> {
            MapSnapshotChecksum digest = MapSnapshotChecksum.of(snapshot);
            HttpExchangeUtils.json(
                    context,
                    "{\"applied\":" + applied + ",\"entries\":" + digest.entries() + ",\"sha256\":\"" + digest.sha256()
                            + "\"}");
        });
    }

    /** Reads the state with the consistency given by the {@code consistency} query parameter. */
    private <T> void read(Context context, Function<MapStateMachine, T> query, Consumer<T> onDone) {
        read(context, consistency(Objects.requireNonNullElse(context.queryString(), "")), query, onDone);
    }

    private <T> void read(
            Context context, Consistency consistency, Function<MapStateMachine, T> query, Consumer<T> onDone) {
        pending.answer(context, () -> member.get().read(consistency, query, READ_TIMEOUT), onDone);
    }

    /** Parses the {@code consistency} query parameter. An empty string means linearizable. */
    private static Consistency consistency(String asked) {
        return switch (asked) {
            case "", "consistency=linearizable" -> Consistency.LINEARIZABLE;
            case "consistency=lease" -> Consistency.LEASE;
            case "consistency=stale" -> Consistency.STALE;
            default ->
                throw new HttpResponseException(
                        400,
                        "query: \"" + HttpExchangeUtils.abbreviated(asked)
                                + "\" must be consistency=linearizable, consistency=lease or consistency=stale");
        };
    }
}
