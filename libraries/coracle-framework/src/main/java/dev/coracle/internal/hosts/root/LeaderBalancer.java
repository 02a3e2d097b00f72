package dev.coracle.internal.hosts.root;

import dev.coracle.internal.assembly.member.ProcessWideServices;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.hosts.members.HostedMembershipProtocol;
import dev.coracle.internal.hosts.members.LeaderRebalanceResultCollector;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.Reply;
import java.util.List;
import java.util.function.Supplier;

/**
 * Spreads the groups' leaders evenly over the hosts on request. It forwards the request to this host's replicas and to
 * the other hosts. Thread-safe.
 */
public final class LeaderBalancer {
    private final long host;
    private final GroupCatalogue catalogue;
    private final Supplier<Membership> hosts;
    private final List<HostedMembershipProtocol> protocols;
    private final ProcessWideServices context;
    private final MemberTiming timing;

    /**
     * Creates a host's leader balancer.
     *
     * @param protocols the membership handlers of this host's running replicas. The list is not copied, so that later
     *     changes to it are seen
     */
    LeaderBalancer(
            long host,
            GroupCatalogue catalogue,
            Supplier<Membership> hosts,
            List<HostedMembershipProtocol> protocols,
            ProcessWideServices context,
            MemberTiming timing) {
        this.host = host;
        this.catalogue = catalogue;
        this.hosts = hosts;
        this.protocols = protocols;
        this.context = context;
        this.timing = timing;
    }

    /**
     * Spreads the leaders of all groups evenly over the hosts that are not lagging. Completes {@code reply} with the
     * number of groups whose leader changed.
     */
    public void balance(long deadlineNanos, Reply<Integer> reply) {
        List<Long> others = catalogue.state().hasAssignments()
                ? hosts.get().table().members().keySet().stream()
                        .filter(id -> id != host)
                        .toList()
                : List.of();
        List<HostedMembershipProtocol> own = protocols.stream()
                .filter(group -> group.metadata().assignment() == null || group.leads())
                .toList();
        if (own.isEmpty() && others.isEmpty() && !catalogue.state().groups().isEmpty()) {
            reply.failed(
                    ReplyCallbackFactory.refused(MemberIds.hostNameOf(host) + " runs no replica; ask a voting host"));
            return;
        }
        LeaderRebalanceResultCollector balancing =
                new LeaderRebalanceResultCollector(own.size() + others.size(), reply);
        balancing.balance(own, deadlineNanos);
        others.forEach(id -> balancing.ask(context, id, deadlineNanos - timing.nanoTime()));
    }

    /**
     * Rebalances the leaders of the groups that this host leads, at the request of another host. Groups that have a
     * replica on every host are skipped.
     */
    public void balanceOwn(long deadlineNanos, Reply<Integer> reply) {
        List<HostedMembershipProtocol> own = protocols.stream()
                .filter(group -> group.metadata().assignment() != null && group.leads())
                .toList();
        new LeaderRebalanceResultCollector(own.size(), reply).balance(own, deadlineNanos);
    }
}
