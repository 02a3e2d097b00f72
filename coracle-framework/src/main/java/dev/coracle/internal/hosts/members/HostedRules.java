package dev.coracle.internal.hosts.members;

import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.catalogue.Catalogue;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.request.LeaderRules;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.state.Membership;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/** The rules of the leader of a hosted group: the catalogue alone names its members, and the root group knows their addresses. */
public record HostedRules(Catalogue catalogue, String group, long clusterId) implements LeaderRules {
    private static final String NO_JOINERS =
            "the members of a hosted group follow its hosts; let a host join their cluster instead";

    @Override
    public void reserveId(TaskContext local, String address, long incarnation, long deadlineNanos, Reply<Long> reply) {
        reply.failed(Replies.refused(NO_JOINERS));
    }

    /** Allows only promotions. A demotion that precedes a removal must not be undone. */
    @Override
    public @Nullable String additionRefusal(long id, String address, Membership members) {
        GroupRow row = catalogue.state().group(group);
        return row != null
                        && row.clusterId() == clusterId
                        && row.staying().contains(id)
                        && members.configuration().contains(id)
                ? null
                : Ids.nameOf(id) + " is not among the members that the leader's catalogue wants for \"" + group + "\"";
    }

    /** A replica that has stopped must not delay the promotion of the one that is to take its place. */
    @Override
    public boolean waitsForSilentVoters() {
        return false;
    }

    @Override
    public boolean recordsAddresses() {
        return false;
    }

    @Override
    public String whyNoIncarnations() {
        return NO_JOINERS;
    }
}
