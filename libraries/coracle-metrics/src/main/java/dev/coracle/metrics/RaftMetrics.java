package dev.coracle.metrics;

import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftException;
import dev.coracle.RaftHost;
import dev.coracle.RaftStatus;
import dev.coracle.codec.Dialect;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/**
 * Micrometer metrics for a member or a host. Metrics that also exist in etcd have etcd's names, such as
 * {@code etcd_server_has_leader} and {@code etcd_disk_wal_fsync_duration_seconds}. The others begin with
 * {@code coracle}. Each metric's description explains how to interpret it. Timers include only what happens after
 * {@link #bindTo}.
 *
 * <pre>{@code
 * new RaftMetrics(raft, observer).bindTo(registry);
 * }</pre>
 */
public final class RaftMetrics implements MeterBinder, AutoCloseable {
    private final MonitoredMemberOrHost member;
    private final Consumer<MeterRegistry> groupMeters;
    private final MemberObserver observer;
    private final Tags tags;
    private final MemberStatusCache status;
    private final RegisteredMeters registrations = new RegisteredMeters();

    /**
     * Creates metrics without tags, for a process with one member.
     *
     * @param observer the observer that was passed to the member's builder
     */
    public RaftMetrics(Raft<?, ?, ?> raft, MemberObserver observer) {
        this(raft, observer, List.of());
    }

    /**
     * Creates metrics with tags that distinguish them from those of other members in the same registry.
     *
     * @param observer the observer that was passed to the member's builder
     * @param tags the tags for all meters; all members must use the same tag keys
     */
    public RaftMetrics(Raft<?, ?, ?> raft, MemberObserver observer, Iterable<Tag> tags) {
        this.member = MonitoredMemberOrHost.of(raft);
        this.observer = observer;
        this.tags = Tags.of(tags);
        this.status = new MemberStatusCache(member);
        this.groupMeters = registry -> {
            bindGroup(raft, registry);
            bindBackupAge(raft.dialect() == Dialect.NATIVE, raft::lastBackup, registry);
            EffectMeters.bind(raft, registry, this.tags, registrations);
        };
    }

    /**
     * Creates metrics for a host. Log and election metrics are summed over the groups of each type, and tagged with
     * {@code type}. Additional gauges count the groups in each state. All other metrics describe the host as a member
     * of the internal Raft group that all hosts form.
     *
     * @param observer the observer that was passed to the host's builder
     */
    public RaftMetrics(RaftHost host, MemberObserver observer) {
        this(host, observer, List.of());
    }

    /**
     * Creates metrics for a host, with tags that distinguish them from those of other hosts or members in the same
     * registry.
     *
     * @param observer the observer that was passed to the host's builder
     * @param tags the tags for all meters. Meters that are reported per group type overwrite a tag named {@code type}
     *     with the group type's name
     */
    public RaftMetrics(RaftHost host, MemberObserver observer, Iterable<Tag> tags) {
        this.member = MonitoredMemberOrHost.of(host);
        this.observer = observer;
        this.tags = Tags.of(tags);
        this.status = new MemberStatusCache(member);
        GroupTypeMeters types = new GroupTypeMeters(host, this.tags);
        this.groupMeters = registry -> {
            types.bindTo(registry, registrations);
            bindBackupAge(true, host::lastBackup, registry);
            new PlacementMeters(() -> leadsHosts(host), observer.placementOf(host), System::nanoTime)
                    .bindTo(registry, this.tags, registrations);
            EffectMeters.bind(host, registry, this.tags, registrations);
            EntityReadMeters.bind(registry, this.tags, registrations);
        };
        observer.observeHost();
    }

    private static boolean leadsHosts(RaftHost host) {
        return host.members().stream().anyMatch(each -> each.id() == host.id() && each.role() == Member.Role.LEADER);
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        gauge(
                "etcd.server.has.leader",
                "1 while this member knows a leader. At 0 it can serve nothing but stale reads.",
                now -> now.leader() != 0 ? 1 : 0,
                0,
                registry);
        gauge(
                "etcd.server.is.leader",
                "1 while this member leads. The sum over all members is 1, except during an election.",
                now -> now.leader() == now.id() ? 1 : 0,
                0,
                registry);

        gauge(
                "coracle.outstanding.writes",
                "Writes that wait for the disk of the log. A number that does not fall means that the disk hangs.",
                now -> now.activity().outstandingWrites(),
                Double.NaN,
                registry);
        counter(
                "coracle.automatic.removals",
                "The unreachable members that this member has removed as leader, because of removeLostAfter.",
                last -> last.activity().automaticRemovals(),
                registry);
        groupMeters.accept(registry);
        bindVitals(registry);
        bindVersions(registry);

        PeerMeters peers = new PeerMeters(member.id().getAsLong(), status, observer, registry, tags);
        observer.add(new RaftOperationMeters(registry, tags), peers, member);
        registrations.add(() -> observer.remove(peers));
    }

    /** Registers the meters that exist only for a standalone member, and not for a host. */
    private void bindGroup(Raft<?, ?, ?> raft, MeterRegistry registry) {
        for (GroupMeterDefinition meter : GroupMeterDefinition.ALL) {
            if (meter.isCounter()) {
                counter(meter.name(), meter.description(), meter.value(), registry);
            } else {
                gauge(meter.name(), meter.description(), meter.value(), Double.NaN, registry);
            }
        }
        gauge(
                "coracle.open.request.bytes",
                "The size of pending requests. At maxPendingBytes the member refuses further requests as overloaded.",
                now -> now.activity().openRequestBytes(),
                Double.NaN,
                registry);
        for (RaftException.Kind kind : RaftException.Kind.values()) {
            // Register no counter for the failure kind APPLICATION, because it occurs only for queries and never for
            // commands.
            if (kind != RaftException.Kind.APPLICATION) {
                counter(
                        "etcd.server.proposals.failed",
                        "Commands of this member's application that failed, by the kind of the RaftException.",
                        last -> last.activity().failedCommands().getOrDefault(kind, 0L),
                        registry,
                        Tag.of("kind", kind.name().toLowerCase(Locale.ROOT)));
            }
        }
        counter(
                "etcd.server.read.indexes.failed",
                "Reads of this member's application that failed, usually because there was no leader.",
                last -> last.activity().failedReads(),
                registry);

        gauge(
                "coracle.application.version.lowest",
                "The lowest application version among the members. Commands of a higher one are refused.",
                now -> raft.lowestApplicationVersion(),
                Double.NaN,
                registry);
        gauge(
                "coracle.application.version.required",
                "The application version that the cluster's data needs. A member cannot be rolled back below it.",
                now -> raft.requiredApplicationVersion(),
                Double.NaN,
                registry);
    }

    private void bindVitals(MeterRegistry registry) {
        gauge(
                "coracle.voters",
                "The voters of the cluster, whether they run or not.",
                now -> now.configuration().voters().size(),
                Double.NaN,
                registry);
        gauge(
                "coracle.tolerated.failures",
                "On the leader, how many more voters may fail. Voters that are unresponsive or store entries"
                        + " late count as failed.",
                now -> ifKnown(now.activity().vitals().toleratedFailures()),
                Double.NaN,
                registry);
        gauge(
                "coracle.disk.free.bytes",
                "The free space on the disk of the log.",
                now -> ifKnown(now.activity().vitals().usableBytes()),
                Double.NaN,
                registry);
        gauge(
                "coracle.certificate.expiry.timestamp.seconds",
                "When this member's certificate or one of its signers expires, in seconds since 1970.",
                now -> ifKnown(member.certificateExpiry()
                        .get()
                        .map(Instant::getEpochSecond)
                        .orElse(-1L)),
                Double.NaN,
                registry);
    }

    private void bindBackupAge(boolean hasBackups, Supplier<Optional<Instant>> last, MeterRegistry registry) {
        gauge(
                "coracle.backup.age.seconds",
                "The time since a backup of the whole cluster was completed; infinite if none is known.",
                now -> hasBackups
                        ? last.get().map(RaftMetrics::secondsSince).orElse(Double.POSITIVE_INFINITY)
                        : Double.NaN,
                Double.NaN,
                registry);
    }

    private static double secondsSince(Instant time) {
        return Math.max(0, Duration.between(time, Instant.now()).toMillis()) / 1e3;
    }

    private static double ifKnown(long value) {
        return value < 0 ? Double.NaN : (double) value;
    }

    private void bindVersions(MeterRegistry registry) {
        Module module = Raft.class.getModule();
        Optional<String> version = module.isNamed()
                ? module.getDescriptor().rawVersion()
                : Optional.ofNullable(Raft.class.getPackage().getImplementationVersion());
        registrations.add(
                registry,
                Gauge.builder("coracle.version.info", () -> 1)
                        .description(
                                "Always 1. The tags have this member's versions of Coracle and of the application.")
                        .tags(tags)
                        .tag("framework.version", version.orElse("unknown"))
                        .tag(
                                "application.version",
                                Integer.toString(member.applicationVersion().getAsInt()))
                        .register(registry));
    }

    /**
     * Registers a gauge whose value comes from the member's status.
     *
     * @param otherwise the value to report if the member has stopped or does not respond
     */
    private void gauge(
            String name,
            String description,
            ToDoubleFunction<RaftStatus> value,
            double otherwise,
            MeterRegistry registry) {
        registrations.add(
                registry,
                Gauge.builder(name, status, latest -> {
                            RaftStatus now = latest.get();
                            return now == null ? otherwise : value.applyAsDouble(now);
                        })
                        .description(description)
                        .tags(tags)
                        .strongReference(true)
                        .register(registry));
    }

    private void counter(
            String name, String description, ToDoubleFunction<RaftStatus> value, MeterRegistry registry, Tag... more) {
        // Micrometer holds only a weak reference to a meter's source object. Capture the status cache in the lambda, so
        // that it is not garbage collected.
        MemberStatusCache held = status;
        registrations.add(
                registry,
                FunctionCounter.builder(name, held, latest -> {
                            RaftStatus last = held.getLastKnown();
                            return last == null ? 0 : value.applyAsDouble(last);
                        })
                        .description(description)
                        .tags(tags.and(more))
                        .register(registry));
    }

    /**
     * Removes this member's meters from all registries. Call this method before another member registers meters with
     * the same names, because a registry would otherwise keep the old meters. Timers stay registered, because they
     * cover the whole process.
     */
    @Override
    public void close() {
        registrations.removeAll();
    }
}
