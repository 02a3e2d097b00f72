package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.Consistency;
import dev.coracle.DiskStateMachine;
import dev.coracle.EntryInfo;
import dev.coracle.GroupType;
import dev.coracle.InPlaceStateMachine;
import dev.coracle.Member;
import dev.coracle.QueryableStateMachine;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StoppedMember;
import dev.coracle.StoreRevisions;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Once;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.world.BlockingWaitUtils;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A release with another limit for deposits meets a log of the previous one. */
@Tag("slow")
class ChangedRuleTest {
    private static final Path DATA = Path.of("/data");
    private static final String GUIDE = "\"Change a rule\"";
    private static final long DEPOSIT = 500;
    private static final long LENIENT = 1000;
    private static final long STRICT = 100;

    /** The commands that make the deposit through a timer, and through a message to the group "bank". */
    private static final long BY_TIMER = -1;

    private static final long BY_MESSAGE = -2;

    private final ScriptedMachines machines = new ScriptedMachines(3);
    private String storage = "heap";
    private Consumer<RaftBuilder<?, ?, ?>> settings = builder -> {};

    /** The application version from which the limit applies. */
    private int limitSince;

    /** The number of snapshots that are still to fail. */
    private int failures;

    private class Account implements QueryableStateMachine<Long, Long> {
        private final long limit;
        long balance;

        Account(long limit) {
            this.limit = limit;
        }

        @Override
        public Long apply(Long cents) {
            if (cents > limit) {
                throw new CommandRefusedException("at most " + limit);
            }
            return balance += cents;
        }

        @Override
        public Long apply(Long cents, EntryInfo entry) {
            return entry.requiredApplicationVersion() >= limitSince ? apply(cents) : Long.valueOf(balance += cents);
        }

        @Override
        public Long query(Long unused) {
            return balance;
        }

        @Override
        public PinnedState snapshot() {
            if (failures > 0) {
                failures--;
                throw new IllegalStateException("the test fails this snapshot");
            }
            byte[] state = Codec.int64().encode(balance);
            return out -> out.write(state);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            balance = Codec.int64().decode(in.readAllBytes());
        }
    }

    private class DiskAccount extends Account implements DiskStateMachine<Long, Long> {
        private final Disk disk;
        Path directory;

        DiskAccount(long limit, Disk disk) {
            super(limit);
            this.disk = disk;
        }

        @Override
        public void open(Path opened) throws IOException {
            directory = opened;
            ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES);
            if (disk.exists(opened.resolve("balance"))) {
                try (DiskFile file = disk.open(opened.resolve("balance"), Disk.Mode.READ)) {
                    file.read(bytes, 0);
                }
            }
            balance = bytes.getLong(0);
        }

        @Override
        public void checkpoint(Path target) {
            try {
                disk.createDurably(target);
                try (DiskFile file = disk.open(target.resolve("balance"), Disk.Mode.CREATE_OR_TRUNCATE)) {
                    file.write(ByteBuffer.allocate(Long.BYTES).putLong(0, balance), 0);
                }
            } catch (IOException e) {
                throw new StorageFailedException("the balance cannot be saved", e);
            }
        }

        @Override
        public void close() {}
    }

    private final class InPlaceAccount extends DiskAccount implements InPlaceStateMachine<Long, Long> {
        InPlaceAccount(long limit, Disk disk) {
            super(limit, disk);
        }

        @Override
        public void close() {
            checkpoint(directory);
        }
    }

    /** Copies nothing for a snapshot, and instead lets commands wait until the view is closed. */
    private final class LockingAccount extends Account {
        private final World world;
        private CompletableFuture<Boolean> unlocked = CompletableFuture.completedFuture(true);

        LockingAccount(long limit, World world) {
            super(limit);
            this.world = world;
        }

        @Override
        public Long apply(Long cents) {
            BlockingWaitUtils.uninterruptibly(world.threads(), unlocked);
            return super.apply(cents);
        }

        @Override
        public PinnedState snapshot() {
            unlocked = new CompletableFuture<>();
            return new PinnedState() {
                @Override
                public void writeTo(OutputStream out) throws IOException {
                    out.write(Codec.int64().encode(balance));
                }

                @Override
                public void close() {
                    unlocked.complete(true);
                }
            };
        }
    }

    private final class ActiveAccount extends Account implements ActiveStateMachine<Long, Long> {
        ActiveAccount(long limit) {
            super(limit);
        }

        @Override
        public Long apply(Long cents, EntryInfo entry) {
            return ActiveStateMachine.super.apply(cents, entry);
        }

        @Override
        public Long apply(Long cents, Effects<Long> effects) {
            if (cents == BY_TIMER) {
                effects.schedule("deposit", effects.now(), DEPOSIT);
            } else if (cents == BY_MESSAGE) {
                effects.send(type(LENIENT, World.real()).recipient("bank"), DEPOSIT);
            } else {
                apply(cents);
                effects.schedule("interest", effects.now().plusSeconds(1_000_000), 1L);
            }
            return balance;
        }
    }

    @AfterEach
    void close() {
        machines.close();
    }

    private Account account(long limit, World world) {
        return switch (storage) {
            case "disk" -> new DiskAccount(limit, world.disk());
            case "in place" -> new InPlaceAccount(limit, world.disk());
            case "locking" -> new LockingAccount(limit, world);
            case "effects" -> new ActiveAccount(limit);
            default -> new Account(limit);
        };
    }

    private GroupType<Long, Long, Account> type(long limit, World world) {
        return GroupType.of("account", group -> account(limit, world), Codec.int64(), Codec.int64());
    }

    private List<Member> voters(int count) {
        return IntStream.range(0, count)
                .mapToObj(each -> Member.voter(each + 1, machines.address(each)))
                .toList();
    }

    private Raft<Long, Long, Account> member(long limit) {
        return member(0, 1, limit);
    }

    private Raft<Long, Long, Account> member(int machine, int count, long limit) {
        return machines.boot(machine, world -> {
            var builder = Raft.builder(account(limit, world), Codec.int64(), Codec.int64())
                    .raftAddress(machines.address(machine))
                    .dataDirectory(DATA)
                    .segmentBytes(1 << 18);
            settings.accept(builder);
            return FrameworkAccess.get().start(count == 1 ? builder : builder.members(voters(count)), world);
        });
    }

    private RaftHost host(long limit) {
        return host(limit, builder -> {});
    }

    private RaftHost host(long limit, Consumer<RaftHostBuilder> hostSettings) {
        return machines.boot(0, world -> {
            var builder = RaftHost.builder()
                    .raftAddress(machines.address(0))
                    .dataDirectory(DATA)
                    .segmentBytes(1 << 18)
                    .group("bank", type(limit, world))
                    .group("shop", type(limit, world));
            hostSettings.accept(builder);
            return FrameworkAccess.get().start(builder, world);
        });
    }

    private long balance(Raft<Long, Long, Account> member) {
        return machines.await(member.read(account -> account.balance));
    }

    private void assertDiffers(Raft<Long, Long, Account> member) {
        assertThat(member.isLeader()).isFalse();
        assertThat(member.status().isReady()).isFalse();
        assertThat(member.status().activity().unreadyReason()).contains("the command of entry", GUIDE);
        for (Consistency consistency : Consistency.values()) {
            assertThatThrownBy(() -> machines.await(member.read(consistency, account -> account.balance)));
        }
        assertThatThrownBy(() -> machines.await(member.snapshot()));
    }

    @ParameterizedTest
    @CsvSource({"heap, plain", "heap, session", "heap, key", "disk, plain", "in place, plain", "effects, timer"})
    void aStricterMemberServesNothingUntilItsRollback(String kind, String way) {
        storage = kind;
        var first = member(LENIENT);
        machines.await(
                switch (way) {
                    case "session" -> machines.await(first.openSession()).propose(DEPOSIT);
                    case "key" -> first.propose(DEPOSIT, Once.key("a"));
                    case "timer" -> first.propose(BY_TIMER);
                    default -> first.propose(DEPOSIT);
                });

        var changed = member(STRICT);

        assertDiffers(changed);
        assertThatThrownBy(() -> machines.await(changed.propose(1L))).hasMessageContaining(GUIDE);
        machines.run(0, world -> changed.close());
        assertThat(balance(member(LENIENT))).isEqualTo(DEPOSIT);
    }

    @Test
    void aMoreLenientMemberNamesTheRefusedEntry() {
        var first = member(STRICT);
        assertThatThrownBy(() -> machines.await(first.propose(DEPOSIT))).hasMessageContaining("at most");
        long record = first.status().commit();

        assertThatThrownBy(() -> balance(member(LENIENT)))
                .hasMessageContaining("applies the command of entry " + (record - 1) + ",");
    }

    @ParameterizedTest
    @CsvSource({"heap, bank, 500", "disk, bank, 500", "effects, shop, -2"})
    void aStricterHostServesNothingUntilItsRollback(String kind, String group, long command) {
        storage = kind;
        var type = type(LENIENT, World.real());
        host(LENIENT);
        machines.ask(client -> client.client(group, type).propose(command));

        RaftHost changed = host(STRICT);

        assertThat(changed.status("bank").orElseThrow().unreadyReason()).contains(GUIDE);
        assertThat(machines.await(changed.memberStatus()).isReady()).isFalse();
        assertThatThrownBy(
                () -> machines.ask(client -> client.client("bank", type).query(0L)));
        host(LENIENT);
        assertThat(machines.<Long>ask(client -> client.client("bank", type).query(0L)))
                .isEqualTo(DEPOSIT);
    }

    @Test
    void twoStricterFollowersVoteButDoNotOutvoteTheLeader() {
        var leader = member(0, 3, LENIENT);
        var followers = List.of(member(1, 3, STRICT), member(2, 3, STRICT));
        machines.await(leader.transferLeadership(1));

        machines.await(leader.propose(DEPOSIT));

        followers.forEach(this::assertDiffers);
        assertThatThrownBy(() -> machines.await(leader.transferLeadership(2)));
        assertThat(machines.await(followers.get(0).propose(1L))).isEqualTo(DEPOSIT + 1);
        machines.kill(0);
        assertThatThrownBy(() -> machines.await(followers.get(0).propose(1L)));
        followers.forEach(this::assertDiffers);
        assertThat(balance(member(1, 3, LENIENT))).isEqualTo(DEPOSIT + 1);
    }

    @Test
    void aFollowerWhoseSnapshotsDelayCommandsKeepsApplying() {
        storage = "locking";
        settings = builder -> builder.snapshotEntries(3);
        var leader = member(0, 3, LENIENT);
        var followers = List.of(member(1, 3, LENIENT), member(2, 3, LENIENT));
        machines.await(leader.transferLeadership(1));

        CompletableFuture<Long> last = leader.propose(1L);
        for (int i = 1; i < 30; i++) {
            last = last.thenCompose(sum -> leader.propose(1L).thenCombine(leader.propose(0L), Math::max));
        }
        machines.await(last);

        followers.forEach(follower -> assertThat(balance(follower)).isEqualTo(30));
    }

    @ParameterizedTest
    @ValueSource(strings = {"heap", "disk", "in place"})
    void aSnapshotThatPrecedesTheRecordOfADifferenceIsDiscarded(String kind) {
        storage = kind;
        settings = builder -> builder.snapshotEntries(1);
        var leader = member(0, 3, LENIENT);
        member(1, 3, LENIENT);
        var changed = member(2, 3, STRICT);
        machines.await(leader.transferLeadership(1));

        machines.await(leader.propose(DEPOSIT));

        assertDiffers(changed);
        machines.run(2, world -> changed.close());
        assertThat(balance(member(2, 3, LENIENT))).isEqualTo(DEPOSIT);
    }

    @Test
    void aTransferRecordsTheLastOutcomes() {
        var leader = member(0, 3, LENIENT);
        var successor = member(1, 3, LENIENT);
        member(2, 3, LENIENT);
        machines.await(leader.transferLeadership(1));

        machines.await(leader.propose(DEPOSIT).thenCompose(sum -> leader.transferLeadership(2)));

        assertThat(successor.isLeader()).isTrue();
        assertDiffers(member(2, 3, STRICT));
    }

    @ParameterizedTest
    @ValueSource(strings = {"heap", "disk"})
    void anOperatorAcceptsOnlyTheNamedDifferences(String kind) {
        storage = kind;
        machines.await(member(LENIENT).propose(DEPOSIT));
        String reason = member(STRICT).status().activity().unreadyReason();
        Path file = Path.of(reason.replaceAll(".* file (\\S+).*", "$1"));
        machines.run(0, world -> world.disk().open(file, Disk.Mode.CREATE_NEW).close());

        var accepting = member(STRICT);

        assertThat(machines.await(accepting.propose(STRICT))).isEqualTo(STRICT);
        assertThat(accepting.status().warnings().toString()).contains("has accepted");
        assertDiffers(member(STRICT - 1));
    }

    @Test
    void aBackupKeepsTheOutcomes() {
        storage = "disk";
        machines.await(member(LENIENT).propose(DEPOSIT));
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        StoppedMember stopped = machines.boot(0, world -> FrameworkAccess.get().openMember(DATA, null, world));
        machines.run(0, world -> stopped.backup(backup));
        machines.wipe(0);
        InputStream saved = new ByteArrayInputStream(backup.toByteArray());
        machines.run(0, world -> FrameworkAccess.get().restoreMember(saved, DATA, StoreRevisions.LARGE, null, world));

        assertDiffers(member(STRICT));
        assertThat(machines.await(member(LENIENT).propose(1L))).isEqualTo(DEPOSIT + 1);
    }

    @Test
    void aRuleThatDependsOnTheApplicationVersionIsNoDifference() {
        machines.await(member(LENIENT).propose(DEPOSIT));
        limitSince = 2;
        settings = builder -> builder.applicationVersion(2).commandVersion(command -> 2);

        var upgraded = member(STRICT);

        assertThatThrownBy(() -> machines.await(upgraded.propose(DEPOSIT))).hasMessageContaining("at most");
        assertThat(balance(member(STRICT))).isEqualTo(DEPOSIT);
    }

    @Test
    void anUpgradedClusterRecordsOutcomesOnlyAfterItsRaise() {
        settings = builder -> FrameworkAccess.get().claimLevel(builder, 10);
        member(LENIENT);
        settings = builder -> {};
        var upgraded = member(LENIENT);
        long index = machines.await(upgraded.proposeWithIndex(1L)).index();
        assertThat(upgraded.status().commit()).isEqualTo(index);

        settings = builder -> builder.rollbackWindow(Duration.ZERO);
        machines.await(member(LENIENT).propose(DEPOSIT));

        assertDiffers(member(STRICT));
    }

    @ParameterizedTest
    @ValueSource(strings = {"heap", "disk", "in place"})
    void commandsFromBeforeTheRaiseAreNotReplayed(String kind) {
        storage = kind;
        settings = builder -> FrameworkAccess.get().claimLevel(builder, 10);
        var old = member(LENIENT);
        machines.await(old.propose(DEPOSIT));
        machines.run(0, world -> old.close());
        settings = builder -> builder.rollbackWindow(Duration.ZERO);
        assertThat(balance(member(LENIENT))).isEqualTo(DEPOSIT);

        assertThat(balance(member(STRICT))).isEqualTo(DEPOSIT);
    }

    @Test
    void theSnapshotAtTheRaiseIsRetried() {
        settings = builder -> FrameworkAccess.get().claimLevel(builder, 10);
        machines.await(member(LENIENT).propose(DEPOSIT));
        settings = builder -> builder.rollbackWindow(Duration.ZERO);
        failures = 2;
        var raised = member(LENIENT);
        for (int i = 0; i < 4; i++) {
            assertThat(balance(raised)).isEqualTo(DEPOSIT);
        }
        assertThat(failures).isZero();

        assertThat(balance(member(STRICT))).isEqualTo(DEPOSIT);
    }

    @Test
    void hostedCommandsFromBeforeTheRaiseAreNotReplayed() {
        var type = type(LENIENT, World.real());
        host(LENIENT, builder -> FrameworkAccess.get().claimLevel(builder, 10));
        machines.ask(client -> client.client("bank", type).propose(DEPOSIT));
        host(LENIENT, builder -> builder.rollbackWindow(Duration.ZERO));
        machines.ask(client -> client.client("bank", type).query(0L));

        host(STRICT);

        assertThat(machines.<Long>ask(client -> client.client("bank", type).query(0L)))
                .isEqualTo(DEPOSIT);
    }
}
