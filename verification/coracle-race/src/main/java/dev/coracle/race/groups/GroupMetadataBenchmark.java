package dev.coracle.race.groups;

import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupDeclaration;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.GroupMetadataMap;
import dev.coracle.internal.hosts.catalogue.ImmutableGroupProperties;
import dev.coracle.internal.hosts.planner.HostPlacementInfo;
import dev.coracle.internal.hosts.planner.HostResourceReport;
import dev.coracle.internal.hosts.planner.HostZonesAndCapacities;
import dev.coracle.internal.hosts.planner.PlacementPlanner;
import dev.coracle.raft.ConfState;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Measures the cost of the metadata updates for creating and deleting one Raft group in a cluster of 32 hosts. The time
 * covers choosing the group's hosts, applying the log entries, and finding the changed records. No replicas are
 * started, because the heartbeats of thousands of groups would dominate the measurement.
 */
final class GroupMetadataBenchmark {
    private static final List<Long> HOSTS =
            LongStream.rangeClosed(1, GroupCatalogueState.MAX_HOSTS).boxed().toList();
    private static final ImmutableGroupProperties TRAITS = new ImmutableGroupProperties("tenant", "", false);
    private static final int TURNS = 21;
    private static final int CYCLES = 200;

    private final List<GroupCatalogue> catalogues =
            Stream.generate(GroupCatalogue::new).limit(HOSTS.size()).toList();
    private final HostZonesAndCapacities survey = new HostZonesAndCapacities(
            HOSTS,
            HOSTS.stream()
                    .collect(Collectors.toMap(
                            id -> id,
                            id -> new HostPlacementInfo(
                                    id,
                                    "",
                                    "",
                                    Map.of(TRAITS.type(), 3),
                                    "",
                                    Set.of(),
                                    Set.of(),
                                    List.of(),
                                    HostResourceReport.UNKNOWN,
                                    Map.of(),
                                    List.of(),
                                    Set.of()))),
            Map.of());

    private GroupMetadataBenchmark(int groups) {
        catalogues.forEach(catalogue -> catalogue.follow(new ConfState(HOSTS, List.of(), List.of(), List.of(), false)));
        IntStream.range(1, groups).forEach(number -> create());
    }

    /**
     * Returns two median times, in microseconds, for creating and deleting a group. The first is for a cluster with 20
     * groups, and the second for one with the maximum number of groups. The two cases are measured alternately.
     */
    static double[] compare() {
        List<GroupMetadataBenchmark> sizes =
                List.of(new GroupMetadataBenchmark(20), new GroupMetadataBenchmark(GroupCatalogueState.MAX_GROUPS));
        double[][] micros = new double[sizes.size()][TURNS];
        for (int turn = 0; turn < TURNS; turn++) {
            for (int size = 0; size < sizes.size(); size++) {
                micros[size][turn] = sizes.get(size).time();
            }
        }
        return Stream.of(micros)
                .mapToDouble(turns -> DoubleStream.of(turns).sorted().toArray()[TURNS / 2])
                .toArray();
    }

    private double time() {
        long beginNanos = System.nanoTime();
        for (int i = 0; i < CYCLES; i++) {
            GroupMetadata metadata = create();
            apply(new GroupCatalogueCommand.Delete(metadata.name(), metadata.id(), true, false, 0, 0));
            apply(new GroupCatalogueCommand.Dropped(metadata.hosts().stream()
                    .map(host -> new GroupCatalogueCommand.Dropped.Stop(metadata.name(), metadata.id(), host, 3))
                    .toList()));
        }
        return (System.nanoTime() - beginNanos) / 1e3 / CYCLES;
    }

    private GroupMetadata create() {
        GroupCatalogueState state = catalogues.get(0).state();
        String name = "tenant-" + state.nextGroup();
        apply(new GroupCatalogueCommand.Create(
                new GroupCatalogueCommand.Declare(List.of(new GroupDeclaration(name, 0, TRAITS, 0)), 1),
                Map.of(name, new PlacementPlanner(state, survey).placeNow(name, TRAITS.type(), 3)),
                state.nextKey()));
        return catalogues.get(0).state().require(name);
    }

    private void apply(GroupCatalogueCommand command) {
        byte[] entry = GroupCatalogueCommand.CODEC.encode(command);
        for (GroupCatalogue catalogue : catalogues) {
            GroupMetadataMap before = catalogue.state().groups();
            String result = catalogue.apply(GroupCatalogueCommand.CODEC.decode(entry));
            if (!result.equals(GroupCatalogue.ACCEPTED)
                    || catalogue.state().groups().changedSince(before).size() > 1) {
                throw new IllegalStateException(command + " has ended with \"" + result + "\"");
            }
        }
    }
}
