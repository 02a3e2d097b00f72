package dev.coracle.internal.hosts;

import dev.coracle.internal.backup.CutHosts;
import dev.coracle.internal.backup.CutRequest;
import dev.coracle.internal.backup.CutSender;
import dev.coracle.internal.backup.FetchedData;
import dev.coracle.internal.base.Done;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.future.Promise;
import dev.coracle.internal.hosts.root.CatalogueEditor;
import dev.coracle.internal.request.PendingRequests;
import dev.coracle.node.Reply;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Makes the local host the only source of a consistent backup that it takes itself. */
record OwnCutHost(PendingRequests requests, long id, CatalogueEditor editor, CutSender cuts) implements CutHosts {
    @Override
    public CatalogueState readCatalogue() throws IOException {
        long deadlineNanos = editor.timing().requestDeadlineNanos();
        return FetchedData.await(this.<CatalogueState>request(
                reply -> editor.catchUp(deadlineNanos, editor.bounded(deadlineNanos, reply))));
    }

    @Override
    public List<Long> ids() {
        return List.of(id);
    }

    @Override
    public CompletableFuture<byte[]> call(long host, CutRequest request) {
        return request(reply -> cuts.handle(request, reply));
    }

    @Override
    public CompletableFuture<?> pause(long nanos) {
        return this.<Done>request(caller -> {
            Reply<Done> reply = editor.bounded(editor.timing().requestDeadlineNanos() + nanos, caller);
            editor.schedule(() -> reply.done(Done.DONE), nanos);
        });
    }

    private <T> CompletableFuture<T> request(Consumer<Reply<T>> request) {
        Promise<T> promise = requests.newPromise();
        request.accept(requests.newRequest(promise, 0));
        return promise;
    }
}
