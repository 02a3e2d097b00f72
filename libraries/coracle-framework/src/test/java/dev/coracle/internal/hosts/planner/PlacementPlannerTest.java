package dev.coracle.internal.hosts.planner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.PlacementStatus;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Rearrange;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Settle;
import dev.coracle.internal.hosts.catalogue.GroupDeclaration;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ImmutableGroupProperties;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.hosts.root.HostPlacementInfoCollector;
import dev.coracle.internal.hosts.status.PlacementStatusCodec;
import dev.coracle.internal.hosts.status.SerializablePlacementDetails.GroupSize;
import dev.coracle.internal.hosts.status.SerializablePlacementDetails.HostRoom;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.raft.ConfState;
import dev.coracle.testsupport.Mutations;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The planner with the real catalogue, and with groups that carry out each step at once. */
@Tag("slow")
class PlacementPlannerTest {
    private final GroupCatalogue catalogue = new GroupCatalogue();

    /** The zone of each member. */
    private final Map<Long, String> zones = new TreeMap<>();

    private final Map<String, Integer> replicaCounts = new TreeMap<>();
    private final Set<Long> learners = new HashSet<>();
    private final Set<Long> silent = new HashSet<>();
    private final Set<Long> full = new HashSet<>();
    private final Set<Long> withoutTypes = new HashSet<>();
    private String leaderZone = "";
    private final Set<Long> leaderless = new HashSet<>();
    private final List<FailedReplicaMove> failures = new ArrayList<>();

    /** The heaps of the hosts that report figures, in MiB. Each replica takes 30. */
    private final Map<Long, Long> heaps = new TreeMap<>();

    private void addHosts(String... hostZones) {
        for (String zone : hostZones) {
            zones.put(zones.keySet().stream().mapToLong(id -> id).max().orElse(0) + 1, zone);
        }
        follow();
    }

    private void follow() {
        catalogue.follow(new ConfState(
                zones.keySet().stream().filter(id -> !learners.contains(id)).toList(),
                List.of(),
                List.of(),
                List.of(),
                false));
    }

    private Collection<GroupMetadata> rows() {
        return catalogue.state().groups().values();
    }

    private HostZonesAndCapacities survey() {
        Map<Long, HostPlacementInfo> profiles = new TreeMap<>();
        Set<Long> all = rows().stream()
                .map(GroupMetadata::id)
                .filter(id -> !leaderless.contains(id))
                .collect(Collectors.toSet());
        zones.forEach((id, zone) -> profiles.put(
                id,
                new HostPlacementInfo(
                        id,
                        zone,
                        leaderZone,
                        withoutTypes.contains(id) ? Map.of() : replicaCounts,
                        full.contains(id) ? "it is full" : "",
                        all,
                        Set.of(),
                        List.of(),
                        figures(id),
                        zones,
                        id == 1 ? failures : List.of(),
                        Set.of())));
        profiles.keySet().removeAll(silent);
        return new HostZonesAndCapacities(List.copyOf(zones.keySet()), profiles, zones);
    }

    private HostResourceReport figures(long host) {
        Map<Long, GroupSize> sizes = catalogue.state().groupsOn(host).stream()
                .filter(group -> group.target() != host)
                .collect(Collectors.toMap(GroupMetadata::id, group -> new GroupSize(30 << 20, 30 << 20)));
        return heaps.containsKey(host)
                ? new HostResourceReport(
                        new HostRoom(heaps.get(host) << 20, sizes.size() * 30L << 20, -1),
                        sizes,
                        Map.of(),
                        Set.of(),
                        learners.contains(host))
                : HostResourceReport.UNKNOWN;
    }

    private PlacementStatus status() {
        return new PlacementStatusBuilder(catalogue.state(), survey(), planner().plan(Map.of()), false)
                .status(List.of(), group -> Duration.ofSeconds(1));
    }

    private PlacementPlanner planner() {
        return new PlacementPlanner(catalogue.state(), survey());
    }

    private void declare(String name, int shards, int replicas) {
        replicaCounts.put(name, replicas);
        GroupDeclaration declared =
                new GroupDeclaration(name, shards, new ImmutableGroupProperties(name, "", false), 0);
        GroupCatalogueCommand.Declare declare = new GroupCatalogueCommand.Declare(List.of(declared), 1);
        apply(
                replicas == 0
                        ? declare
                        : new GroupCatalogueCommand.Place(declare, planner().place(declared, replicas)));
    }

    private void apply(GroupCatalogueCommand command) {
        assertThat(catalogue.apply(command)).isEqualTo(GroupCatalogue.ACCEPTED);
    }

    /** Carries out the plans until nothing is left, and returns how many replicas were added. */
    private long settle() {
        long firstKey = catalogue.state().nextKey();
        for (int round = 0; ; round++) {
            assertThat(round).isLessThan(1_000);
            rows().forEach(this::complete);
            List<Rearrange.Step> steps = planner().plan(Map.of()).due();
            if (steps.isEmpty()) {
                return catalogue.state().nextKey() - firstKey;
            }
            apply(new Rearrange(steps));
            assertThat(rows().stream()
                            .filter(group -> group.target() != 0)
                            .collect(Collectors.groupingBy(GroupMetadata::target, Collectors.counting()))
                            .values())
                    .allMatch(count -> count <= 2);
        }
    }

    private void complete(GroupMetadata group) {
        apply(new Settle(group.replicas().stream()
                .filter(replica -> replica.leaving()
                        ? group.assignment() != null
                                && group.staying().size() >= group.assignment().minVoters()
                        : replica.host() == group.target())
                .map(replica -> new Settle.Report(group.name(), replica.key(), replica.leaving()))
                .toList()));
    }

    private List<Integer> shares() {
        return zones.keySet().stream()
                .map(id -> catalogue.state().groupsOn(id).size())
                .toList();
    }

    private List<Long> leaders() {
        return zones.keySet().stream()
                .map(id -> rows().stream()
                        .filter(group -> group.leaderHost() == id)
                        .count())
                .toList();
    }

    @Test
    void growingMovesOnlyWhatMustMove() {
        addHosts("", "", "");
        declare("carts", 96, 3);
        assertThat(settle()).isZero();

        addHosts("", "", "");
        assertThat(settle()).isEqualTo(144);
        assertThat(shares()).containsOnly(48);
        assertThat(leaders()).containsOnly(16L);
    }

    @Test
    void aNewHostGetsItsShareOfSingleGroups() {
        addHosts("", "", "");
        IntStream.range(0, 8).forEach(number -> declare("type" + number, 0, 3));
        addHosts("");
        settle();
        assertThat(shares()).containsOnly(6);
    }

    @Test
    void zonesComeBeforeEvenness() {
        addHosts("a", "a", "a", "b");
        declare("carts", 12, 3);
        addHosts("c");
        leaderZone = "b";
        settle();
        assertThat(shares()).containsExactly(4, 4, 4, 12, 12);
        assertThat(leaders()).containsExactly(0L, 0L, 0L, 12L, 0L);
    }

    @Test
    void leadersSpreadToAHostThatSharesNoGroupWithTheBusiest() {
        addHosts("a");
        declare("carts", 4, 3);
        addHosts("b", "c");
        settle();
        addHosts("a");
        settle();
        assertThat(leaders()).containsOnly(1L);
    }

    @Test
    void aSilentHostIsNotReplacedAndAFullOneGetsNothing() {
        addHosts("", "", "");
        declare("carts", 8, 3);
        addHosts("", "");
        silent.add(1L);
        full.add(4L);
        assertThat(settle()).isZero();

        learners.add(1L);
        follow();
        settle();
        assertThat(shares()).containsExactly(0, 8, 8, 0, 8);
        assertThatThrownBy(() -> planner().move(catalogue.state().group("carts/0"), 2, 4))
                .hasMessageContaining("host 4 has no capacity: it is full");
    }

    @Test
    void aJoiningHostReplacesTheAdviceToAddOne() {
        addHosts("", "", "");
        declare("carts", 2, 3);
        learners.add(4L);
        heaps.put(4L, 100L);
        addHosts("");
        zones.remove(3L);
        follow();
        settle();
        assertThat(planner().plan(Map.of()).obstacles())
                .containsExactly("missing replicas will be created once the new host is a voter");
    }

    @Test
    void withoutASuccessorOnlyALostHostIsGivenUp() {
        addHosts("", "", "");
        declare("carts", 2, 3);
        learners.add(3L);
        follow();
        settle();
        assertThat(shares()).containsExactly(2, 2, 2);
        assertThat(planner().plan(Map.of()).obstacles()).hasSize(2).allMatch(text -> text.contains("add one"));

        zones.remove(3L);
        settle();
        assertThat(catalogue.state().groupsOn(3)).isEmpty();
    }

    @Test
    void aLostHostLeavesWhileADrainedOneWaitsForASuccessor() {
        addHosts("", "", "");
        declare("orders", 0, 3);
        addHosts("");
        zones.remove(1L);
        learners.add(2L);
        follow();
        settle();
        assertThat(catalogue.state().group("orders").replicas())
                .extracting(ReplicaMetadata::host)
                .containsExactly(2L, 3L, 4L);

        addHosts("");
        settle();
        assertThat(shares()).containsExactly(0, 1, 1, 1);
    }

    @Test
    void aFailedMoveIsUndone() {
        addHosts("", "", "");
        declare("orders", 0, 3);
        addHosts("");
        apply(new Rearrange(List.of(planner().move(catalogue.state().group("orders"), 1, 4))));
        silent.add(4L);
        assertThat(planner().plan(Map.of()).due()).isEmpty();

        apply(new Rearrange(planner().plan(Map.of(1L, "silence")).due()));
        settle();
        assertThat(shares()).containsExactly(1, 1, 1, 0);
    }

    @Test
    void groupsOnEveryHostTakeANumberOnceAllHostsAnswer() {
        addHosts("", "", "", "");
        declare("carts", 8, 0);
        replicaCounts.put("carts", 3);
        silent.add(4L);
        settle();
        assertThat(catalogue.state().hasAssignments()).isFalse();

        silent.clear();
        assertThat(settle()).isZero();
        assertThat(shares()).containsOnly(6);
    }

    @Test
    void randomClustersComeToRestEvenWithinEachZone() {
        for (long seed = 1; seed <= 30; seed++) {
            new PlacementPlannerTest().changeAtRandom(new Random(seed), "seed " + seed);
        }
    }

    private void changeAtRandom(Random random, String seed) {
        addHosts("0", "1", "2");
        declare("many", 1 + random.nextInt(30), 3);
        declare("few", random.nextInt(4), 1 + random.nextInt(5));
        for (int change = 0; change < 8; change++) {
            if (zones.size() > 3 && random.nextInt(3) == 0) {
                learners.add(4L + random.nextInt(zones.size() - 3));
                follow();
            } else {
                addHosts(String.valueOf(random.nextInt(3)));
            }
            settle();
            List<Long> voters = catalogue.state().hosts();
            assertThat(rows())
                    .as(seed)
                    .allMatch(group ->
                            group.staying().size() == group.assignment().replicas()
                                    || group.hosts(false).containsAll(voters));
            List<GroupMetadata> many = rows().stream()
                    .filter(group -> group.name().startsWith("many"))
                    .toList();
            assertThat(many)
                    .as(seed)
                    .allMatch(group -> group.hosts(false).stream()
                                    .map(zones::get)
                                    .distinct()
                                    .count()
                            == 3);
            assertThat(voters.stream()
                            .collect(Collectors.groupingBy(
                                    zones::get,
                                    Collectors.summarizingLong(host -> many.stream()
                                            .filter(group -> group.replicaOn(host) != null)
                                            .count())))
                            .values())
                    .as(seed)
                    .allMatch(shares -> shares.getMax() - shares.getMin() <= 1);
        }
    }

    @Test
    void mutatedRepliesAreReadOrRefused() {
        addHosts("a", "b", "c");
        declare("carts", 4, 3);
        addHosts("a");
        heaps.put(1L, 1_000L);
        failures.add(new FailedReplicaMove(1, 4, "a reason", true));
        apply(new Rearrange(planner().plan(Map.of()).due()));
        PlacementStatus status = status();
        fuzz(status, PlacementStatusCodec.FORMAT.encode(status), PlacementStatusCodec.FORMAT::decode);
        HostPlacementInfo profile = survey().profiles().get(1L);
        fuzz(
                profile,
                HostPlacementInfoCollector.RPC.response().encode(profile),
                HostPlacementInfoCollector.RPC.response()::decode);
    }

    @Test
    void theFirstRepliesWithSizesAreStillRead() throws Exception {
        List<byte[]> replies = Files.readAllLines(Path.of("src/test/resources/placement-replies.txt")).stream()
                .map(HexFormat.of()::parseHex)
                .toList();
        HostRoom room = new HostRoom(1_000 << 20, 120 << 20, -1);

        var details = PlacementStatusCodec.FORMAT.decode(replies.get(0)).details();
        assertThat(details.rooms()).containsEntry(1L, room);
        assertThat(details.sizes()).containsEntry("carts/0", new GroupSize(30 << 20, 30 << 20));
        assertThat(details.zonesAtRisk()).containsOnlyKeys("a");
        HostPlacementInfo profile = HostPlacementInfoCollector.RPC.response().decode(replies.get(1));
        assertThat(profile.figures().room()).isEqualTo(room);
        assertThat(profile.failures()).containsExactly(new FailedReplicaMove(1, 4, "a reason", true));
        assertThat(profile.awaitingTasks()).isEmpty();

        byte[] extended = HexFormat.of()
                .parseHex(HexFormat.of()
                                .formatHex(HostPlacementInfoCollector.RPC
                                        .response()
                                        .encode(profile)) + "000000010000000000000007");
        assertThat(HostPlacementInfoCollector.RPC.response().decode(extended).awaitingTasks())
                .containsExactly(7L);
        assertThat(HostPlacementInfoCollector.RPC
                        .response()
                        .encode(HostPlacementInfoCollector.RPC.response().decode(extended)))
                .isEqualTo(extended);
    }

    private static <T> void fuzz(T value, byte[] encoded, RpcClientUtils.Decoder<T> decoder) {
        assertThat(RpcClientUtils.decoding("", decoder).apply(encoded)).isEqualTo(value);
        new Mutations(value.getClass().getSimpleName(), 1).read(encoded, 2_000, 1 << 20, bytes -> {
            try {
                return decoder.decode(bytes) != null;
            } catch (MalformedException e) {
                return false;
            }
        });
    }

    @Test
    void aSilentHostIsAFirstMemberOnlyIfNoOtherCanBe() {
        addHosts("", "", "", "");
        silent.add(1L);
        declare("a", 0, 3);
        silent.add(2L);
        declare("b", 0, 3);

        assertThat(catalogue.state().require("a").firstMembers()).containsExactly(2L, 3L, 4L);
        assertThat(catalogue.state().require("b").firstMembers()).containsExactly(1L, 3L, 4L);
        assertThat(catalogue.state().require("b").leaderHost()).isIn(3L, 4L);
    }

    @Test
    void aHostWithoutTheTypeKeepsItsPlaceUntilAnotherCanTakeIt() {
        addHosts("", "", "");
        withoutTypes.add(3L);
        declare("a", 0, 3);
        full.add(3L);
        declare("b", 0, 3);
        assertThat(catalogue.state().require("a").firstMembers()).containsExactly(1L, 2L, 3L);
        assertThat(catalogue.state().require("b").firstMembers()).containsExactly(1L, 2L);

        PlacementPlan plan = planner().plan(Map.of());
        assertThat(plan.due()).isEmpty();
        assertThat(plan.obstacles()).hasSize(2).allMatch(text -> text.contains("host 3 has no type"));

        addHosts("");
        settle();
        assertThat(shares()).containsExactly(2, 2, 0, 2);
    }

    @Test
    void aMoveMustFitBesideThoseUnderWayAndAHostWithoutFiguresTakesAny() {
        addHosts("", "", "");
        declare("carts", 4, 3);
        addHosts("");
        heaps.putAll(Map.of(1L, 1_000L, 4L, 50L));
        assertThatThrownBy(() -> new PlacementPlanner(catalogue.state().withHosts(List.of(1L, 2L, 4L)), survey())
                        .requireRoomFor(List.of(3L)))
                .hasMessageContaining("\"carts/1\" fits on no other host");
        apply(new Rearrange(planner().plan(Map.of()).due()));
        assertThatThrownBy(() -> planner().move(catalogue.state().require("carts/3"), 1, 4))
                .hasMessageContainingAll("no capacity for 30 MiB in its heap", "incoming replicas need 30 MiB");
        settle();
        assertThat(shares()).endsWith(1);
        assertThat(status().isSettled()).isTrue();
        heaps.remove(4L);
        settle();
        assertThat(shares()).containsOnly(3);
    }

    @Test
    void missingCopiesComeBeforeEvenness() {
        addHosts("", "", "", "");
        declare("carts", 8, 3);
        addHosts("", "", "", "", "");
        zones.remove(1L);
        follow();
        PlacementPlan plan = planner().plan(Map.of());
        assertThat(plan.due()).hasSize(6).allMatch(step -> step.expected().replicaOn(1) != null);
        assertThat(plan.reasons()).containsValues("host 1 was removed", "the hosts' shares are uneven");
        apply(new Rearrange(plan.due()));
        assertThat(planner().plan(Map.of()).due()).isEmpty();
    }

    @Test
    void aFailedMoveKeepsOnlyItsGroupFromTheHost() {
        addHosts("", "", "");
        declare("carts", 4, 3);
        addHosts("");
        failures.add(new FailedReplicaMove(1, 4, "its new replica has stopped", true));
        settle();
        assertThat(catalogue.state().groupsOn(4)).extracting(GroupMetadata::id).containsOnly(2L, 3L, 4L);
        assertThat(status().isSettled()).isTrue();
    }

    @Test
    void aZoneAtRiskIsAWarningAndNoObstacle() {
        addHosts("a", "b", "c");
        declare("orders", 0, 3);
        assertThat(status().details().warnings()).isEmpty();
        addHosts("a");
        assertThat(status().details().zonesAtRisk()).isEqualTo(Map.of("a", List.of()));
        learners.add(3L);
        follow();
        settle();
        assertThat(status().details().zonesAtRisk()).isEqualTo(Map.of("a", List.of("orders")));
        assertThat(status().details().warnings())
                .singleElement()
                .asString()
                .startsWith("the loss of zone a would stop \"orders\"");
        assertThat(status().isSettled()).isTrue();
    }

    @Test
    void mistakenZonesAreWarnings() {
        addHosts("a", "A", "");
        leaderZone = "b";
        assertThat(status().details().warnings().toString())
                .contains("[3] have no zone", "differ only in case", "leaderZone: \"b\" has no effect");
    }

    @Test
    void aMoveWithoutALeaderAndAHostWithoutAVoteAreObstacles() {
        addHosts("", "", "");
        declare("orders", 0, 3);
        learners.add(5L);
        heaps.put(5L, 100L);
        addHosts("", "");
        apply(new Rearrange(List.of(planner().move(catalogue.state().require("orders"), 1, 4))));
        silent.addAll(List.of(1L, 2L));
        leaderless.add(1L);
        assertThat(status().obstacles().toString())
                .contains(
                        "\"orders\" has a move that cannot complete: it has no leader",
                        "host 5 cannot become a voter or receive");
    }

    @Test
    void ofTwoDrainedHostsTheOneInTheTargetsZoneLeavesFirst() {
        addHosts("a", "b", "c");
        declare("orders", 0, 3);
        learners.addAll(List.of(1L, 2L));
        addHosts("a", "b");
        assertThat(planner().plan(Map.of()).due().get(0).layout().hosts()).containsExactly(2L, 3L, 4L);
    }
}
