package dev.coracle.internal.requests.local;

import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.RemoteMemberIdentity;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.Membership;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the addresses of the other members, and how long each member has been unreachable.
 *
 * <p>The Raft log records each member's address, but that address can be stale, because only a leader updates it and a
 * restored snapshot contains old addresses. A member may therefore report a different address in a handshake or a
 * response. If the logged and the reported address differ, this class probes both, and uses the one at which the member
 * responds.
 */
public final class MemberAddressTracker implements GroupAddressBook {
    private final DeferredRaftNodeReference node;
    private final Supplier<Membership> membership;
    private final DataDirectory directory;

    /** Supplies a fallback address, by member ID, for members whose address is not in the log. */
    private final LongFunction<@Nullable String> hints;

    private final DeferredNetworkReference network;
    private final World.Worker worker;
    private final MemberTiming timing;

    /**
     * The address that each member has reported for itself, by member ID. Contains only addresses that differ from the
     * address in the Raft log. Guarded by {@code this}.
     */
    private final Map<Long, String> reportedAddresses = new HashMap<>();

    /** The members whose logged and reported addresses are currently being probed. Guarded by {@code this}. */
    private final Set<Long> probing = new HashSet<>();

    private final Map<Long, Long> silentSinceNanos = new ConcurrentHashMap<>();

    public MemberAddressTracker(
            DeferredRaftNodeReference node,
            Supplier<Membership> membership,
            DataDirectory directory,
            LongFunction<@Nullable String> hints,
            DeferredNetworkReference network,
            World.Worker worker,
            MemberTiming timing) {
        this.node = node;
        this.membership = membership;
        this.directory = directory;
        this.hints = hints;
        this.network = network;
        this.worker = worker;
        this.timing = timing;
    }

    @Override
    public String ownAddress() {
        return directory.member().address();
    }

    @Override
    public SortedMap<Long, String> recorded() {
        return directory.member().peers();
    }

    @Override
    public void connectRecorded() {
        recorded().forEach((id, address) -> {
            // The backup of an import may have no address.
            if (!address.isEmpty()) {
                network.setPeer(id, address);
            }
        });
    }

    @Override
    public @Nullable String addressOf(long id) {
        String reported;
        synchronized (this) {
            reported = reportedAddresses.get(id);
        }
        String logged = reported == null ? logged(id) : reported;
        return logged.isEmpty() ? hints.apply(id) : logged;
    }

    /** Returns a member's address according to the log, or an empty string if the log has none. */
    private String logged(long id) {
        MemberTable.Details known = membership.get().table().member(id);
        return known == null ? "" : known.address();
    }

    /**
     * Starts using the address that the Raft log records for a member. If the member has itself reported a different
     * address, first probes both to find the working one.
     */
    public void learnFromLog(long id, String address) {
        synchronized (this) {
            String reported = reportedAddresses.get(id);
            if (reported != null && !reported.equals(address)) {
                if (probing.add(id)) {
                    worker.execute(() -> probe(id));
                }
                return;
            }
            reportedAddresses.remove(id);
        }
        network.setPeer(id, address);
    }

    /** Adopts an address that the member reported itself. */
    public void learnFromMember(long id, String address) {
        synchronized (this) {
            boolean changed = address.equals(logged(id))
                    ? reportedAddresses.remove(id) != null
                    : !address.equals(reportedAddresses.put(id, address));
            if (!changed) {
                return;
            }
        }
        network.setPeer(id, address);
    }

    /**
     * Finds out whether a member listens at the address in the Raft log or at the address that it has reported itself.
     * Calls both addresses, and retries until the member responds at one of them.
     */
    private void probe(long id) {
        String logged = logged(id);
        String reported;
        synchronized (this) {
            reported = reportedAddresses.get(id);
            if (reported == null || reported.equals(logged) || logged.isEmpty() || node.hasStopped()) {
                probing.remove(id);
                return;
            }
        }
        var unused = memberAt(logged).thenCombine(memberAt(reported), (atLogged, atReported) -> {
            if (atLogged != id && atReported != id) {
                worker.schedule(() -> probe(id), timing.electionNanos());
                return null;
            }
            synchronized (this) {
                probing.remove(id);
                if (atLogged == id) {
                    reportedAddresses.remove(id, reported);
                }
            }
            network.setPeer(id, atLogged == id ? logged : reported);
            return null;
        });
    }

    /**
     * Asks which member listens at an address. The future completes with the member's ID. It completes with 0 if there
     * is no response, or if the responder belongs to another cluster or runs on an unexpected data directory.
     */
    public CompletableFuture<Long> memberAt(String address) {
        long clusterId = directory.member().clusterId();
        return MemberRpcs.IDENTIFY
                .call(network, 0, address, VoidResult.DONE, TIMEOUT)
                .handle((found, error) -> {
                    if (error != null) {
                        return 0L;
                    }
                    MemberTable.Details known = membership.get().table().member(found.id());
                    long incarnation = known == null ? 0 : known.incarnation();
                    boolean ours = found.clusterId() == clusterId
                            && RemoteMemberIdentity.refusal(found.id(), incarnation, found.incarnation()) == null;
                    return ours ? found.id() : 0L;
                });
    }

    // ---- reachability

    public void connected(long id) {
        silentSinceNanos.remove(id);
    }

    @Override
    public boolean isReachableElsewhere(long id, String address) {
        String known = id == node.id() ? ownAddress() : addressOf(id);
        return known != null && !known.isEmpty() && !known.equals(address) && !silentSinceNanos.containsKey(id);
    }

    public void disconnected(long id) {
        silentSinceNanos.putIfAbsent(id, timing.nanoTime());
    }

    @Override
    public long silentNanos(long id) {
        Long since = silentSinceNanos.get(id);
        return since == null ? 0 : timing.nanoTime() - since;
    }
}
