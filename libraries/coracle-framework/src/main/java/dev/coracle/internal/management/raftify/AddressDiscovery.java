package dev.coracle.internal.management.raftify;

import dev.coracle.codec.CodecException;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.local.DeferredNetworkReference;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MemberAddressTracker;
import dev.coracle.internal.requests.local.MembershipAndLeaderTracker;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.machine.ReplicatedState;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out the member addresses that a raft-rs log does not contain. It gets them from other members or from an
 * operator.
 */
public final class AddressDiscovery {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private final DeferredRaftNodeReference node;
    private final ReplicatedState<?, ?> replica;
    private final DataDirectory directory;
    private final MemberAddressTracker contacts;
    private final MembershipAndLeaderTracker view;
    private final RaftifyLibraryLogFormat format;
    private final DeferredNetworkReference network;
    private final World.Worker worker;
    private final MemberTiming timing;

    private final AtomicBoolean querying = new AtomicBoolean();

    public AddressDiscovery(
            DeferredRaftNodeReference node,
            ReplicatedState<?, ?> replica,
            DataDirectory directory,
            MemberAddressTracker contacts,
            MembershipAndLeaderTracker view,
            RaftifyLibraryLogFormat format,
            DeferredNetworkReference network,
            World.Worker worker,
            MemberTiming timing) {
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
        var unused = new RaftifyRequestRetrier(network, worker, timing.clock())
                .requestId(others, directory.member().address(), timing.requestDeadlineNanos())
                .whenComplete((response, error) -> {
                    querying.set(false);
                    try {
                        if (response != null) {
                            onFound.accept(RaftifyLeaderProxy.addresses(response.peers()));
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
