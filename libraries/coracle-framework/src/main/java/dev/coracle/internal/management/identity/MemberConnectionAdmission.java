package dev.coracle.internal.management.identity;

import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ProtocolErrorPhrase;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.management.tls.CertificateRoles;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MemberAddressTracker;
import dev.coracle.internal.requests.local.MemberLifecycle;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.internal.requests.rpc.RemoteMemberIdentity;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.node.Clock;
import dev.coracle.node.StorageException;
import dev.coracle.node.text.Phrase;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.tcp.internal.spi.Admission;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.spi.Connection;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import dev.coracle.transport.tcp.internal.spi.RefusalCode;
import dev.coracle.transport.tcp.internal.spi.Verdict;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Decides which nodes and clients may connect to this member and call it. */
public final class MemberConnectionAdmission implements Admission {
    private final long id;
    private final MemberConfiguration<?, ?, ?> settings;
    private final ReplicatedState<?, ?> replica;
    private final DataDirectory directory;
    private final MemberAddressTracker contacts;
    private final CopiedDirectoryDetector copies;
    private final MemberLifecycle lifecycle;
    private final Function<Connection, CertificateRoles> roles;
    private final DeferredRaftNodeReference node;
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
            Clock clock) {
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
        roles = CertificateRoles.reader(settings.serverCredentials);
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
                        ProtocolErrorPhrase.OTHER_KIND.words(ApplicationKindCompatibility.describe(ownKind))
                                + ", but "
                                + Phrase.CALLER_EXPECTS.words() + ApplicationKindCompatibility.describe(clusterKind)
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
        if (!settings.certificateRoles) {
            return Verdict.ACCEPTED;
        }
        Verdict verdict = roles.apply(connection).mayCall(CallKind.of(kind));
        return verdict.isAccepted() && from != RawNode.NONE ? checkCertificate(from, "", connection) : verdict;
    }

    @Override
    public Verdict admitCall(long from, Connection connection) {
        if (!settings.certificateRoles) {
            return Verdict.ACCEPTED;
        }
        return from == RawNode.NONE ? roles.apply(connection).mayAdminister() : checkCertificate(from, "", connection);
    }

    /**
     * Checks a node's certificate against the node's ID and known address.
     *
     * @param address the address that the node claims, used if the membership has none for it
     */
    private Verdict checkCertificate(long other, String address, Connection connection) {
        if (!settings.certificateRoles) {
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

    /**
     * Responds to a {@code PRESENCE} call, with which a process that has an empty data directory asks whether a cluster
     * already exists.
     */
    public void tellPresence(CallHandler.Responder responder) {
        ClusterIdentityFile file = directory.member();
        if (file.dialect() == Dialect.NATIVE) {
            responder.answer(BootstrapProbeResult.InCluster.of(
                            file,
                            settings.seedAddresses(),
                            replica.membership().table().removed(),
                            TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - startNanos),
                            node.leader() != RawNode.NONE)
                    .encode());
        } else {
            responder.refuse("the cluster at this address speaks raft-rs's dialect");
        }
    }

    /**
     * Responds to another node's request to confirm that node's identity: its member ID and the ID of its data
     * directory. This member durably records the identity before confirming it, and so never confirms two different
     * data directories for the same member ID.
     */
    public void confirm(RemoteMemberIdentity other, CallHandler.Responder responder) {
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
            responder.answer(new ByteWriter().int64(id).int32(level).toByteArray());
        } catch (StorageException e) {
            responder.unknown(String.valueOf(e.getMessage()));
            if (!directory.isFull()) {
                lifecycle.fail(e);
            }
        }
    }
}
