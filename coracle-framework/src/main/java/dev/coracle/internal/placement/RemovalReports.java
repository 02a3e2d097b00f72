package dev.coracle.internal.placement;

import dev.coracle.World;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.catalogue.Catalogue;
import dev.coracle.internal.catalogue.CatalogueCommand;
import dev.coracle.internal.command.ProposeTask;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.Route;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.state.NativeFormat;
import dev.coracle.node.Reply;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Tells the catalogue which replicas their groups have removed. One command at a time carries the reports of all groups. */
final class RemovalReports {
    private final Route root;
    private final World.Worker worker;
    private final Timing timing;

    /** The keys whose report is not known to be committed. Worker only, like {@link #sending}. */
    private final Set<Long> keys = new TreeSet<>();

    private boolean sending;

    RemovalReports(Route root, World.Worker worker, Timing timing) {
        this.root = root;
        this.worker = worker;
        this.timing = timing;
    }

    /** Reports a replica, and retries until that is committed. Thread-safe. */
    void add(long key) {
        worker.execute(() -> {
            keys.add(key);
            if (!sending) {
                send();
            }
        });
    }

    private void send() {
        sending = !keys.isEmpty();
        if (!sending) {
            return;
        }
        List<Long> sent = List.copyOf(keys);
        byte[] data = NativeFormat.INSTANCE.wrap(CatalogueCommand.CODEC.encode(new CatalogueCommand.Forget(sent)));
        Reply<String> reply = Replies.of(
                result -> worker.execute(() -> {
                    sent.forEach(keys::remove);
                    send();
                }),
                failure -> worker.schedule(this::send, timing.tickNanos()));
        new Attempt<>(root, new ProposeTask<>(data, Catalogue.RESULTS), timing.requestDeadlineNanos(), reply).begin();
    }
}
