package dev.coracle.scenarios.operations;

import dev.coracle.GroupStatus;
import dev.coracle.HostClient;
import dev.coracle.HostStatus;
import dev.coracle.Member;
import dev.coracle.PlacementStatus;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.RaftStatus;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * Manages the hosts of one cluster: their startup configuration, and the client through which the operator administers
 * them. Thread-safe.
 */
final class ClusterHostManager implements AutoCloseable {
    private static final int REQUEST_TICKS = 100;

    /** The status of one replica, as reported by its host. */
    record Sighting(int machine, long host, GroupStatus status) {
        boolean hasStopped() {
            return status.state() == GroupStatus.State.STOPPED;
        }

        boolean withholdsEffects() {
            return status.warnings().toString().contains("withholds its effects");
        }

        String problem() {
            return status.problem().orElse("");
        }
    }

    private record Place(int machine, String group) {}

    private final TestClusterMachines site;
    private final ApplicationUnderTest business;
    private final ConditionPoller waiting;
    private final List<String> skips = new CopyOnWriteArrayList<>();
    private final Map<Integer, UnaryOperator<RaftHostBuilder>> modes = new ConcurrentHashMap<>();
    private final Map<Place, World.Replica> replicas = new ConcurrentHashMap<>();
    private final Set<World.Replica> damaged = ConcurrentHashMap.newKeySet();
    private volatile ApplicationRelease release = new ApplicationRelease(0, 0, 0);
    private volatile HostClient client;
    private volatile boolean hadMistake;

    ClusterHostManager(TestClusterMachines site, ApplicationUnderTest business, ConditionPoller waiting) {
        this.site = site;
        this.business = business;
        this.waiting = waiting;
        client = openClient(addresses());
    }

    private HostClient openClient(List<String> addresses) {
        return FrameworkAccess.get()
                .open(HostClient.builder().addresses(addresses).requestTimeout(requestTimeout()), site.world());
    }

    Duration requestTimeout() {
        return site.tick().multipliedBy(REQUEST_TICKS);
    }

    List<Integer> machines() {
        return IntStream.range(0, site.machines()).boxed().toList();
    }

    List<String> addresses() {
        return machines().stream().map(site::address).toList();
    }

    HostClient client() {
        return client;
    }

    ApplicationRelease release() {
        return release;
    }

    /** Sets the application release that each host runs after its next {@link #restart}. */
    void setRelease(ApplicationRelease next) {
        release = next;
        hadMistake |= next.mistake() != 0;
    }

    boolean hadMistake() {
        return hadMistake;
    }

    void addSkip(String entry) {
        skips.add(entry);
    }

    /** Bootstraps a new cluster with all hosts as its initial members. */
    void found() {
        List<Member> members = machines().stream()
                .map(machine -> Member.voter(machine + 1, site.address(machine)))
                .toList();
        machines().forEach(machine -> start(machine, builder -> builder.members(members)));
        machines().forEach(this::awaitReady);
    }

    /**
     * Starts a host that joins the cluster, and waits until it is ready.
     *
     * @param replaces the ID of the lost host that the new host replaces, or 0
     */
    void join(int machine, long replaces) {
        beginJoin(machine, replaces);
        awaitReady(machine);
    }

    void beginJoin(int machine, long replaces) {
        String[] others = machines().stream()
                .filter(other -> other != machine)
                .map(site::address)
                .toArray(String[]::new);
        start(
                machine,
                builder -> replaces == 0
                        ? builder.join(others)
                        : builder.join(others).replaces(replaces));
    }

    void start(int machine, UnaryOperator<RaftHostBuilder> mode) {
        modes.put(machine, mode);
        ApplicationRelease deployed = release;
        List<String> skipped = List.copyOf(skips);
        site.note("machine " + machine + " starts " + deployed + ", and skips " + skipped);
        site.start(
                machine,
                world -> FrameworkAccess.get().start(mode.apply(builder(machine, deployed, skipped)), world),
                (replica, started) -> {
                    replicas.put(new Place(machine, replica.group()), replica);
                    business.onReplica(replica, started, damaged.contains(replica));
                });
    }

    private RaftHostBuilder builder(int machine, ApplicationRelease deployed, List<String> skipped) {
        RaftHostBuilder builder = RaftHost.builder()
                .raftAddress(site.address(machine))
                .dataDirectory(site.directory(machine))
                .segmentBytes(1 << 18)
                .tickInterval(site.tick())
                .heartbeatTicks(3)
                .requestTimeout(requestTimeout())
                .applicationVersion(deployed.version());
        skipped.forEach(builder::skipEntry);
        business.configure(builder, deployed);
        return builder;
    }

    /**
     * Starts a temporary single-host cluster with the given release on the first machine, without clients or an audit.
     * Then stops and wipes that cluster, and returns the status that its groups had.
     */
    List<GroupStatus> tryAlone(ApplicationRelease tried) {
        replaceClient(List.of(site.address(1)));
        site.start(
                0,
                world -> FrameworkAccess.get().start(builder(0, tried, skips).bootstrap(), world),
                (replica, started) -> {});
        waiting.call("the start of machine 0", () -> site.within(0, RaftHost::id));
        waiting.pause(30);
        HostStatus status = waiting.call("the status of machine 0", () -> site.within(0, host -> host.status()));
        waiting.get(site.stop(0));
        wipeAll();
        return status.groups();
    }

    void restart(int machine) {
        waiting.get(site.stop(machine));
        start(machine, Objects.requireNonNull(modes.get(machine)));
    }

    void awaitReady(int machine) {
        waiting.untilNone("the start of machine " + machine, () -> unready(machine));
    }

    /**
     * Returns the status of the host on a machine as a one-element list if that host is not ready. Returns an empty
     * list if the host is ready.
     */
    List<RaftStatus> unready(int machine) {
        RaftStatus status =
                waiting.get(site.within(machine, host -> host.memberStatus().join()));
        return status.isReady() ? List.of() : List.of(status);
    }

    void stopAll() {
        machines().stream().map(site::stop).toList().forEach(waiting::get);
    }

    /** Wipes the data directories of all hosts, which must be stopped, and opens a new admin client. */
    void wipeAll() {
        machines().forEach(site::wipe);
        damaged.clear();
        replaceClient(addresses());
    }

    private void replaceClient(List<String> addresses) {
        HostClient old = client;
        client = openClient(addresses);
        old.close();
    }

    long idOf(int machine) {
        return waiting.call("asking machine " + machine + " for its id", () -> site.within(machine, RaftHost::id));
    }

    /** Returns the status of all replicas on the hosts that respond. */
    List<Sighting> sightings() {
        List<Sighting> found = new ArrayList<>();
        for (int machine : machines()) {
            HostStatus status = waiting.get(client.status(Member.voter(1, site.address(machine)))
                    .exceptionally(silence -> new HostStatus(0, List.of(), List.of())));
            status.groups().forEach(group -> found.add(new Sighting(machine, status.id(), group)));
        }
        return found;
    }

    List<Sighting> sightings(String group) {
        return sightings().stream()
                .filter(each -> each.status.name().equals(group))
                .toList();
    }

    /** Returns the cluster ID of a group's newest replica on any machine, or 0 if there is none. */
    long clusterIdOf(String group) {
        return replicas.values().stream()
                .filter(replica -> replica.group().equals(group))
                .max(Comparator.comparingLong(World.Replica::key).thenComparingLong(World.Replica::clusterId))
                .map(World.Replica::clusterId)
                .orElse(0L);
    }

    /** Marks a replica as damaged, so that it fails whenever it starts, until {@code endDamage} is called. */
    void damage(Sighting replica) {
        damaged.add(Objects.requireNonNull(replicas.get(new Place(replica.machine, replica.status.name()))));
    }

    /** Undoes {@code damage} for all replicas of a group, so that their future starts succeed. */
    void endDamage(String group) {
        damaged.removeIf(replica -> replica.group().equals(group));
    }

    /** Waits until each group has all its replicas, and no replica is being moved. */
    void awaitPlacement() {
        waiting.untilNone("placement", () -> {
            PlacementStatus status = waiting.get(client.placement());
            return status.isSettled() ? List.of() : List.of(status.moving(), status.planned(), status.obstacles());
        });
    }

    @Override
    public void close() {
        client.close();
    }
}
