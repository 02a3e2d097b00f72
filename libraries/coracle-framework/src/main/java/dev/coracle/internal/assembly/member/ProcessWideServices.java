package dev.coracle.internal.assembly.member;

import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.management.backup.BackupScheduler;
import dev.coracle.internal.management.backup.LastBackupTracker;
import dev.coracle.internal.management.membership.MembershipProtocol;
import dev.coracle.internal.management.status.HostedGroupsStatus;
import dev.coracle.internal.requests.effects.MessageRecipientLookup;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.requests.local.GroupStorage;
import dev.coracle.internal.requests.retry.MembershipChangePolicy;
import dev.coracle.internal.requests.retry.NewMemberCompatibilityCheck;
import dev.coracle.internal.requests.retry.NonCoracleLeaderRequestForwarder;
import dev.coracle.internal.requests.retry.ResultDecoder;
import dev.coracle.internal.requests.version.MemberVersionProvider;
import dev.coracle.internal.requests.version.RaiseMinimumVersionTask;
import dev.coracle.internal.state.machine.LogFormat;
import dev.coracle.node.Transport;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * The interface through which a group accesses the process that it runs in. It covers everything that exists once per
 * process, such as the data directory and the port. Implementations are thread-safe.
 */
public interface ProcessWideServices {
    /** The parts of a group's behavior that differ between Coracle's native protocol and the raft-rs protocol. */
    record DialectRules(
            LogFormat format, MembershipChangePolicy leaderRules, NonCoracleLeaderRequestForwarder foreignLeaders) {}

    GroupMemberIdentity identity();

    DialectRules dialect();

    /**
     * Returns the protocol for membership changes. This method is not called before {@link RaftMemberComponents#prepare}, so an
     * implementation may build the protocol from the group's own components.
     */
    MembershipProtocol protocol();

    /** Returns the source of random numbers, which only one thread uses at a time. */
    RandomGenerator random();

    GroupStorage storage();

    GroupAddressBook contacts();

    /** Returns the caller for RPCs, which can be used once the port is open. The group does not close it. */
    Caller caller();

    /** Returns the decoder for the results that the leader sends to this member. */
    default ResultDecoder results() {
        return ResultDecoder.AT_ONCE;
    }

    /** Returns the transport for Raft messages. Not called before {@link RaftNodeStarter#run}. */
    Transport transport();

    MemberVersionProvider versions();

    /**
     * Returns the component that raises the minimum version that all members must run. It is used while this member is
     * the leader.
     */
    RaiseMinimumVersionTask.Leader versionRaise();

    /**
     * Returns the check that refuses joining nodes whose release is too old for the cluster. This member runs the check
     * while it is the leader.
     */
    NewMemberCompatibilityCheck newcomers();

    /**
     * Returns the warnings about calls from other clusters that mistake this member for one of their own. Such calls
     * suggest that the cluster has been bootstrapped twice.
     */
    List<String> identityWarnings();

    /** Returns what the automatic removal of each unresponsive member waits for. */
    default List<String> removalWarnings() {
        return List.of();
    }

    /** Returns how many members this process has removed automatically. */
    default long automaticRemovals() {
        return 0;
    }

    List<String> certificateWarnings();

    /** Returns the process's mutable, thread-safe list of recommendations, which do not count as warnings. */
    List<String> advice();

    /** Returns the other groups that this member's process runs. Not called before {@link RaftMemberComponents#prepare}. */
    default HostedGroupsStatus hostedGroups() {
        return HostedGroupsStatus.NONE;
    }

    /**
     * If this group runs on a multi-group host, returns the services of the host's root group, which manages the
     * cluster of hosts. Otherwise returns empty.
     */
    default Optional<ProcessWideServices> hostContext() {
        return Optional.empty();
    }

    /** Returns the groups to which this group can send messages. */
    default MessageRecipientLookup recipients() {
        return MessageRecipientLookup.NONE;
    }

    /** Returns the time at which the member's certificate expires, or empty if it has no certificate. */
    Optional<Instant> certificateExpiry();

    /** Returns the tracker of the last backup's time. On a host, all groups share the tracker of the whole cluster. */
    LastBackupTracker lastBackup();

    /** Returns whether the cluster is a rehearsal, as of the last entry that the local root group has applied. */
    boolean isRehearsal();

    /** Returns the backup scheduler, which only a root group with a schedule has. */
    default Optional<BackupScheduler> backupScheduler() {
        return Optional.empty();
    }

    /** Disconnects the group from the network. Called at shutdown, after the node's threads have ended. */
    void disconnect();

    /** Ends the clients' downloads of this group's backups. Called at shutdown, once no new backup can start. */
    void closeBackups();
}
