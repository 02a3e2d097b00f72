package dev.coracle.metrics;

import dev.coracle.Raft;
import dev.coracle.RaftException;
import dev.coracle.RaftHost;
import dev.coracle.effects.EffectsStatus;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * The meters for pending events, messages and timers. They cover either a single member, or the sum over a host's
 * groups of one type. The underlying state is replicated, so all replicas of a group report the same values, except
 * for dropped messages.
 */
final class EffectMeters {
    private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * The maximum number of topics that get their own meters. The number is limited because an application may generate
     * topic names dynamically, and each topic adds time series.
     */
    private static final int MAX_TOPICS = 100;

    private final Supplier<List<EffectsStatus>> groups;
    private final MeterRegistry registry;
    private final Tags tags;
    private final RegisteredMeters registrations;

    // The following fields are guarded by this object's lock.
    private final Set<String> topics = new HashSet<>();
    private List<EffectsStatus> sample = List.of();
    private long sampledNanos = System.nanoTime() - FRESH_NANOS;

    private EffectMeters(
            Supplier<List<EffectsStatus>> groups, MeterRegistry registry, Tags tags, RegisteredMeters registrations) {
        this.groups = groups;
        this.registry = registry;
        this.tags = tags;
        this.registrations = registrations;
    }

    static void bind(Raft<?, ?, ?> member, MeterRegistry registry, Tags tags, RegisteredMeters registrations) {
        new EffectMeters(() -> statusOf(member).toList(), registry, tags, registrations).bind();
    }

    static void bind(RaftHost host, MeterRegistry registry, Tags tags, RegisteredMeters registrations) {
        for (String type : GroupTypeMeters.typesOf(host)) {
            Supplier<List<EffectsStatus>> groups = () -> {
                Map<String, String> types = host.groups();
                return host.replicas().entrySet().stream()
                        .filter(replica -> type.equals(types.get(replica.getKey())))
                        .flatMap(replica -> statusOf(replica.getValue()))
                        .toList();
            };
            new EffectMeters(groups, registry, tags.and("type", type), registrations).bind();
        }
    }

    private static Stream<EffectsStatus> statusOf(Raft<?, ?, ?> member) {
        try {
            return Stream.of(member.effectsStatus());
        } catch (RaftException notStarted) {
            return Stream.empty();
        }
    }

    private void bind() {
        Predicate<EffectsStatus.Backlog> messages = backlog -> backlog.kind() == EffectsStatus.Kind.MESSAGES;
        gauge(
                "coracle.effects.messages",
                "Messages that their recipients have not confirmed.",
                tags,
                () -> count(messages));
        gauge("coracle.effects.messages.age.seconds", "The age of the oldest such message.", tags, () -> age(messages));
        gauge(
                "coracle.effects.messages.returned",
                "Messages that recipients have ever refused.",
                tags,
                () -> sum(EffectsStatus::returned));
        gauge(
                "coracle.effects.messages.dropped",
                "Refused messages that no command has compensated, since this process started.",
                tags,
                () -> sum(EffectsStatus::droppedMessages));
        gauge(
                "coracle.effects.messages.waiting",
                "Messages that entities have received and not run yet.",
                tags,
                () -> sum(EffectsStatus::waitingMessages));
        gauge(
                "coracle.effects.parked",
                "Timers, messages and tasks of entities that have failed or are paused.",
                tags,
                () -> sum(EffectsStatus::parked));
        gauge(
                "coracle.effects.tasks",
                "Tasks of entities that are waiting or running.",
                tags,
                () -> sum(EffectsStatus::tasks));
        gauge(
                "coracle.effects.tasks.retrying",
                "Tasks of entities that have failed and are retried.",
                tags,
                () -> sum(EffectsStatus::retryingTasks));
        gauge("coracle.effects.timers", "Pending timers.", tags, () -> sum(EffectsStatus::timers));
        gauge(
                "coracle.effects.timers.overdue.seconds",
                "How long a timer has been due without firing.",
                tags,
                () -> sample().stream()
                        .mapToDouble(group -> group.overdue().toMillis() / 1e3)
                        .max()
                        .orElse(0));
        gauge("coracle.effects.keys", "Retained idempotency keys.", tags, () -> sum(EffectsStatus::keys));
        gauge(
                "coracle.effects.keys.retention.seconds",
                "The shortest time for which a group remembers idempotency keys.",
                tags,
                () -> sample().stream()
                        .mapToDouble(group -> group.keyRetention().toMillis() / 1e3)
                        .filter(seconds -> seconds > 0)
                        .min()
                        .orElse(Double.NaN));
        gauge(
                "coracle.effects.keys.shortened",
                "Groups that remember idempotency keys for less than a day because memory is short.",
                tags,
                () -> sum(group -> group.keyRetentionShortened() ? 1 : 0));
        gauge(
                "coracle.effects.fill.ratio",
                "How near the backlog, the timers or the keys are to their limit. At 1 commands or new keys are refused.",
                tags,
                () -> sample().stream()
                        .flatMap(group -> group.usage().stream())
                        .mapToDouble(usage -> (double) usage.usedBytes() / usage.limitBytes())
                        .max()
                        .orElse(0));
    }

    /** Registers the meters for one topic. Called the first time that the topic has pending events. */
    private void bindTopic(String topic) {
        Predicate<EffectsStatus.Backlog> events = backlog ->
                backlog.kind() == EffectsStatus.Kind.EVENTS && backlog.name().equals(topic);
        Tags own = tags.and("topic", topic);
        gauge(
                "coracle.effects.events",
                "Events that the topic's publisher has not confirmed.",
                own,
                () -> count(events));
        gauge("coracle.effects.events.age.seconds", "The age of the oldest such event.", own, () -> age(events));
    }

    private void gauge(String name, String description, Tags own, Supplier<Number> value) {
        registrations.add(
                registry,
                Gauge.builder(name, value).description(description).tags(own).register(registry));
    }

    private long sum(ToLongFunction<EffectsStatus> value) {
        return sample().stream().mapToLong(value).sum();
    }

    private long count(Predicate<EffectsStatus.Backlog> chosen) {
        return backlogs(sample())
                .filter(chosen)
                .mapToLong(EffectsStatus.Backlog::count)
                .sum();
    }

    private double age(Predicate<EffectsStatus.Backlog> chosen) {
        return backlogs(sample())
                .filter(chosen)
                .mapToDouble(backlog -> backlog.age().toMillis() / 1e3)
                .max()
                .orElse(0);
    }

    private static Stream<EffectsStatus.Backlog> backlogs(List<EffectsStatus> groups) {
        return groups.stream().flatMap(group -> group.backlogs().stream());
    }

    private synchronized List<EffectsStatus> sample() {
        if (System.nanoTime() - sampledNanos >= FRESH_NANOS) {
            sampledNanos = System.nanoTime();
            sample = groups.get();
            backlogs(sample)
                    .filter(backlog -> backlog.kind() == EffectsStatus.Kind.EVENTS
                            && topics.size() < MAX_TOPICS
                            && topics.add(backlog.name()))
                    .forEach(backlog -> bindTopic(backlog.name()));
        }
        return sample;
    }
}
