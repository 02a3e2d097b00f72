package dev.coracle.internal.hosts.client;

import dev.coracle.GroupRecovery;
import dev.coracle.effects.LastEvent;
import dev.coracle.internal.state.effects.LastEventIdFinder;
import dev.coracle.raft.EntryId;
import java.util.Optional;

/**
 * The response to a {@code RECOVER_GROUP} request, which recovers a group from one surviving replica.
 *
 * @param lastTerm the term of the surviving replica's last entry
 * @param source the ID that the group's events carry to identify their origin, or 0 if the group has none
 * @param commit the surviving replica's commit index
 */
public record RecoverGroupResponse(GroupRecovery plan, long lastTerm, long source, long commit) {
    public Optional<LastEvent> lastEvent() {
        return source == 0
                ? Optional.empty()
                : Optional.of(LastEventIdFinder.lastEvent(
                        source, plan.group(), new EntryId(lastTerm, plan.lastIndex()), commit));
    }
}
