package dev.coracle.internal.client;

import dev.coracle.World;
import dev.coracle.internal.base.Kinds;
import dev.coracle.internal.request.ApplicationQueue;
import dev.coracle.internal.request.RequestTimer;
import dev.coracle.internal.request.Route;
import dev.coracle.node.transport.ByteBudget;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/** Takes the requests of a store's client to the store's group, once its cluster has turned out to be hosts. Thread-safe. */
public final class HostedStoreRoute {
    /** Hosts declare the store under the name of its kind, which is also the name of its type. */
    private static final ExpectedGroup STORE = new ExpectedGroup(Kinds.STORE, Kinds.STORE, Kinds.STORE, "", 0);

    private final GroupLocator locator;
    private final GroupRoute route;
    private final RequestTimer timer;
    private final AtomicBoolean started = new AtomicBoolean();

    /** Does nothing until {@code root} forwards its first request. */
    public HostedStoreRoute(ClientRoute root, StoreCaller caller, World.Worker worker, Executor decoders) {
        caller.follow(root.cluster());
        timer = new RequestTimer(worker);
        locator = new GroupLocator(root, caller, worker);
        // The store bounds its own requests.
        route = new GroupRoute(
                STORE, root, locator, caller, ByteBudget.Share.UNLIMITED, new ApplicationQueue(decoders, timer));
        route.parkWith(root);
        root.forwardOnHosts(this::start);
    }

    private Route start() {
        if (!started.get() && started.compareAndSet(false, true)) {
            locator.start();
        }
        return route;
    }

    /** Fails the pending calls, after the root's route has been closed. */
    public void close() {
        locator.close();
        timer.close();
    }
}
