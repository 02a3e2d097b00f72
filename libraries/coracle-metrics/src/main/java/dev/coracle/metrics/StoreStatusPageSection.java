package dev.coracle.metrics;

import dev.coracle.internal.management.status.JsonFields;
import dev.coracle.metrics.MonitoringEndpoints.Response;
import dev.coracle.store.Store;
import dev.coracle.store.StoreException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Handles the status page's requests about a store and its locks, as listed in {@link StoreStatusPage}. */
final class StoreStatusPageSection implements StatusPageSection {
    private static final int LOCKS_PER_PAGE = 20;

    private static final Pattern LIST = Pattern.compile("/locks/list/([\\w-]*)~(\\w*)");
    private static final Pattern FREE = Pattern.compile("/locks/free/([\\w-]+)~(\\d{1,19})");
    private static final Pattern REVOKE = Pattern.compile("/locks/revoke/(\\p{XDigit}{1,16})");

    private final Store store;
    private final LoadAndEventHistory history;

    StoreStatusPageSection(Store store, LoadAndEventHistory history) {
        this.store = store;
        this.history = history;
    }

    @Override
    public @Nullable JsonFields summary() {
        return StoreStatusJson.size(store.activity().status(), store.capacity().orElse(null));
    }

    @Override
    public @Nullable CompletableFuture<Response> get(String path) {
        if (path.equals(StoreStatusPage.LOCKS)) {
            return answer(() -> list("", ""));
        }
        Matcher list = LIST.matcher(path);
        return list.matches() ? answer(() -> list(decode(list.group(1)), list.group(2))) : null;
    }

    @Override
    public @Nullable CompletableFuture<Response> act(String path) {
        Matcher free = FREE.matcher(path);
        if (free.matches()) {
            return answer(() -> free(decode(free.group(1)), Long.parseLong(free.group(2))));
        }
        Matcher revoke = REVOKE.matcher(path);
        return revoke.matches() ? answer(() -> revoke(Long.parseUnsignedLong(revoke.group(1), 16))) : null;
    }

    private CompletableFuture<Response> list(String prefix, String cursor) {
        return store.locks()
                .list(prefix, cursor, LOCKS_PER_PAGE)
                .thenApply(page -> new Response(
                        200, "application/json", StoreStatusJson.locks(page).toString()));
    }

    private CompletableFuture<Response> free(String name, long token) {
        return store.locks()
                .free(name, token)
                .thenApply(holder -> holder.isPresent()
                        ? done("this page freed the lock " + name + ", token " + token)
                        : StatusPage.text(409, "nobody holds the lock with token " + token + " any more"));
    }

    private CompletableFuture<Response> revoke(long lease) {
        return store.locks()
                .revoke(lease)
                .thenApply(revision -> done("this page revoked the lease " + Long.toHexString(lease)));
    }

    private Response done(String event) {
        history.happened(event);
        return StatusPage.text(200, "done");
    }

    private static String decode(String text) {
        return new String(Base64.getUrlDecoder().decode(text), StandardCharsets.UTF_8);
    }

    private static CompletableFuture<Response> answer(Supplier<CompletableFuture<Response>> request) {
        try {
            return request.get().exceptionally(StoreStatusPageSection::failed);
        } catch (IllegalArgumentException e) {
            return CompletableFuture.completedFuture(StatusPage.text(400, String.valueOf(e.getMessage())));
        }
    }

    private static Response failed(Throwable thrown) {
        Throwable cause = thrown instanceof CompletionException ? thrown.getCause() : thrown;
        return cause instanceof StoreException refusal
                ? StatusPage.text(409, refusal.getMessage())
                : StatusPage.failed(thrown);
    }
}
