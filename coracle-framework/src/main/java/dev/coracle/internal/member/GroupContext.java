package dev.coracle.internal.member;

import dev.coracle.Caller;
import dev.coracle.internal.backup.LastBackup;
import dev.coracle.internal.base.GroupIdentity;
import dev.coracle.internal.effects.leader.Recipients;
import dev.coracle.internal.local.GroupContacts;
import dev.coracle.internal.local.GroupStorage;
import dev.coracle.internal.membership.MembershipProtocol;
import dev.coracle.internal.request.ForeignLeaders;
import dev.coracle.internal.request.LeaderRules;
import dev.coracle.internal.request.NewcomerCheck;
import dev.coracle.internal.request.ResultDecoder;
import dev.coracle.internal.state.LogFormat;
import dev.coracle.internal.status.HostedGroups;
import dev.coracle.internal.version.GroupVersions;
import dev.coracle.internal.version.RequireVersionTask;
import dev.coracle.node.Transport;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * The interface through which a group accesses the process that it runs in. It covers everything that exists once per
 * process, such as the data directory and the port. Implementations are thread-safe.
 */
public interface GroupContext {
    /** The parts of a group that depend on its dialect. */
    record DialectRules(LogFormat format, LeaderRules leaderRules, ForeignLeaders foreignLeaders) {}

    GroupIdentity identity();

    DialectRules dialect();

    /**
     * Returns the membership protocol. Not called before {@link GroupEngine#prepare}, so the protocol may be built from
     * the group's own components.
     */
    MembershipProtocol protocol();

    /** Returns the source of random numbers, which only one thread uses at a time. */
    RandomGenerator random();

    GroupStorage storage();

    GroupContacts contacts();

    /** Returns the caller for RPCs, which can be used once the port is open. The group does not close it. */
    Caller caller();

    /** Returns the decoder for the results that the leader sends to this member. */
    default ResultDecoder results() {
        return ResultDecoder.AT_ONCE;
    }

    /** Returns the transport for Raft messages. Not called before {@link NodeStart#run}. */
    Transport transport();

    GroupVersions versions();

    /** Returns the component that raises the cluster's required version while this member is the leader. */
    RequireVersionTask.Leader versionRaise();

    /** Returns the version check for the nodes that this member adds while it is the leader. */
    NewcomerCheck newcomers();

    /** Returns warnings that suggest that the cluster has been bootstrapped twice. */
    List<String> identityWarnings();

    List<String> certificateWarnings();

    /** Returns the other groups that this member's process runs. Not called before {@link GroupEngine#prepare}. */
    default HostedGroups hostedGroups() {
        return HostedGroups.NONE;
    }

    /** Returns the root group's context if this is a hosted group, and otherwise empty. */
    default Optional<GroupContext> hostContext() {
        return Optional.empty();
    }

    /** Returns the groups to which this group can send messages. */
    default Recipients recipients() {
        return Recipients.NONE;
    }

    /** Returns the time at which the member's certificate expires, or empty if it has no certificate. */
    Optional<Instant> certificateExpiry();

    /** Returns the tracker of the last backup, which refers to the whole cluster even for a hosted group. */
    LastBackup lastBackup();

    /** Disconnects the group from the network. Called at shutdown, after the node's threads have ended. */
    void disconnect();

    /** Ends the clients' downloads of this group's backups. Called at shutdown, once no new backup can start. */
    void closeBackups();
}
