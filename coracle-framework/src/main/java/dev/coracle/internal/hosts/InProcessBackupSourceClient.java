package dev.coracle.internal.hosts;

import dev.coracle.internal.backup.BackupSourceClient;
import dev.coracle.internal.backup.ConsistentBackupRequest;
import dev.coracle.internal.backup.ConsistentBackupSender;
import dev.coracle.internal.backup.SnapshotDownloadStream;
import dev.coracle.internal.base.VoidResult;
import dev.coracle.internal.catalogue.GroupCatalogueState;
import dev.coracle.internal.future.RequestPromise;
import dev.coracle.internal.hosts.root.GroupCatalogueUpdater;
import dev.coracle.internal.request.PendingRequestTracker;
import dev.coracle.node.Reply;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A {@code BackupSourceClient} that reads only from the local host. A host uses it to take a consistent backup of its
 * own groups.
 */
record InProcessBackupSourceClient(
        PendingRequestTracker requests, long id, GroupCatalogueUpdater editor, ConsistentBackupSender cuts)
        implements BackupSourceClient {
    @Override
    public GroupCatalogueState readCatalogue() throws IOException {
        long deadlineNanos = editor.timing().requestDeadlineNanos();
        return SnapshotDownloadStream.await(this.<GroupCatalogueState>request(
                reply -> editor.catchUp(deadlineNanos, editor.bounded(deadlineNanos, reply))));
    }

    @Override
    public List<Long> ids() {
        return List.of(id);
    }

    @Override
    public CompletableFuture<byte[]> call(long host, ConsistentBackupRequest request) {
        return request(reply -> cuts.handle(request, reply));
    }

    @Override
    public CompletableFuture<?> pause(long nanos) {
        return this.<VoidResult>request(caller -> {
            Reply<VoidResult> reply = editor.bounded(editor.timing().requestDeadlineNanos() + nanos, caller);
            editor.schedule(() -> reply.done(VoidResult.DONE), nanos);
        });
    }

    private <T> CompletableFuture<T> request(Consumer<Reply<T>> request) {
        RequestPromise<T> promise = requests.newPromise();
        request.accept(requests.newRequest(promise, 0));
        return promise;
    }
}
