package dev.coracle.etcd.internal.http;

import dev.coracle.etcd.internal.call.GrpcMethodRegistry;
import dev.coracle.etcd.internal.call.ServerResourceLimits;
import dev.coracle.etcd.internal.call.UnimplementedMethodErrors;
import dev.coracle.etcd.internal.json.EtcdMessageSchemas;
import dev.coracle.etcd.internal.wire.EtcdResponse;
import io.grpc.Status;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.util.AsciiString;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Serves etcd's JSON API over plain HTTP, by translating each request into a call of the corresponding gRPC method. The
 * server's limits on gRPC calls apply to these requests too.
 */
public final class JsonApiGateway {
    /** The HTTP header that corresponds to the gRPC metadata key {@code hasleader} in etcd's gateway. */
    private static final AsciiString HAS_LEADER = AsciiString.of("grpc-metadata-hasleader");

    private static final AsciiString TIMEOUT = AsciiString.of("grpc-timeout");

    /** The format of a {@code grpc-timeout} value: a number followed by one of the units below. */
    private static final Pattern TIMEOUT_VALUE = Pattern.compile("\\+?(\\d{1,18})([HMSmun])");

    private static final Map<String, TimeUnit> TIMEOUT_UNITS = Map.of(
            "H",
            TimeUnit.HOURS,
            "M",
            TimeUnit.MINUTES,
            "S",
            TimeUnit.SECONDS,
            "m",
            TimeUnit.MILLISECONDS,
            "u",
            TimeUnit.MICROSECONDS,
            "n",
            TimeUnit.NANOSECONDS);

    private static final AsciiString FETCH_SITE = AsciiString.of("sec-fetch-site");

    /** Matches the scheme and authority that a proxy may put before the request path. */
    private static final Pattern AUTHORITY = Pattern.compile("^https?://[^/]*");

    private final GrpcMethodRegistry methods;
    private final HealthAndMetricsEndpoints probes;
    private final Duration tick;
    private final int maxResponseBytes;

    /**
     * Creates a gateway.
     *
     * @param tick the time unit of the gateway's timeouts; one second, except in tests
     */
    public JsonApiGateway(
            GrpcMethodRegistry methods, HealthAndMetricsEndpoints probes, ServerResourceLimits limits, Duration tick) {
        this.methods = methods;
        this.probes = probes;
        this.tick = tick;
        maxResponseBytes = (int) Math.min(1 << 30, 2 * limits.responseBytes());
    }

    /** Appends the handlers that serve HTTP/1.1 to a connection's Netty pipeline. */
    public void serveHttp1(ChannelPipeline pipeline) {
        pipeline.addLast(
                new HttpResponseEncoder(), new HttpRequestDecoder(), new Http1Connection(this, methods.connection()));
    }

    /**
     * Serves both gRPC and plain requests on an HTTP/2 connection. Must be called before the connection's first frame
     * is read.
     */
    public void serveHttp2(Http2ConnectionHandler handler) {
        var connection = methods.admit(handler);
        handler.decoder().frameListener(new Http2RequestInterceptor(this, handler, connection));
    }

    int maxResponseBytes() {
        return maxResponseBytes;
    }

    Future<?> everyTick(ChannelHandlerContext context, Runnable task) {
        return context.executor().scheduleWithFixedDelay(task, tick.toNanos(), tick.toNanos(), TimeUnit.NANOSECONDS);
    }

    /**
     * Starts or refuses a request whose headers have arrived.
     *
     * @param headers looks up a header by its lowercase name
     */
    void begin(
            HttpToGrpcCallAdapter exchange,
            String verb,
            String target,
            Function<AsciiString, @Nullable CharSequence> headers) {
        if (verb.equals("HEAD")) {
            exchange.omitBody();
        }
        QueryStringDecoder uri =
                new QueryStringDecoder(AUTHORITY.matcher(target).replaceFirst(""));
        Supplier<CompletableFuture<EtcdResponse>> page;
        try {
            page = probes.find(uri.path(), uri.parameters());
        } catch (IllegalArgumentException e) {
            exchange.close(Status.INVALID_ARGUMENT.withDescription("the URL is malformed: " + e.getMessage()));
            return;
        }
        JsonApiRoute route = JsonApiRoute.find(uri.path());
        if (page == null && route == null) {
            exchange.close(Status.NOT_FOUND.withDescription("Not Found: this port serves etcd's API by gRPC and by POST"
                    + " below /v3/, and /version, /health, /livez, /readyz and /metrics"));
        } else if (page != null ? !verb.equals("GET") && !verb.equals("HEAD") : !verb.equals("POST")) {
            exchange.refuseVerb(page != null ? "GET, HEAD" : "POST");
        } else if (page != null) {
            GrpcMethodRegistry.Method method = GrpcMethodRegistry.unary(bytes -> bytes, (unused, call) -> {
                call.allowRepetition();
                return page.get();
            });
            exchange.serve(methods, method, EtcdMessageSchemas.EMPTY, EtcdMessageSchemas.EMPTY, false);
        } else if (route != null) {
            call(exchange, route, headers);
        }
    }

    private void call(
            HttpToGrpcCallAdapter exchange, JsonApiRoute route, Function<AsciiString, @Nullable CharSequence> headers) {
        GrpcMethodRegistry.Method method = methods.find(route.method());
        CharSequence length = headers.apply(HttpHeaderNames.CONTENT_LENGTH);
        // Refuse requests from browsers to prevent cross-site request forgery. Browsers send an Origin header with
        // every POST. Even a matching origin is refused: this port serves no web pages, so such a request can only come
        // from DNS rebinding. Checking the content type instead would also refuse curl, which sends the same type as an
        // HTML form.
        if (headers.apply(HttpHeaderNames.ORIGIN) != null || headers.apply(FETCH_SITE) != null) {
            exchange.close(Status.PERMISSION_DENIED.withDescription(
                    "a page in a browser must not use etcd's API; send neither Origin nor Sec-Fetch-Site"));
        } else if (method == null) {
            exchange.close(UnimplementedMethodErrors.status(route.method()));
        } else if (length != null && Long.parseLong(length.toString()) > RequestBody.MAX_BYTES) {
            exchange.refuseSize();
        } else if (maybeLimitTime(exchange, headers.apply(TIMEOUT))) {
            boolean needsLeader = AsciiString.contentEquals("true", headers.apply(HAS_LEADER));
            exchange.serve(methods, method, route.request(), route.response(), needsLeader);
            if (AsciiString.contentEqualsIgnoreCase("100-continue", headers.apply(HttpHeaderNames.EXPECT))) {
                exchange.maybeAskForBody();
            }
        }
    }

    /**
     * Applies the request's timeout header, if any. Returns false if the header is malformed, in which case the request
     * has been refused.
     */
    private static boolean maybeLimitTime(HttpToGrpcCallAdapter exchange, @Nullable CharSequence timeout) {
        if (timeout == null || timeout.length() == 0) {
            return true;
        }
        Matcher parts = TIMEOUT_VALUE.matcher(timeout);
        if (!parts.matches()) {
            exchange.close(Status.INVALID_ARGUMENT.withDescription("invalid grpc-timeout: " + timeout
                    + "; give a whole number and one of the units H, M, S, m, u and n, as in 500m"));
            return false;
        }
        long nanos = Objects.requireNonNull(TIMEOUT_UNITS.get(parts.group(2))).toNanos(Long.parseLong(parts.group(1)));
        // Set a deadline only for a positive timeout, because etcd treats 0 as no limit.
        if (nanos > 0) {
            exchange.endAfter(nanos);
        }
        return true;
    }
}
