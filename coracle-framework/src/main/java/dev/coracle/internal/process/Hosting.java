package dev.coracle.internal.process;

import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.local.Endpoint;
import dev.coracle.internal.local.Stores;
import dev.coracle.internal.member.GroupEngine;
import dev.coracle.internal.member.MemberResources;
import dev.coracle.internal.membership.NativeLeaderRules;
import dev.coracle.internal.request.LeaderRules;
import dev.coracle.internal.state.Membership;
import dev.coracle.internal.status.HostedGroups;
import dev.coracle.node.StorageException;
import dev.coracle.transport.grpc.CallHandler;
import org.jspecify.annotations.Nullable;

/** What a process runs beside its root group. The defaults are those of a single member, which runs nothing else. */
public interface Hosting {
    Hosting SINGLE = new Hosting() {};

    /** The root group's stores; null if it has the data directory to itself. */
    default @Nullable Stores rootStores(StateMachine<?, ?> machine) {
        return null;
    }

    /** The rules of the root group's leader in the native dialect. */
    default LeaderRules leaderRules() {
        return new NativeLeaderRules();
    }

    /** Called once the root group is assembled, before the port opens. */
    default void assemble(
            GroupEngine<?, ?, ?> root, MemberResources resources, DataDirectory directory, Endpoint network)
            throws StartException, StorageException {}

    /** Returns the handler of the root group's calls. */
    default CallHandler calls(CallHandler root) {
        return root;
    }

    /** Called once the root group's node runs, before it joins. */
    default void onNodeStarted() {}

    /** Called on the root group's applier with each membership, before any other component gets it. */
    default void onMembership(Membership current) {}

    /** The state of the other groups. Not called before {@link #assemble}. */
    default HostedGroups groups() {
        return HostedGroups.NONE;
    }

    /** Stops the other groups and waits for them. Called after the root group's node has ended, while the port is open. */
    default void stopGroups() {}

    /** Closes the files that the groups share, just before the directory is unlocked. */
    default void closeFiles() {}
}
