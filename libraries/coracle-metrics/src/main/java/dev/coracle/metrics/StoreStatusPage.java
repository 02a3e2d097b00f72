package dev.coracle.metrics;

import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.store.Store;

/**
 * Creates the {@link StatusPage} for a store's member. That page also shows the store's size relative to its limits,
 * and each lock's holders and waiters, and has a button that forcibly releases a lock. The application must declare its
 * own dependency on {@code coracle-store}.
 *
 * <p>The page handles the following additional requests. Names and prefixes in paths are UTF-8 in base64url, and lease
 * IDs are hexadecimal.
 * <table>
 * <caption>Requests</caption>
 * <tr><th>Request</th><th>Response</th></tr>
 * <tr><td>{@code GET} {@value #LOCKS}</td><td>the first page of locks as JSON; later versions may add fields</td></tr>
 * <tr><td>{@code GET /locks/list/{prefix}~{cursor}}</td><td>the locks whose names have the prefix; the cursor is empty,
 * or the {@code next} field of an earlier response</td></tr>
 * <tr><td>{@code POST /locks/free/{name}~{token}}</td><td>200 when the lock is released; 409 if nobody holds it with
 * that token</td></tr>
 * <tr><td>{@code POST /locks/revoke/{lease}}</td><td>200 when the lease has been revoked</td></tr>
 * </table>
 */
public final class StoreStatusPage {
    /** The path of the first page of locks, as JSON. */
    public static final String LOCKS = "/locks.json";

    private StoreStatusPage() {}

    /**
     * Returns the status page for a store's member.
     *
     * @param observer the observer that was passed to the builder of the store's member
     * @throws IllegalArgumentException if the store is only a client, without a member in this process
     */
    public static StatusPage of(Store store, MemberObserver observer) {
        Raft<?, ?, ?> member = store.member()
                .orElseThrow(() -> new IllegalArgumentException(
                        "store: this process is a client, and only a member has a status page"));
        return new StatusPage(member, observer, new StoreStatusPageSection(store, observer.history), false);
    }

    /**
     * Returns the status page for a host that runs the store as one of its groups.
     *
     * @param observer the observer that was passed to the host's builder
     */
    public static StatusPage of(Store store, RaftHost host, MemberObserver observer) {
        return new StatusPage(host, observer, new StoreStatusPageSection(store, observer.history));
    }
}
