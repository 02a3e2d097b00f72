package dev.coracle.etcd.internal.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import dev.coracle.etcd.internal.wire.EtcdResponse;
import io.grpc.Status;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Objects;

/** An HTTP response that is not a message of etcd's API: an error, a health probe's result or the metrics. */
record PlainHttpResponse(HttpResponseStatus status, String contentType, String text) implements EtcdResponse {
    static final String JSON = "application/json";

    /** Returns an error response with the HTTP status that etcd uses for the failure's gRPC code. */
    static PlainHttpResponse error(Status failure) {
        return error(httpStatus(failure), failure);
    }

    /**
     * Returns an error response with the given HTTP status. It has both an {@code error} field for etcd 3.5 clients and
     * a {@code message} field for later ones.
     */
    static PlainHttpResponse error(HttpResponseStatus status, Status failure) {
        JsonObject error = fields(failure);
        error.add("error", error.get("message"));
        return new PlainHttpResponse(status, JSON, error.toString());
    }

    /**
     * Returns the JSON error that is sent as the last line of a failed response stream. It has the error fields of both
     * etcd 3.5 and later etcd versions.
     */
    static PlainHttpResponse streamError(Status failure) {
        HttpResponseStatus status = httpStatus(failure);
        JsonObject error = fields(failure);
        error.add("grpc_code", error.get("code"));
        error.addProperty("http_code", status.code());
        error.addProperty("http_status", status.reasonPhrase());
        return new PlainHttpResponse(status, JSON, "{\"error\":" + error + "}\n");
    }

    private static JsonObject fields(Status failure) {
        JsonObject fields = new JsonObject();
        fields.addProperty("code", failure.getCode().value());
        fields.addProperty("message", Objects.requireNonNullElse(failure.getDescription(), ""));
        return fields;
    }

    private static HttpResponseStatus httpStatus(Status failure) {
        return switch (failure.getCode()) {
            case OK -> HttpResponseStatus.OK;
            case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> HttpResponseStatus.BAD_REQUEST;
            case UNAUTHENTICATED -> HttpResponseStatus.UNAUTHORIZED;
            case PERMISSION_DENIED -> HttpResponseStatus.FORBIDDEN;
            case NOT_FOUND -> HttpResponseStatus.NOT_FOUND;
            case CANCELLED -> HttpResponseStatus.REQUEST_TIMEOUT;
            case ALREADY_EXISTS, ABORTED -> HttpResponseStatus.CONFLICT;
            case RESOURCE_EXHAUSTED -> HttpResponseStatus.TOO_MANY_REQUESTS;
            case UNKNOWN, INTERNAL, DATA_LOSS -> HttpResponseStatus.INTERNAL_SERVER_ERROR;
            case UNIMPLEMENTED -> HttpResponseStatus.NOT_IMPLEMENTED;
            case UNAVAILABLE -> HttpResponseStatus.SERVICE_UNAVAILABLE;
            case DEADLINE_EXCEEDED -> HttpResponseStatus.GATEWAY_TIMEOUT;
        };
    }

    @Override
    public int size() {
        return text.getBytes(UTF_8).length;
    }

    @Override
    public void writeTo(OutputStream target) throws IOException {
        target.write(text.getBytes(UTF_8));
    }
}
