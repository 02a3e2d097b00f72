package dev.coracle.internal.management.identity;

import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.management.tls.CertificateRoles;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.node.Transport;
import dev.coracle.node.text.Reason;
import dev.coracle.raft.Message;
import dev.coracle.transport.tcp.internal.spi.Admission;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.spi.Connection;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import dev.coracle.transport.tcp.internal.spi.RefusalCode;
import dev.coracle.transport.tcp.internal.spi.TransportListener;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * Serves the Raft port while a process with an empty data directory runs its {@link BootstrapDiscovery}. It reports that the
 * directory is empty, and records callers that expect a member of their cluster at this address. Thread-safe.
 */
final class BootstrapProbeResponder implements Admission, CallHandler, TransportListener, Transport.Inbound {
    private static final int MAX_ADDRESSES = 64;

    private final MemberConfiguration<?, ?, ?> settings;
    private final long incarnation;
    private final boolean heldMember;
    private final Function<Connection, CertificateRoles> roles;

    /**
     * Addresses at which a member of an already existing cluster may be running, excluding the initial members'
     * addresses. No cluster is bootstrapped until a response from each address has ruled that out. This field and those
     * below are guarded by {@code this}.
     */
    private final Set<String> suspects = new LinkedHashSet<>();

    /** The addresses of members of unrelated clusters, whose calls are ignored. */
    private final Set<String> strangers = new HashSet<>();

    /**
     * The number of times that this process has promised that its data directory is empty. The first initial member
     * asks for such a promise as its final check before it bootstraps a cluster. After each promise, a new cluster may
     * therefore include this process.
     */
    private long promises;

    private boolean decided;
    private String status = "it is contacting the initial members";

    BootstrapProbeResponder(MemberConfiguration<?, ?, ?> settings, long incarnation, boolean heldMember) {
        this.settings = settings;
        this.incarnation = incarnation;
        this.heldMember = heldMember;
        roles = CertificateRoles.reader(settings.serverCredentials);
    }

    synchronized BootstrapProbeResult.Empty presence() {
        String objection = "";
        if (decided) {
            objection = "it is becoming a member";
        } else if (heldMember) {
            objection = "its directory held a member that was removed, so it only joins";
        } else if (!suspects.isEmpty()) {
            objection = "it knows of a cluster with members at " + suspects;
        }
        return new BootstrapProbeResult.Empty(
                new BootstrapProbeResult.Configuration(settings.clusterName, settings.seedAddresses()),
                settings.ownAddress(),
                incarnation,
                objection,
                settings.level);
    }

    synchronized long promises() {
        return promises;
    }

    /**
     * Stops telling other processes that this one is available for a new cluster, and returns true. Does nothing and
     * returns false if {@link #promises} differs from {@code expectedPromises}. In that case another process has
     * meanwhile learned that this one is available, and may have included this process in a new cluster.
     */
    synchronized boolean decide(long expectedPromises) {
        decided = promises == expectedPromises;
        return decided;
    }

    /** Sets the status message that tells callers what this process is waiting for. */
    synchronized void setStatus(String text) {
        status = text;
    }

    synchronized List<String> suspects() {
        return List.copyOf(suspects);
    }

    synchronized void suspect(String address) {
        boolean known = address.isEmpty()
                || address.equals(settings.ownAddress())
                || settings.seedAddresses().contains(address)
                || strangers.contains(address);
        if (!known && suspects.size() < MAX_ADDRESSES) {
            suspects.add(address);
        }
    }

    /** Records that no member of this cluster runs at the given address. */
    synchronized void clear(String address, boolean isStranger) {
        if (suspects.remove(address) && isStranger && strangers.size() < MAX_ADDRESSES) {
            strangers.add(address);
        }
    }

    @Override
    public synchronized void handle(long from, int kind, byte[] request, Responder responder) {
        if (kind != BootstrapProbeResult.RPC.number()) {
            // Fail the call as a broken connection would, so that the caller retries. The caller would treat a refusal
            // as final.
            responder.unknown(Reason.NOT_A_MEMBER_YET.words() + ", " + status);
            return;
        }
        try {
            promises += BootstrapProbeResult.RPC.request().decode(request) ? 1 : 0;
            responder.answer(BootstrapProbeResult.RPC.response().encode(presence()));
        } catch (MalformedException e) {
            responder.refuse(String.valueOf(e.getMessage()));
        }
    }

    @Override
    public void mistaken(Handshake caller) {
        // Treat an empty cluster name as a match, because older versions send no name.
        if (caller.clusterId() != settings.ignoreCluster
                && (caller.clusterName().isEmpty() || caller.clusterName().equals(settings.clusterName))
                && ApplicationKindCompatibility.match(caller.clusterKind(), settings.kind)) {
            suspect(caller.address());
        }
    }

    @Override
    public void misaddressed(Handshake caller) {
        mistaken(caller);
    }

    @Override
    public boolean isWaiting() {
        return true;
    }

    @Override
    public Verdict admitKind(String clusterKind) {
        return MemberConnectionAdmission.admitKind(settings.kind, clusterKind);
    }

    @Override
    public Verdict admit(Handshake handshake, Connection connection) {
        return Verdict.refused(RefusalCode.CLUSTER, "no member listens here yet");
    }

    @Override
    public Verdict admitCall(long from, int kind, Connection connection) {
        // Every other call only gets the response that this process is not a member yet.
        Rpc.Role needed = kind == BootstrapProbeResult.RPC.number() ? BootstrapProbeResult.RPC.role() : Rpc.Role.CLIENT;
        return settings.certificateRoles ? roles.apply(connection).mayCall(needed) : Verdict.ACCEPTED;
    }

    // This port accepts no Raft messages yet, so the methods below do nothing.

    @Override
    public boolean offer(long group, Message message) {
        return true;
    }

    @Override
    public void unreachable(long group, long peer) {}

    @Override
    public void snapshotStatus(long group, long peer, boolean failed) {}
}
