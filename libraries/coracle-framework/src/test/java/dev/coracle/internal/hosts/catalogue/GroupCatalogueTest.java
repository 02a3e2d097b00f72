package dev.coracle.internal.hosts.catalogue;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.raft.ConfState;
import dev.coracle.testsupport.Mutations;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GroupCatalogueTest {
    private static final ImmutableGroupProperties COUNTER =
            new ImmutableGroupProperties("counter", "application", false);
    private static final GroupCatalogueCommand DECLARE = declare(
            new GroupDeclaration("orders", 0, new ImmutableGroupProperties("store", "store", true), 2),
            new GroupDeclaration("carts", 2, COUNTER, 0));
    private static final GroupCatalogueCommand FORGET = new GroupCatalogueCommand.Forget(List.of(3L));

    private final GroupCatalogue catalogue = new GroupCatalogue();

    private static GroupCatalogueCommand declare(GroupDeclaration... declarations) {
        return new GroupCatalogueCommand.Declare(List.of(declarations), 7);
    }

    private void voters(Long... ids) {
        catalogue.follow(new ConfState(List.of(ids), List.of(), List.of(), List.of(), false));
    }

    private GroupCatalogueState sample() {
        voters(1L, 2L, 3L);
        assertEquals(GroupCatalogue.ACCEPTED, catalogue.apply(DECLARE));
        voters(1L, 2L, 4L);
        catalogue.apply(FORGET);
        return catalogue.state();
    }

    @Test
    void repeatedCommandsChangeNothing() {
        GroupCatalogueState before = sample();
        assertEquals(GroupCatalogue.ACCEPTED, catalogue.apply(DECLARE));
        assertEquals(GroupCatalogue.ACCEPTED, catalogue.apply(FORGET));
        assertEquals(before, catalogue.state());
    }

    @Test
    void refusedDeclarationCreatesNothing() {
        GroupCatalogueState before = sample();
        Map.of(
                        new GroupDeclaration("carts", 3, COUNTER, 0), "is a set of 2 shards",
                        new GroupDeclaration("carts", 0, COUNTER, 0), "declared as a single group",
                        new GroupDeclaration("orders", 0, COUNTER, 0), "has the type \"store\"",
                        new GroupDeclaration("carts", 2, new ImmutableGroupProperties("counter", "store", false), 0),
                                "as a store",
                        new GroupDeclaration(
                                        "carts", 2, new ImmutableGroupProperties("counter", "application", true), 0),
                                "on disk",
                        new GroupDeclaration("new", 0, COUNTER, 0), "declared twice",
                        new GroupDeclaration("many", 253, COUNTER, 0), "at most 256")
                .forEach((declared, reason) -> {
                    String result = catalogue.apply(declare(new GroupDeclaration("new", 0, COUNTER, 0), declared));
                    assertTrue(result.contains(reason), result);
                    assertEquals(before, catalogue.state());
                });
    }

    @Test
    void returningHostKeepsItsReplicaOrGetsANewMember() {
        assertEquals(new ReplicaMetadata(3, 6, true), sample().group("carts/0").replicaOn(3));
        voters(1L, 2L, 3L, 4L);
        assertEquals(
                new ReplicaMetadata(3, 6, false),
                catalogue.state().group("carts/0").replicaOn(3));
        GroupMetadata orders = catalogue.state().group("orders");
        assertEquals(new ReplicaMetadata(2L << 32 | 3, 13, false), orders.replicaOn(3));
        assertEquals(List.of(1L, 2L, 3L), orders.firstMembers());
    }

    @Test
    void firstAndSecondLeadersAreSpreadEvenly() {
        voters(1L, 2L, 3L, 4L);
        catalogue.apply(declare(new GroupDeclaration("carts", 240, COUNTER, 0)));
        Map<List<Long>, Long> pairs = catalogue.state().groups().values().stream()
                .collect(Collectors.groupingBy(group -> group.leaderOrder().subList(0, 2), Collectors.counting()));
        assertEquals(12, pairs.size());
        pairs.values().forEach(count -> assertEquals(20, count));
    }

    private static byte[] fixture(int version, String name) throws IOException {
        try (InputStream in = GroupCatalogueTest.class.getResourceAsStream("/catalogue-" + version + "/" + name)) {
            return in.readAllBytes();
        }
    }

    @Test
    void readsAndWritesItsFixtures() throws IOException {
        GroupCatalogue restored = new GroupCatalogue();
        restored.restore(new ByteArrayInputStream(fixture(1, "snapshot")));
        assertEquals(sample(), restored.state());
        assertArrayEquals(fixture(1, "snapshot"), restored.state().encode());
        assertEquals(DECLARE, GroupCatalogueCommand.CODEC.decode(fixture(1, "declare")));
        assertEquals(FORGET, GroupCatalogueCommand.CODEC.decode(fixture(1, "forget")));
    }

    /** Applies one command of each kind that needs the level of placement, and returns them. */
    private List<GroupCatalogueCommand> assign() {
        sample();
        List<GroupCatalogueCommand> commands = new ArrayList<>();
        Consumer<GroupCatalogueCommand> apply = command -> {
            assertEquals(GroupCatalogue.ACCEPTED, catalogue.apply(command));
            commands.add(command);
        };
        apply.accept(new GroupCatalogueCommand.Place(
                new GroupCatalogueCommand.Declare(List.of(new GroupDeclaration("few", 0, COUNTER, 0)), 9),
                Map.of("few", new DesiredGroupHosts(List.of(1L, 2L), new ReplicaAssignment(2, 2, 2, 0)))));
        apply.accept(move(4));
        apply.accept(
                new GroupCatalogueCommand.Settle(List.of(new GroupCatalogueCommand.Settle.Report("few", 13, true))));
        apply.accept(new GroupCatalogueCommand.Pause(true));
        return commands;
    }

    private GroupCatalogueCommand move(long target) {
        return new GroupCatalogueCommand.Rearrange(List.of(new GroupCatalogueCommand.Rearrange.Step(
                catalogue.state().group("few"),
                new DesiredGroupHosts(List.of(2L, target), new ReplicaAssignment(2, 2, 2, target)))));
    }

    /** The files of {@code catalogue-2} were written when assignments were introduced. Never write them again. */
    @Test
    void readsAndWritesItsFixturesWithAssignments() throws Exception {
        List<GroupCatalogueCommand> commands = assign();
        for (int i = 0; i < commands.size(); i++) {
            assertEquals(commands.get(i), GroupCatalogueCommand.CODEC.decode(fixture(2, "command-" + i)));
        }
        assertEquals(catalogue.state(), GroupCatalogueState.decode(fixture(2, "snapshot")));
        assertArrayEquals(fixture(2, "snapshot"), catalogue.state().encode());
        assertEquals(
                List.of(new ReplicaMetadata(2, 14, false), new ReplicaMetadata(1L << 32 | 4, 15, false)),
                catalogue.state().group("few").replicas());
    }

    @Test
    void aStepForAnotherRowOrForAHostThatDoesNotVoteChangesNothing() {
        GroupCatalogueCommand outdated = assign().get(1);
        GroupCatalogueState before = catalogue.state();
        assertTrue(catalogue.apply(outdated).contains("changed meanwhile"));
        assertTrue(catalogue.apply(move(3)).contains("changed meanwhile"));
        assertEquals(before, catalogue.state());

        voters(1L, 5L);
        assertEquals(before.group("few"), catalogue.state().group("few"));
    }

    private static GroupCatalogueCommand create(String name, long firstKey) {
        return new GroupCatalogueCommand.Create(
                new GroupCatalogueCommand.Declare(List.of(new GroupDeclaration(name, 0, COUNTER, 0)), 9),
                Map.of(),
                firstKey);
    }

    private static GroupCatalogueCommand dropped(String name, long id, long host, int voters) {
        return new GroupCatalogueCommand.Dropped(
                List.of(new GroupCatalogueCommand.Dropped.Stop(name, id, host, voters)));
    }

    /** Applies each command about the life of groups, and returns them. */
    private List<GroupCatalogueCommand> live() {
        long key = sample().nextKey();
        GroupRestorePlan restorePlan =
                new GroupRestorePlan("copy", 0, 77, (key + 3) << 32 | 2, new RestoreSourceReplica(key + 3, 0), 2);
        List<GroupCatalogueCommand> commands = List.of(
                create("t", key),
                new GroupCatalogueCommand.Delete("carts", 2, false, false, 0, 0),
                dropped("carts/0", 2, 1, 3),
                new GroupCatalogueCommand.Reserve(key + 3, 1),
                new GroupCatalogueCommand.Found(
                        List.of(new GroupDeclaration("copy", 0, COUNTER, 0)), List.of(restorePlan), 5));
        commands.forEach(command -> assertEquals(GroupCatalogue.ACCEPTED, catalogue.apply(command)));
        return commands;
    }

    /** The files of {@code catalogue-3} were written when deletions were introduced. Never write them again. */
    @Test
    void readsAndWritesItsFixturesWithDeletions() throws Exception {
        List<GroupCatalogueCommand> commands = live();
        for (int i = 0; i < commands.size(); i++) {
            assertEquals(commands.get(i), GroupCatalogueCommand.CODEC.decode(fixture(3, "command-" + i)));
        }
        assertEquals(catalogue.state(), GroupCatalogueState.decode(fixture(3, "snapshot")));
        assertArrayEquals(fixture(3, "snapshot"), catalogue.state().encode());
        assertEquals(1, catalogue.state().forClients().encode()[0]);
    }

    @Test
    void aDeletionInDoubtOutlivesItsReplicasAndNeedsLevel11() throws Exception {
        voters(1L);
        catalogue.apply(create("t", 1));
        GroupCatalogueCommand delete =
                GroupCatalogueCommand.CODEC.decode(HexFormat.of().parseHex("0c0000000174000000000000000101"));
        assertEquals(new GroupCatalogueCommand.Delete("t", 1, true, true, 0, 0), delete);
        assertEquals(
                11,
                CompatibilityVersion.needed(delete, GroupCatalogueCommand.CODEC, 0, 0)
                        .level());
        catalogue.apply(delete);
        catalogue.apply(dropped("t", 1, 1, 1));

        String snapshot = "0400000001000000000000000100000000000000020000000000000002000000000000000000"
                + "0000000000000000000000010000000000000001";
        assertEquals(snapshot, HexFormat.of().formatHex(catalogue.state().encode()));
        assertEquals(
                Set.of(1L),
                GroupCatalogueState.decode(HexFormat.of().parseHex(snapshot))
                        .deletions()
                        .inDoubt());
        assertEquals(1, catalogue.state().forClients().encode()[0]);
    }

    @Test
    void aCancelledDeleteHasNoEffectUnlessItIsInDoubt() throws Exception {
        voters(1L);
        catalogue.apply(create("t", 1));
        catalogue.apply(create("u", 2));
        catalogue.apply(ofLevel11("0e0000000000000002", new GroupCatalogueCommand.CancelDeletes(2)));
        catalogue.apply(new GroupCatalogueCommand.CancelDeletes(1));
        for (long epoch = 0; epoch < 2; epoch++) {
            assertEquals(
                    GroupCatalogue.OUTDATED,
                    catalogue.apply(new GroupCatalogueCommand.Delete("t", 1, true, false, epoch, 0)));
        }
        long clusterId = catalogue.state().group("t").clusterId();
        catalogue.apply(ofLevel11(
                "0d00000001740000000000000001010000000000000002"
                        + HexFormat.of().toHexDigits(clusterId),
                new GroupCatalogueCommand.Delete("t", 1, true, false, 2, clusterId)));
        catalogue.apply(new GroupCatalogueCommand.Delete("u", 2, true, true, 0, 0));
        catalogue.apply(dropped("t", 1, 1, 1));
        catalogue.apply(dropped("u", 2, 1, 1));

        String snapshot = "0500000001000000000000000100000000000000030000000000000003000000000000000000"
                + "00000000000000000000000100000000000000020000000000000002";
        assertEquals(snapshot, HexFormat.of().formatHex(catalogue.state().encode()));
        assertEquals(
                catalogue.state(), GroupCatalogueState.decode(HexFormat.of().parseHex(snapshot)));
    }

    @Test
    void aDeleteHasNoEffectOnAGroupThatWasRestoredSince() {
        voters(1L);
        catalogue.apply(create("t", 1));
        var delete = new GroupCatalogueCommand.Delete(
                "t", 1, true, false, 0, GroupCatalogueCommand.Delete.clusterIdSum(catalogue.state(), "t"));
        catalogue.apply(new GroupCatalogueCommand.Reserve(2, 1));
        var plan = new GroupRestorePlan(
                "t", catalogue.state().group("t").clusterId(), 77, 2L << 32 | 1, new RestoreSourceReplica(2, 0), 0);
        assertEquals(
                GroupCatalogue.ACCEPTED, catalogue.apply(new GroupCatalogueCommand.Found(List.of(), List.of(plan), 0)));

        assertEquals(GroupCatalogue.OUTDATED, catalogue.apply(delete));
        assertEquals(77, catalogue.state().group("t").clusterId());
    }

    private static GroupCatalogueCommand ofLevel11(String hex, GroupCatalogueCommand command) {
        assertEquals(hex, HexFormat.of().formatHex(GroupCatalogueCommand.CODEC.encode(command)));
        assertEquals(
                11,
                CompatibilityVersion.needed(command, GroupCatalogueCommand.CODEC, 0, 0)
                        .level());
        return GroupCatalogueCommand.CODEC.decode(HexFormat.of().parseHex(hex));
    }

    @Test
    void lateCopiesBringNoDeletedGroupBack() {
        List<GroupCatalogueCommand> commands = live();
        catalogue.apply(new GroupCatalogueCommand.Delete("t", 4, true, false, 0, 0));
        Stream.of(1L, 2L).forEach(host -> catalogue.apply(dropped("t", 4, host, 3)));
        Stream.of(1L, 2L, 3L, 4L).forEach(host -> {
            catalogue.apply(dropped("carts/0", 2, host, 3));
            catalogue.apply(dropped("carts/1", 3, host, 3));
        });
        GroupCatalogueState before = catalogue.state();
        assertEquals(Map.of(), before.deletions().pending());

        commands.forEach(catalogue::apply);
        catalogue.apply(DECLARE);

        assertEquals(before, catalogue.state());
    }

    @Test
    void aNameIsHeldWhileOneReplicaMayBeTheOnlyVoter() {
        voters(1L);
        catalogue.apply(create("t", 1));
        voters(1L, 2L, 3L);
        catalogue.apply(new GroupCatalogueCommand.Delete("t", 1, true, false, 0, 0));
        catalogue.apply(dropped("t", 1, 2, 1));
        catalogue.apply(dropped("t", 1, 3, 0));
        assertEquals(
                GroupCatalogue.OUTDATED,
                catalogue.apply(create("t", catalogue.state().nextKey())));

        catalogue.apply(dropped("t", 1, 1, 1));
        assertEquals(
                GroupCatalogue.ACCEPTED,
                catalogue.apply(create("t", catalogue.state().nextKey())));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void mutatedBytesAreReadOrRefused(boolean withDeletions) {
        Mutations mutations = new Mutations("the catalogue", 1);
        List<GroupCatalogueCommand> commands = new ArrayList<>(withDeletions ? live() : assign());
        commands.addAll(List.of(DECLARE, FORGET));
        mutations.read(catalogue.state().encode(), 3_000, 1 << 20, bytes -> {
            try {
                GroupCatalogueState read = GroupCatalogueState.decode(bytes);
                assertEquals(read, GroupCatalogueState.decode(read.encode()));
                return true;
            } catch (MalformedException e) {
                return false;
            }
        });
        for (GroupCatalogueCommand command : commands) {
            mutations.read(GroupCatalogueCommand.CODEC.encode(command), 3_000, 1 << 22, bytes -> {
                GroupCatalogueCommand read;
                try {
                    read = GroupCatalogueCommand.CODEC.decode(bytes);
                } catch (IllegalArgumentException e) {
                    return false;
                }
                assertEquals(read, GroupCatalogueCommand.CODEC.decode(GroupCatalogueCommand.CODEC.encode(read)));
                catalogue.apply(read);
                return true;
            });
        }
    }
}
