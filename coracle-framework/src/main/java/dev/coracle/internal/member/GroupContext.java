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
 * A group's only view of the process that it runs in. Everything that a process has once, such as the data directory and the
 * port, is behind this interface. Thread-safe.
 */
public interface GroupContext {
    /** The parts of a group that depend on its dialect. */
    record DialectRules(LogFormat format, LeaderRules leaderRules, ForeignLeaders foreignLeaders) {}

    GroupIdentity identity();

    DialectRules dialect();

    /** Not called before {@link GroupEngine#prepare}, so the protocol may be built from the group's own parts. */
    MembershipProtocol protocol();

    /** Used by one thread at a time. */
    RandomGenerator random();

    /** When the member or its host was started, by the monotonic clock. */
    long processStartNanos();

    GroupStorage storage();

    GroupContacts contacts();

    /** Sends single calls, once the port is open. The group does not close it. */
    Caller caller();

    /** Decodes the results that the leader sends to this member. */
    default ResultDecoder results() {
        return ResultDecoder.AT_ONCE;
    }

    /** Carries the node's messages. Not called before {@link NodeStart#run}. */
    Transport transport();

    GroupVersions versions();

    /** Raises the required version while this member leads. */
    RequireVersionTask.Leader versionRaise();

    /** Checks the versions of the nodes that this member adds while it leads. */
    NewcomerCheck newcomers();

    /** Signs that the cluster was founded twice. */
    List<String> identityWarnings();

    List<String> certificateWarnings();

    /** The other groups that this group's member runs. Not called before {@link GroupEngine#prepare}. */
    default HostedGroups hostedGroups() {
        return HostedGroups.NONE;
    }

    /** The context of the root group, if this is a hosted group. */
    default Optional<GroupContext> hostContext() {
        return Optional.empty();
    }

    /** The groups to which this one can send messages. */
    default Recipients recipients() {
        return Recipients.NONE;
    }

    /** When the member's certificate expires; empty without one. */
    Optional<Instant> certificateExpiry();

    /** Concerns the whole cluster, also on a host. */
    LastBackup lastBackup();

    /** Ends the group's messages and calls. Called at the stop, after the node's threads have ended. */
    void disconnect();

    /** Ends the backups of the group that clients are reading. Called at the stop, once no more can begin. */
    void closeBackups();
}
