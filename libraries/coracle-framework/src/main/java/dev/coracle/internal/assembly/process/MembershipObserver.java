package dev.coracle.internal.assembly.process;

import dev.coracle.internal.assembly.member.GroupStateChangeDispatcher;
import dev.coracle.internal.management.membership.MembershipFileWriter;
import dev.coracle.internal.management.membership.RootGroupMembershipProtocol;
import dev.coracle.internal.requests.local.DeferredNetworkReference;
import dev.coracle.internal.requests.local.MemberAddressTracker;
import dev.coracle.internal.requests.version.DataDirectoryDowngradeGuard;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.Membership;

/**
 * Forwards each applied membership of the root group to the process's components and to the group's own observer. Runs
 * on the applier thread.
 */
final class MembershipObserver {
    private final long id;
    private final MemberAddressTracker contacts;
    private final DeferredNetworkReference network;
    private final RootGroupMembershipProtocol protocol;
    private final MembershipFileWriter recorder;
    private final DataDirectoryDowngradeGuard downgradeGuard;
    private final GroupStateChangeDispatcher group;

    /** The last applied membership. */
    private Membership last = Membership.NONE;

    MembershipObserver(
            long id,
            MemberAddressTracker contacts,
            DeferredNetworkReference network,
            RootGroupMembershipProtocol protocol,
            MembershipFileWriter recorder,
            DataDirectoryDowngradeGuard downgradeGuard,
            GroupStateChangeDispatcher group) {
        this.id = id;
        this.contacts = contacts;
        this.network = network;
        this.protocol = protocol;
        this.recorder = recorder;
        this.downgradeGuard = downgradeGuard;
        this.group = group;
    }

    void onMembership(Membership current) {
        downgradeGuard.onRequired(current.table().required());
        MemberTable before = last.table();
        last = current;

        current.table().members().forEach((other, known) -> {
            MemberTable.Details old = before.member(other);
            if (other != id
                    && !known.address().isEmpty()
                    && (old == null || !old.address().equals(known.address()))) {
                contacts.learnFromLog(other, known.address());
            }
        });
        for (long other : current.table().removed()) {
            if (other != id && !before.removed().contains(other)) {
                network.transport().removePeer(other);
            }
        }
        group.onMembership(current);
        if (current.table().member(id) != null || current.table().removed().contains(id)) {
            recorder.persistSoon(protocol);
        }
    }
}
