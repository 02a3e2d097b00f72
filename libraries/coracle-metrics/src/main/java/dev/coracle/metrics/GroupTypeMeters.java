package dev.coracle.metrics;

import dev.coracle.GroupStatus;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.RaftStatus;
import dev.coracle.node.text.PhraseMatcher;
import dev.coracle.node.text.Reason;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The meters for a host's groups, aggregated by type. Each replica's status is requested once per scrape. Thread-safe.
 */
final class GroupTypeMeters {
    /**
     * How long the replicas' statuses are cached. The time is long enough that all meters in one metrics scrape share
     * one sample, and short enough that the next scrape gets a new one.
     */
    private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The definition of a gauge that counts the groups that meet a condition. */
    private record Count(String name, String description, Predicate<Group> condition) {}

    private static final List<Count> COUNTS = List.of(
            new Count("coracle.groups", "The groups of this host.", group -> group.isHere),
            new Count(
                    "coracle.groups.in.cluster",
                    "All groups, also those that run on other hosts only.",
                    group -> group.exists),
            new Count(
                    "coracle.groups.leading",
                    "Groups that this host leads. The hosts should lead similar numbers of groups.",
                    group -> group.now != null && group.now.leader() == group.now.id()),
            new Count(
                    "coracle.groups.leaderless",
                    "Replicas that are starting, know no leader or do not answer.",
                    group -> group.isHere && !group.stopped && (group.now == null || !hearsLeader(group.now))),
            new Count(
                    "coracle.groups.behind",
                    "Replicas that know a leader, but are not ready or do not vote yet.",
                    group -> group.now != null
                            && hearsLeader(group.now)
                            && !(group.now.isReady()
                                    && group.now.configuration().voters().contains(group.now.id()))),
            new Count(
                    "coracle.groups.warning",
                    "Replicas that have a warning. The status page and `coracle cluster groups` show its text.",
                    group -> group.now != null && !group.now.warnings().isEmpty()),
            new Count(
                    "coracle.groups.stopped",
                    "Replicas that have stopped. The status page and the host's log say why.",
                    group -> group.stopped),
            new Count(
                    "coracle.groups.tolerating.no.failure",
                    "Groups that this host leads, and that would lose their majority if one more voter failed.",
                    group -> group.now != null && group.now.activity().vitals().toleratedFailures() == 0),
            new Count(
                    "coracle.groups.at.risk",
                    "Groups of three or more voters that this host leads, and that one more failure would stop.",
                    group -> group.now != null
                            && group.now.activity().vitals().toleratedFailures() == 0
                            && group.now.configuration().voters().size() > 2));

    /** The most recently sampled status of one group's local replica. */
    private static final class Group {
        final String type;

        /**
         * The meter values, in the order of {@link GroupMeterDefinition#ALL}. A counter never decreases, even if the replica
         * stops or restarts.
         */
        final double[] values = new double[GroupMeterDefinition.ALL.size()];

        boolean stopped;

        /**
         * Whether this object describes an existing group. False for the pseudo-group that accumulates the final
         * counter values of deleted groups.
         */
        boolean exists;

        /** Whether this host has a replica of the group. */
        boolean isHere;

        /** The replica's status, or null if it did not respond to the latest request. */
        @Nullable
        RaftStatus now;

        private @Nullable RaftStatus lastKnown;

        Group(String type) {
            this.type = type;
        }

        void keepCountersOf(Group other) {
            for (int i = 0; i < values.length; i++) {
                values[i] += GroupMeterDefinition.ALL.get(i).isCounter() ? other.values[i] : 0;
            }
        }

        void update(@Nullable RaftStatus status) {
            for (int i = 0; i < values.length; i++) {
                GroupMeterDefinition meter = GroupMeterDefinition.ALL.get(i);
                double value = status == null ? 0 : meter.value().applyAsDouble(status);
                double before = lastKnown == null ? 0 : meter.value().applyAsDouble(lastKnown);
                values[i] = switch (meter.kind()) {
                    case EVENTS -> values[i] + (value >= before ? value - before : value);
                    case INDEX -> Math.max(values[i], value);
                    case AMOUNT, AGE -> value;
                };
            }
            now = status;
            lastKnown = status == null ? lastKnown : status;
        }
    }

    private final RaftHost host;
    private final Tags tags;
    private final Map<String, Group> groups = new HashMap<>();

    /** The final counter values of deleted groups, summed by type. */
    private final Map<String, Group> deleted = new HashMap<>();

    private long sampledNanos = System.nanoTime() - FRESH_NANOS;

    GroupTypeMeters(RaftHost host, Tags tags) {
        this.host = host;
        this.tags = tags;
    }

    /**
     * Returns whether a replica is in contact with a leader. A non-voting replica never starts an election, and so
     * keeps reporting its last leader even after losing contact. This method therefore also checks whether the replica
     * is unready for lack of a leader.
     */
    private static boolean hearsLeader(RaftStatus replica) {
        return replica.leader() != 0
                && PhraseMatcher.ofUnreadiness(replica.activity().unreadyReason()) != Reason.NO_LEADER;
    }

    static Set<String> typesOf(RaftHost host) {
        Set<String> types = new TreeSet<>(host.types());
        types.addAll(host.groups().values());
        return types;
    }

    /**
     * Registers the meters for every group type that the host knows. No meters need to be added later, because a host
     * cannot run groups of any other type.
     */
    void bindTo(MeterRegistry registry, RegisteredMeters registrations) {
        for (String type : typesOf(host)) {
            for (Count count : COUNTS) {
                ToDoubleFunction<Group> value = group -> count.condition.test(group) ? 1 : 0;
                registrations.add(registry, gauge(count.name, count.description, type, value, false, registry));
            }
            for (GroupMeterDefinition meter : GroupMeterDefinition.ALL) {
                int position = GroupMeterDefinition.ALL.indexOf(meter);
                ToDoubleFunction<Group> value = group -> group.values[position];
                boolean greatest = meter.kind() == GroupMeterDefinition.Kind.AGE;
                String description =
                        meter.description() + (greatest ? " The greatest" : " The sum") + " over the groups of a type.";
                registrations.add(
                        registry,
                        meter.isCounter()
                                // Micrometer holds only a weak reference to the second argument. The lambda captures
                                // "this" strongly, so that this object is not garbage collected.
                                ? FunctionCounter.builder(meter.name(), this, weak -> combine(type, value, false))
                                        .description(description)
                                        .tags(tags.and("type", type))
                                        .register(registry)
                                : gauge(meter.name(), description, type, value, greatest, registry));
            }
        }
    }

    private Gauge gauge(
            String name,
            String description,
            String type,
            ToDoubleFunction<Group> value,
            boolean greatest,
            MeterRegistry registry) {
        return Gauge.builder(name, () -> combine(type, value, greatest))
                .description(description)
                .tags(tags.and("type", type))
                .register(registry);
    }

    private synchronized double combine(String type, ToDoubleFunction<Group> value, boolean greatest) {
        if (System.nanoTime() - sampledNanos >= FRESH_NANOS) {
            sample();
        }
        return Stream.concat(groups.values().stream(), deleted.values().stream())
                .filter(group -> group.type.equals(type))
                .mapToDouble(value)
                .reduce(0, greatest ? Math::max : Double::sum);
    }

    /** Requests the status of all replicas concurrently, and waits at most one second in total. */
    private void sample() {
        Map<Group, CompletableFuture<RaftStatus>> answers = new HashMap<>();
        Map<String, String> types = host.groups();
        groups.entrySet().removeIf(known -> {
            boolean gone = !known.getValue().type.equals(types.get(known.getKey()));
            if (gone) {
                deleted.computeIfAbsent(known.getValue().type, Group::new).keepCountersOf(known.getValue());
            }
            return gone;
        });
        Map<String, Raft<?, ?, ?>> replicas = host.replicas();
        types.forEach((name, type) -> {
            Group group = groups.computeIfAbsent(name, absent -> new Group(type));
            group.exists = true;
            group.stopped = false;
            group.isHere = true;
            Optional.ofNullable(replicas.get(name))
                    .ifPresentOrElse(replica -> answers.put(group, replica.statusAsync()), () -> {
                        Optional<GroupStatus> known = host.status(name);
                        group.isHere = known.isPresent();
                        group.stopped = known.filter(status -> status.state() == GroupStatus.State.STOPPED)
                                .isPresent();
                        group.update(null);
                    });
        });
        long deadlineNanos = System.nanoTime() + MemberStatusCache.PATIENCE_NANOS;
        answers.forEach(
                (group, answer) -> group.update(MemberStatusCache.await(answer, deadlineNanos - System.nanoTime())));
        sampledNanos = System.nanoTime();
    }
}
