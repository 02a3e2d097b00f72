package dev.coracle.spring;

import dev.coracle.metrics.StatusPage;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import org.springframework.boot.actuate.endpoint.web.annotation.RestControllerEndpoint;
import org.springframework.http.HttpHeaders;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestHeader;

/** The status page as the Actuator endpoint {@code coracle}, for Spring MVC and WebFlux. Not final: aspects may proxy it. */
@SuppressWarnings("removal") // Operations of a WebEndpoint get no headers, which the check for foreign forms needs.
@RestControllerEndpoint(id = "coracle")
class StatusEndpoint {
    private final StatusPage page;

    StatusEndpoint(StatusPage page) {
        this.page = page;
    }

    @GetMapping
    CompletableFuture<ResponseEntity<byte[]>> page(@RequestHeader HttpHeaders headers) {
        return answer("GET", StatusPage.PAGE, headers);
    }

    @GetMapping(StatusPage.DATA)
    CompletableFuture<ResponseEntity<byte[]>> data(@RequestHeader HttpHeaders headers) {
        return answer("GET", StatusPage.DATA, headers);
    }

    @PostMapping("/cluster/{id}/{action}")
    CompletableFuture<ResponseEntity<byte[]>> act(
            @PathVariable("id") String id, @PathVariable("action") String action, @RequestHeader HttpHeaders headers) {
        return answer("POST", "/cluster/" + id + "/" + action, headers);
    }

    private CompletableFuture<ResponseEntity<byte[]>> answer(String method, String path, HttpHeaders headers) {
        return page.answer(method, path, headers::getFirst)
                .thenApply(response -> ResponseEntity.status(response.status())
                        .header(HttpHeaders.CONTENT_TYPE, response.contentType())
                        .header(HttpHeaders.CACHE_CONTROL, "no-store")
                        .header("X-Content-Type-Options", "nosniff")
                        .header("X-Frame-Options", "DENY")
                        .body(response.body().getBytes(StandardCharsets.UTF_8)));
    }
}
