package dev.coracle.internal.raftify;

import dev.coracle.World;
import dev.coracle.codec.CodecException;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.local.Contacts;
import dev.coracle.internal.local.Endpoint;
import dev.coracle.internal.local.MemberView;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.state.Replica;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Learns member addresses that are missing from a raft-rs log, from other members or from an operator. */
public final class AddressDiscovery {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private final NodeSlot node;
    private final Replica<?, ?> replica;
    private final DataDirectory directory;
    private final Contacts contacts;
    private final MemberView view;
    private final RaftifyFormat format;
    private final Endpoint network;
    private final World.Worker worker;
    private final Timing timing;

    private final AtomicBoolean querying = new AtomicBoolean();

    public AddressDiscovery(
            NodeSlot node,
            Replica<?, ?> replica,
            DataDirectory directory,
            Contacts contacts,
            MemberView view,
            RaftifyFormat format,
            Endpoint network,
            World.Worker worker,
            Timing timing) {
        this.node = node;
        this.replica = replica;
        this.directory = directory;
        this.contacts = contacts;
        this.view = view;
        this.format = format;
        this.network = network;
        this.worker = worker;
        this.timing = timing;
    }

    /**
     * Asks the other members for the addresses that this node lacks, such as those of members that were added while it
     * was down.
     */
    void askForAddresses(Consumer<Map<Long, String>> onFound) {
        List<String> others = view.otherAddresses();
        if (node.hasStopped() || others.isEmpty() || !lacksAddresses() || !querying.compareAndSet(false, true)) {
            return;
        }
        var unused = new RaftifyRounds(network, worker, timing.clock())
                .requestId(others, directory.member().address(), timing.requestDeadlineNanos())
                .whenComplete((response, error) -> {
                    querying.set(false);
                    try {
                        if (response != null) {
                            onFound.accept(RaftifyLeader.addresses(response.peers()));
                        }
                    } catch (CodecException e) {
                        LOG.debug("cannot decode a raftify response", e);
                    }
                    if (lacksAddresses()) {
                        worker.schedule(() -> askForAddresses(onFound), TimeUnit.SECONDS.toNanos(1));
                    }
                });
    }

    boolean lacksAddresses() {
        return replica.membership().table().members().keySet().stream()
                .anyMatch(other -> contacts.addressOf(other) == null);
    }

    void learn(Map<Long, String> addresses) {
        format.learn(addresses);
        addresses.forEach((other, address) -> {
            if (other != node.id() && replica.membership().table().member(other) != null) {
                network.setPeer(other, address);
            }
        });
    }
}
