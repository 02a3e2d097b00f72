package dev.coracle.metrics;

import dev.coracle.Member;
import dev.coracle.RaftStatus;
import dev.coracle.raft.Status;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;

/**
 * The meters that a member reports for each of its peers, in one meter registry.
 *
 * <p>Snapshot counts are exposed as gauges rather than counters so that they keep etcd's metric names. The Prometheus
 * library would append {@code _total} to a counter's name.
 */
final class PeerMeters {
    private record Link(Timer roundTrips, Counter failures) {}

    private final long id;
    private final MemberStatusCache status;
    private final MemberObserver observer;
    private final MeterRegistry registry;
    private final Tags tags;
    private final Map<Long, Link> links = new ConcurrentHashMap<>();
    private final MultiGauge silent;
    private final MultiGauge lag;
    private final MultiGauge sent;
    private final MultiGauge unsent;
    private final MultiGauge received;

    PeerMeters(long id, MemberStatusCache status, MemberObserver observer, MeterRegistry registry, Tags tags) {
        this.id = id;
        this.status = status;
        this.observer = observer;
        this.registry = registry;
        this.tags = tags;
        silent = gauge(
                "coracle.peer.silent",
                "On the leader, 1 while another member has not answered for two election timeouts.",
                registry,
                tags);
        lag = gauge(
                "coracle.follower.lag.entries",
                "On the leader, how many entries another member lacks. A member that stays behind is down, slow or cut off.",
                registry,
                tags);
        sent = gauge(
                "etcd.network.snapshot.send.success",
                "Snapshots sent to a member that was too far behind for the log. A member that needs one"
                        + " repeatedly cannot keep up.",
                registry,
                tags);
        unsent = gauge(
                "etcd.network.snapshot.send.failures",
                "Snapshots that did not reach a member. The member stays behind until one does.",
                registry,
                tags);
        received = gauge(
                "etcd.network.snapshot.receive.success",
                "Snapshots received from a leader, because this member was too far behind for the log.",
                registry,
                tags);
    }

    private static MultiGauge gauge(String name, String description, MeterRegistry registry, Tags tags) {
        return MultiGauge.builder(name).description(description).tags(tags).register(registry);
    }

    /**
     * Registers and removes meters so that each of the given members, except the local member, has one set of meters.
     */
    void show(List<Member> members) {
        List<Long> others =
                members.stream().map(Member::id).filter(other -> other != id).toList();
        show(silent, "member", others, this::silent);
        show(lag, "member", others, this::lag);
        show(sent, "To", others, observer::sentSnapshots);
        show(unsent, "To", others, observer::unsentSnapshots);
        show(received, "From", others, observer::receivedSnapshots);
        others.forEach(other -> links.computeIfAbsent(other, this::newLink));
        links.forEach((member, link) -> {
            if (!others.contains(member)) {
                links.remove(member);
                registry.remove(link.roundTrips);
                registry.remove(link.failures);
            }
        });
    }

    private static void show(MultiGauge gauge, String tag, List<Long> members, ToDoubleFunction<Long> value) {
        gauge.register(
                members.stream()
                        .map(member -> MultiGauge.Row.of(Tags.of(tag, Long.toUnsignedString(member)), member, value))
                        .toList(),
                true);
    }

    private Link newLink(long member) {
        Tags all = tags.and("member", Long.toUnsignedString(member));
        return new Link(
                RaftOperationMeters.timer(
                        "coracle.peer.round.trip",
                        "On the leader, from sending entries to a member's acknowledgement: the network and that member's sync.",
                        all,
                        registry),
                Counter.builder("coracle.peer.send.failures")
                        .description("How often messages to a member were dropped. An outage may count only once.")
                        .tags(all)
                        .register(registry));
    }

    void replicated(long to, long nanos) {
        Link link = links.get(to);
        if (link != null) {
            link.roundTrips.record(nanos, TimeUnit.NANOSECONDS);
        }
    }

    void sendFailed(long to) {
        Link link = links.get(to);
        if (link != null) {
            link.failures.increment();
        }
    }

    private double silent(long member) {
        RaftStatus now = status.get();
        if (now == null || now.leader() != id) {
            return Double.NaN;
        }
        return now.activity().vitals().silentPeers().contains(member) ? 1 : 0;
    }

    private double lag(long member) {
        RaftStatus now = status.get();
        if (now != null) {
            for (Status.PeerProgress progress : now.progress()) {
                if (progress.id() == member) {
                    // The follower's lag can be negative, because a follower may persist entries before the leader
                    // does. Report 0 in that case.
                    return Math.max(0, now.lastIndex() - progress.match());
                }
            }
        }
        return Double.NaN;
    }
}
