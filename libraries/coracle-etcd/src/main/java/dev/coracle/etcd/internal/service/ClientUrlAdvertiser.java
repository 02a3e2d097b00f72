package dev.coracle.etcd.internal.service;

import dev.coracle.Member;
import dev.coracle.etcd.internal.call.LocalStoreBackend;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreState;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Keeps this member's client URLs in the replicated state, where the other members find them. */
public final class ClientUrlAdvertiser {
    private final LocalStoreBackend backend;
    private volatile List<String> urls = List.of();

    /** The latest attempt to publish the URLs. Confined to the thread that calls {@link #tick}. */
    private CompletableFuture<?> attempt = CompletableFuture.completedFuture(true);

    public ClientUrlAdvertiser(LocalStoreBackend backend) {
        this.backend = backend;
    }

    /** Sets the client URLs to publish. Called once the server's ports are known. */
    public void advertise(List<URI> value) {
        urls = value.stream().map(URI::toString).toList();
    }

    /**
     * Writes this member's client URLs to the replicated state, unless the state already has them. Called periodically,
     * because another member may delete the URLs if it does not know yet that this member has joined.
     */
    public void tick() {
        long id = backend.raft().id();
        String text = String.join(",", urls);
        if (attempt.isDone()
                && !text.equals(backend.localState().advertisements().get(id))) {
            List<Long> members =
                    backend.raft().members().stream().map(Member::id).toList();
            attempt = backend.propose(new Request.Advertise(id, text, members));
        }
    }

    List<String> urlsOf(Member member, StoreState state) {
        if (member.id() == backend.raft().id()) {
            return urls;
        }
        String text = state.advertisements().get(member.id());
        return text == null ? List.of() : List.of(text.split(",", -1));
    }
}
