package dev.coracle.spring;

import dev.coracle.metrics.MonitoringEndpoints.Response;
import dev.coracle.metrics.StatusPage;
import dev.coracle.metrics.StoreStatusPage;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.web.annotation.RestControllerEndpoint;
import org.springframework.core.env.Environment;
import org.springframework.http.HttpHeaders;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestHeader;

/**
 * Serves the status pages as the Actuator endpoint {@code coracle}, for Spring MVC and WebFlux. The key-value store's
 * page is under {@code /store}. If the application runs no other Raft member, that page is also the endpoint's root
 * page. The class is not final, so that aspects can proxy it.
 */
// Uses a deprecated kind of endpoint, because its replacement, WebEndpoint, cannot read the headers for the CSRF check.
@SuppressWarnings("removal")
@RestControllerEndpoint(id = "coracle")
class StatusEndpoint {
    private static final String STORE = "/{store:store}";
    private static final String ACTION = "/{subject:cluster|locks}/{first}/{second}";
    private static final String GROUP = "/groups/{name}";
    private static final String SHARD = GROUP + "/{number}";
    private static final String LIST = "/locks/list/{which}";

    private static final Response NO_MEMBER = new Response(
            404,
            "text/plain; charset=utf-8",
            "this process is not a member of a store; open the status page of a member\n");

    private final @Nullable StatusPage ofApplication;
    private final @Nullable StoreStatusPageSupplier store;
    private final boolean readOnly;

    StatusEndpoint(
            @Nullable StatusPage ofApplication, @Nullable StoreStatusPageSupplier store, Environment environment) {
        this.ofApplication = ofApplication;
        this.store = store;
        // Enable the page's actions only if access is explicitly set to "unrestricted". Merely exposing all Actuator
        // endpoints with "*" must not let visitors remove members or release locks.
        readOnly = !"unrestricted".equalsIgnoreCase(environment.getProperty("management.endpoint.coracle.access"));
    }

    @GetMapping({"", STORE})
    CompletableFuture<ResponseEntity<byte[]>> page(
            @PathVariable Map<String, String> parts, @RequestHeader HttpHeaders headers) {
        return answer("GET", StatusPage.PAGE, parts, headers);
    }

    @GetMapping({StatusPage.DATA, STORE + StatusPage.DATA})
    CompletableFuture<ResponseEntity<byte[]>> data(
            @PathVariable Map<String, String> parts, @RequestHeader HttpHeaders headers) {
        return answer("GET", StatusPage.DATA, parts, headers);
    }

    @GetMapping({StoreStatusPage.LOCKS, STORE + StoreStatusPage.LOCKS, LIST, STORE + LIST})
    CompletableFuture<ResponseEntity<byte[]>> locks(
            @PathVariable Map<String, String> parts, @RequestHeader HttpHeaders headers) {
        String which = parts.get("which");
        return answer("GET", which == null ? StoreStatusPage.LOCKS : "/locks/list/" + which, parts, headers);
    }

    @GetMapping({GROUP, STORE + GROUP, SHARD, STORE + SHARD})
    CompletableFuture<ResponseEntity<byte[]>> group(
            @PathVariable Map<String, String> parts, @RequestHeader HttpHeaders headers) {
        String number = parts.get("number");
        return answer("GET", "/groups/" + parts.get("name") + (number == null ? "" : "/" + number), parts, headers);
    }

    @PostMapping({ACTION, STORE + ACTION})
    CompletableFuture<ResponseEntity<byte[]>> act(
            @PathVariable Map<String, String> parts, @RequestHeader HttpHeaders headers) {
        String path = "/" + parts.get("subject") + "/" + parts.get("first") + "/" + parts.get("second");
        return answer("POST", path, parts, headers);
    }

    private @Nullable StatusPage ofStore() {
        return store == null ? null : store.current();
    }

    private CompletableFuture<ResponseEntity<byte[]>> answer(
            String method, String path, Map<String, String> parts, HttpHeaders headers) {
        StatusPage page = ofApplication == null || parts.containsKey("store") ? ofStore() : ofApplication;
        CompletableFuture<Response> answer = page == null
                ? CompletableFuture.completedFuture(NO_MEMBER)
                : (readOnly ? page.readOnly() : page).answer(method, path, headers::getFirst);
        return answer.thenApply(response -> ResponseEntity.status(response.status())
                .header(HttpHeaders.CONTENT_TYPE, response.contentType())
                .header(HttpHeaders.CACHE_CONTROL, "no-store")
                .header("X-Content-Type-Options", "nosniff")
                .header("X-Frame-Options", "DENY")
                .body(response.body().getBytes(StandardCharsets.UTF_8)));
    }
}
