package dev.coracle.internal.member;

import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.local.Contacts;
import dev.coracle.internal.local.Endpoint;
import dev.coracle.internal.membership.MembershipProtocol;
import dev.coracle.internal.membership.MembershipRecorder;
import dev.coracle.internal.state.MemberTable;
import dev.coracle.internal.state.Membership;
import dev.coracle.internal.version.VersionFloor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Forwards each applied membership to the components that depend on it. Runs on the applier thread. */
final class MembershipObserver {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private final long id;
    private final Contacts contacts;
    private final Endpoint network;
    private final MembershipProtocol protocol;
    private final MembershipRecorder recorder;
    private final VersionFloor floor;
    private final ListenerNotifier listeners;

    /** The last applied membership. */
    private Membership last = Membership.NONE;

    MembershipObserver(
            long id,
            Contacts contacts,
            Endpoint network,
            MembershipProtocol protocol,
            MembershipRecorder recorder,
            VersionFloor floor,
            ListenerNotifier listeners) {
        this.id = id;
        this.contacts = contacts;
        this.network = network;
        this.protocol = protocol;
        this.recorder = recorder;
        this.floor = floor;
        this.listeners = listeners;
    }

    void onMembership(Membership current) {
        floor.onRequired(current.table().required());
        MemberTable before = last.table();
        boolean changed = !current.configuration().equals(last.configuration());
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
        if (changed) {
            LOG.info("{}: members: {}", Ids.nameOf(id), current.text());
        }
        contacts.membershipChanged(current.configuration());
        protocol.membershipChanged();
        listeners.changed();
        if (current.table().member(id) != null || current.table().removed().contains(id)) {
            recorder.persistSoon(protocol);
        }
    }
}
