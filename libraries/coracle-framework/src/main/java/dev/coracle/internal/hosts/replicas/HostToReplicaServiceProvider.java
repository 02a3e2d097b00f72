package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.assembly.member.ProcessWideServices;
import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.management.backup.LastBackupTracker;
import dev.coracle.internal.management.membership.MembershipProtocol;
import dev.coracle.internal.requests.effects.MessageRecipientLookup;
import dev.coracle.internal.requests.local.DeferredNetworkReference;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.requests.local.GroupStorage;
import dev.coracle.internal.requests.retry.NewMemberCompatibilityCheck;
import dev.coracle.internal.requests.retry.ResultDecoder;
import dev.coracle.internal.requests.version.RaiseMinimumVersionTask;
import dev.coracle.node.Transport;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The services that a host provides to one of its replicas.
 *
 * @param root the context of the host's root group, which provides the services that all groups on the host share
 * @param assembled supplies the replica's membership protocol, which exists only after the replica has been constructed
 * @param network the group's view of the host's network
 */
record HostToReplicaServiceProvider(
        ProcessWideServices root,
        GroupMemberIdentity identity,
        DialectRules dialect,
        Supplier<MembershipProtocol> assembled,
        RandomGenerator random,
        GroupStorage storage,
        GroupAddressBook contacts,
        DeferredNetworkReference network,
        ResultDecoder results,
        HostedGroupVersionRequirements versions,
        MessageRecipientLookup recipients)
        implements ProcessWideServices {
    @Override
    public MembershipProtocol protocol() {
        return assembled.get();
    }

    @Override
    public Optional<ProcessWideServices> hostContext() {
        return Optional.of(root);
    }

    @Override
    public Caller caller() {
        return network;
    }

    @Override
    public Transport transport() {
        return network.transport();
    }

    @Override
    public RaiseMinimumVersionTask.Leader versionRaise() {
        return versions;
    }

    @Override
    public NewMemberCompatibilityCheck newcomers() {
        return NewMemberCompatibilityCheck.NONE;
    }

    @Override
    public List<String> identityWarnings() {
        return root.identityWarnings();
    }

    @Override
    public List<String> certificateWarnings() {
        return root.certificateWarnings();
    }

    @Override
    public List<String> advice() {
        return root.advice();
    }

    @Override
    public Optional<Instant> certificateExpiry() {
        return root.certificateExpiry();
    }

    @Override
    public LastBackupTracker lastBackup() {
        return root.lastBackup();
    }

    @Override
    public boolean isRehearsal() {
        return root.isRehearsal();
    }

    @Override
    public void disconnect() {
        network.close();
    }

    /** Does nothing, because the host, not the replica, sends backups to clients and aborts them when it stops. */
    @Override
    public void closeBackups() {}
}
