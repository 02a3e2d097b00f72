package dev.coracle.metrics;

import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.store.Store;

/**
 * Makes the {@link StatusPage} of a store's member. It also shows the store's size against its limits, and who holds and who
 * waits for each lock, and has a button that frees a lock. The application must depend on {@code coracle-store} itself.
 *
 * <p>The page answers these further requests. Texts in paths are UTF-8 in base64url, and leases are hexadecimal.
 *
 * <table>
 * <caption>Requests</caption>
 * <tr><th>request</th><th>answer</th></tr>
 * <tr><td>{@code GET} {@value #LOCKS}</td><td>the first locks, as JSON; later versions may add fields</td></tr>
 * <tr><td>{@code GET /locks/list/{prefix}~{cursor}}</td><td>the locks whose names have a prefix; the cursor is empty, or the
 *     field {@code next} of an earlier answer</td></tr>
 * <tr><td>{@code POST /locks/free/{name}~{token}}</td><td>200 when the lock is freed; 409 if nobody holds it with that
 *     token</td></tr>
 * <tr><td>{@code POST /locks/revoke/{lease}}</td><td>200 when the lease has ended</td></tr>
 * </table>
 */
public final class StoreStatusPage {
    /** The path of the first locks. */
    public static final String LOCKS = "/locks.json";

    private StoreStatusPage() {}

    /**
     * The page of a store.
     *
     * @param observer the one that the store's member was built with
     * @throws IllegalArgumentException if the store has only connected to members
     */
    public static StatusPage of(Store store, MemberObserver observer) {
        Raft<?, ?, ?> member = store.member()
                .orElseThrow(() -> new IllegalArgumentException(
                        "store: it has connected to members, and only a member has a status page"));
        return new StatusPage(member, observer, new StoreSection(store, observer.history), false);
    }

    /**
     * The page of a host, with the store that is one of its groups.
     *
     * @param observer the one that {@code host} was built with
     */
    public static StatusPage of(Store store, RaftHost host, MemberObserver observer) {
        return new StatusPage(host, observer, new StoreSection(store, observer.history));
    }
}
