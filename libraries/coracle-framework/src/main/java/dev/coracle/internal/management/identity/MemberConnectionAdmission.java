package dev.coracle.internal.management.identity;

import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.membership.JoiningNodeInfo;
import dev.coracle.internal.management.tls.CertificateRoles;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MemberAddressTracker;
import dev.coracle.internal.requests.local.MemberLifecycle;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.RemoteMemberIdentity;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.internal.requests.rpc.RpcResponder;
import dev.coracle.internal.requests.rpc.RpcTable;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.node.Clock;
import dev.coracle.node.StorageException;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.tcp.internal.spi.Admission;
import dev.coracle.transport.tcp.internal.spi.Connection;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import dev.coracle.transport.tcp.internal.spi.RefusalCode;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Decides which nodes and clients may connect to this member and call it. */
public final class MemberConnectionAdmission implements Admission {
    /**
     * Asks the receiver to confirm that a member ID belongs to a data directory. The receiver responds once it has
     * durably recorded the pair.
     */
    public static final Rpc<RemoteMemberIdentity, Confirmation> CONFIRM_IDENTITY =
            Rpc.of(2, Role.MEMBER, Purpose.OPERATION, RemoteMemberIdentity.FORMAT, fieldsOf(Confirmation.class));

    /** The responder's ID and level. The level is absent below 11. */
    public record Confirmation(long id, @Nullable Integer level) {}

    private final long id;
    private final MemberConfiguration<?, ?, ?> settings;
    private final ReplicatedState<?, ?> replica;
    private final DataDirectory directory;
    private final MemberAddressTracker contacts;
    private final CopiedDirectoryDetector copies;
    private final MemberLifecycle lifecycle;
    private final Function<Connection, CertificateRoles> roles;
    private final DeferredRaftNodeReference node;
    private final RpcTable rpcs;
    private final Clock clock;
    private final long startNanos;

    public MemberConnectionAdmission(
            DeferredRaftNodeReference node,
            MemberConfiguration<?, ?, ?> settings,
            ReplicatedState<?, ?> replica,
            DataDirectory directory,
            MemberAddressTracker contacts,
            CopiedDirectoryDetector copies,
            MemberLifecycle lifecycle,
            RpcTable rpcs,
            Clock clock) {
        this.rpcs = rpcs;
        this.node = node;
        this.clock = clock;
        id = node.id();
        startNanos = clock.nanoTime();
        this.settings = settings;
        this.replica = replica;
        this.directory = directory;
        this.contacts = contacts;
        this.copies = copies;
        this.lifecycle = lifecycle;
        roles = settings.certificateRoles
                ? CertificateRoles.reader(settings.serverCredentials)
                : CertificateRoles::claimedOn;
    }

    @Override
    public String clusterName() {
        return settings.clusterName;
    }

    @Override
    public String clusterKind() {
        return settings.kind;
    }

    @Override
    public Verdict admitKind(String clusterKind) {
        return admitKind(settings.kind, clusterKind);
    }

    static Verdict admitKind(String ownKind, String clusterKind) {
        return ApplicationKindCompatibility.match(ownKind, clusterKind)
                ? Verdict.ACCEPTED
                : Verdict.refused(
                        RefusalCode.CLUSTER,
                        "the cluster at this address runs " + ApplicationKindCompatibility.describe(ownKind)
                                + ", but "
                                + "the caller expects " + ApplicationKindCompatibility.describe(clusterKind)
                                + ". Correct the address");
    }

    @Override
    public Verdict admit(Handshake handshake, Connection connection) {
        Verdict verdict = checkCertificate(handshake.node(), handshake.address(), connection);
        if (verdict.isAccepted()) {
            verdict = verdict(handshake.node(), handshake.incarnation());
        }
        if (verdict.isAccepted()) {
            verdict = copies.admit(handshake);
        }
        if (verdict.isAccepted()) {
            learnAddress(handshake);
        }
        return verdict;
    }

    /**
     * Remembers the address that a connecting peer announced in its handshake. If this node is lagging, its member
     * table may not have the leader's current address yet. The announced address lets this node respond anyway.
     */
    private void learnAddress(Handshake handshake) {
        String address = handshake.address();
        MemberTable.Details known = replica.membership().table().member(handshake.node());
        boolean sameDirectory =
                known == null || known.incarnation() == 0 || known.incarnation() == handshake.incarnation();
        if (sameDirectory && !address.isEmpty()) {
            contacts.learnFromMember(handshake.node(), address);
        }
    }

    @Override
    public Verdict admitReceiver(long other, long incarnation) {
        return verdict(other, incarnation);
    }

    @Override
    public Verdict admitCall(long from, int kind, Connection connection) {
        Rpc.Role needed = rpcs.find(kind).role();
        // Every role includes a client's, so commands and queries need no look at the certificate.
        if (needed == Rpc.Role.CLIENT ? !settings.certificateRoles : !checksRoles(connection)) {
            return Verdict.ACCEPTED;
        }
        Verdict verdict = roles.apply(connection).mayCall(needed);
        return verdict.isAccepted() && from != RawNode.NONE ? checkCertificate(from, "", connection) : verdict;
    }

    @Override
    public Verdict admitCall(long from, Connection connection) {
        if (!checksRoles(connection)) {
            return Verdict.ACCEPTED;
        }
        return from == RawNode.NONE ? roles.apply(connection).mayAdminister() : checkCertificate(from, "", connection);
    }

    /** A certificate of a client or an administrator grants only its role, even if roles are not required. */
    private boolean checksRoles(Connection connection) {
        return settings.certificateRoles || roles.apply(connection).isRestricted();
    }

    /**
     * Checks a node's certificate against the node's ID and known address.
     *
     * @param address the address that the node claims, used if the membership has none for it
     */
    private Verdict checkCertificate(long other, String address, Connection connection) {
        if (!checksRoles(connection)) {
            return Verdict.ACCEPTED;
        }
        MemberTable.Details known = replica.membership().table().member(other);
        return roles.apply(connection)
                .maySpeakAs(other, known == null || known.address().isEmpty() ? address : known.address());
    }

    private Verdict verdict(long other, long incarnation) {
        MemberTable table = replica.membership().table();
        if (table.removed().contains(other)) {
            return Verdict.refused(RefusalCode.REMOVED, MemberIds.nameOf(other) + " was removed from the cluster");
        }
        String refusal = RemoteMemberIdentity.refusal(other, knownIncarnation(table, other), incarnation);
        return refusal == null ? Verdict.ACCEPTED : Verdict.refused(RefusalCode.INCARNATION, refusal);
    }

    private long knownIncarnation(MemberTable table, long other) {
        MemberTable.Details known = table.member(other);
        if (known != null && known.incarnation() != 0) {
            return known.incarnation();
        }
        return directory.member().confirmed().getOrDefault(other, 0L);
    }

    /** Serves the RPCs that concern the identity of this member, or of the caller. */
    public void serveIdentity(World.Worker worker) {
        rpcs.on(MemberRpcs.IDENTIFY, (none, responder) -> responder.answer(identity()));
        rpcs.on(
                MemberRpcs.DIALECT,
                (none, responder) -> responder.answer(
                        ClusterIdentityFile.dialectText(directory.member().dialect())
                                .getBytes(StandardCharsets.UTF_8)));
        rpcs.on(JoiningNodeInfo.RPC, (none, responder) -> {
            if (directory.member().state() == ClusterIdentityFile.State.JOINING) {
                responder.answer(new JoiningNodeInfo(identity(), settings.replaces, directory.awaitsVote()));
            } else {
                responder.refuse(MemberIds.nameOf(id) + " is not joining");
            }
        });
        rpcs.on(BootstrapProbeResult.RPC, (decisive, responder) -> tellPresence(responder));
        rpcs.on(CONFIRM_IDENTITY, (other, responder) -> worker.execute(() -> confirm(other, responder)));
    }

    private RemoteMemberIdentity identity() {
        ClusterIdentityFile file = directory.member();
        return new RemoteMemberIdentity(file.clusterId(), file.id(), file.incarnation());
    }

    /**
     * Responds to {@link BootstrapProbeResult#RPC}, with which a process that has an empty data directory asks whether
     * a cluster already exists.
     */
    private void tellPresence(RpcResponder<BootstrapProbeResult> responder) {
        ClusterIdentityFile file = directory.member();
        if (file.dialect() == Dialect.NATIVE) {
            responder.answer(BootstrapProbeResult.InCluster.of(
                    file,
                    settings.seedAddresses(),
                    replica.membership().table().removed(),
                    TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - startNanos),
                    node.leader() != RawNode.NONE));
        } else {
            responder.refuse("the cluster at this address speaks raft-rs's dialect");
        }
    }

    /**
     * Responds to another node's request to confirm that node's identity: its member ID and the ID of its data
     * directory. This member durably records the identity before confirming it, and so never confirms two different
     * data directories for the same member ID.
     */
    private void confirm(RemoteMemberIdentity other, RpcResponder<Confirmation> responder) {
        ClusterIdentityFile file = directory.member();
        MemberTable table = replica.membership().table();
        boolean first = file.firstMembers().stream().anyMatch(known -> known.id() == other.id());
        String refusal =
                RemoteMemberIdentity.refusal(other.id(), knownIncarnation(table, other.id()), other.incarnation());
        if (other.clusterId() != file.clusterId()) {
            refusal = "it belongs to another cluster, or was started with another list of members";
        } else if (other.id() == id) {
            refusal = MemberIds.nameOf(id) + " listens here; two members have the same id";
        } else if (table.removed().contains(other.id())) {
            refusal = MemberIds.nameOf(other.id())
                    + " was removed from the cluster; let it join as a new member, with an empty"
                    + " directory and join instead of members";
        } else if (!first && table.member(other.id()) == null) {
            refusal = MemberIds.nameOf(other.id()) + " is not in the list of members";
        }
        if (refusal != null) {
            responder.refuse(refusal);
            return;
        }
        try {
            directory.change(known -> known.withConfirmed(other.id(), other.incarnation()));
            // A running member reports its cluster's level, so that a late founder does not end the cluster's rollback.
            int level = file.state() == ClusterIdentityFile.State.NEW ? settings.level : file.foundingLevel();
            responder.answer(new Confirmation(id, level));
        } catch (StorageException e) {
            responder.unknown(String.valueOf(e.getMessage()));
            if (!directory.isFull()) {
                lifecycle.fail(e);
            }
        }
    }
}
