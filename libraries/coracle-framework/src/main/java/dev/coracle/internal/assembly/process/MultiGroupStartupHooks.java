package dev.coracle.internal.assembly.process;

import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.internal.assembly.member.MemberResources;
import dev.coracle.internal.assembly.member.RaftMemberComponents;
import dev.coracle.internal.management.backup.BackupSender;
import dev.coracle.internal.management.membership.ReservedIdMembershipPolicy;
import dev.coracle.internal.management.status.HostedGroupsStatus;
import dev.coracle.internal.requests.local.DeferredNetworkReference;
import dev.coracle.internal.requests.local.MemberStores;
import dev.coracle.internal.requests.retry.MembershipChangePolicy;
import dev.coracle.internal.requests.rpc.RpcTable;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.StorageException;
import org.jspecify.annotations.Nullable;

/**
 * Hooks through which a process runs further Raft groups besides its root group, whose members are the cluster's
 * processes. The default methods suit a standalone member, which runs no other groups.
 */
public interface MultiGroupStartupHooks {
    MultiGroupStartupHooks SINGLE = new MultiGroupStartupHooks() {};

    /**
     * Returns the log and snapshot stores that the root group should use on a multi-group host. Returns null for a
     * standalone member, which uses the default stores in its data directory.
     */
    default @Nullable MemberStores rootStores(StateMachine<?, ?> machine) {
        return null;
    }

    /**
     * Returns the policy that the root group's leader applies to membership changes. It is used only if the cluster
     * runs Coracle's native protocol.
     */
    default MembershipChangePolicy leaderRules() {
        return new ReservedIdMembershipPolicy();
    }

    /**
     * Creates the components that a host needs to run groups besides the root group. Called after the root group's
     * components have been created, and before the process starts listening on its port.
     */
    default void assemble(
            RaftMemberComponents<?, ?, ?> root,
            MemberResources resources,
            DataDirectory directory,
            DeferredNetworkReference network)
            throws StartException, StorageException {}

    /** Adds the RPCs in which a host differs from a single member to the root group's table. */
    default void addRpcs(RpcTable table, BackupSender backups) {
        table.on(BackupSender.RPC, backups::handle);
    }

    /** Called once the root group's node is running, before the node joins its cluster. */
    default void onNodeStarted() {}

    /** Called on the root group's applier thread with each new membership, before any other component sees it. */
    default void onMembership(Membership current) {}

    /** Returns a view of the process's other groups. Not called before {@link #assemble}. */
    default HostedGroupsStatus groups() {
        return HostedGroupsStatus.NONE;
    }

    /**
     * Stops all groups except the root group, and waits for them to stop. Called after the root group's node has
     * stopped, while the port is still open.
     */
    default void stopGroups() {}

    /** Closes the files that the groups share. Called at shutdown, just before the data directory is unlocked. */
    default void closeFiles() {}
}
