package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.scenarios.registers.RegisterStateMachine;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.SimulatedCluster;
import dev.coracle.testkit.TestkitAccess;
import dev.coracle.testkit.internal.application.DiskStateMachineFactory;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import java.io.IOException;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Crashes a member whose state is on disk at each of its disk operations in turn. It must restart with all written
 * data.
 */
@Tag("long")
@Tag("background")
class CheckpointCrashTest {
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    /** Commands of this size fill several segments, so that replaying the log cannot hide a lost checkpoint. */
    private static final String FILLER = "put filler " + "x".repeat(1_500);

    enum Act {
        /** The only member takes a checkpoint, and purges the previous one. */
        SNAPSHOT,
        /** The only member starts from a checkpoint, next to the remains of an unfinished one. */
        START,
        /** A follower receives a checkpoint, installs it, and purges its own. */
        RECEIVE,
        /** The leader sends a checkpoint. */
        SEND
    }

    enum End {
        /** The power is cut, and a random part of the unsynced changes survives. */
        POWER_CUT,
        /** The power is cut, and all unsynced changes are lost. */
        POWER_CUT_LOSING_ALL,
        /**
         * The process is killed, so the next process sees the unsynced changes. The power is cut once that has started.
         */
        KILL_THEN_POWER_CUT,
        /**
         * Only the chosen disk operation fails. The member takes another checkpoint if it still runs, and then the
         * power is cut.
         */
        ERROR_THEN_POWER_CUT
    }

    @ParameterizedTest
    @EnumSource
    void aFailureAtAnyDiskOperationLosesNoWrite(Act act) throws IOException {
        for (End end : End.values()) {
            int operation = 1;
            while (isReached(act, end, operation)) {
                operation++;
            }
            System.out.println("CheckpointCrashTest: " + act + ", " + end + ": " + (operation - 1) + " operations");
            assertThat(operation).isGreaterThan(act == Act.SEND ? 5 : 25);
        }
    }

    private static boolean isReached(Act act, End end, int operation) throws IOException {
        try (Run run = new Run(act == Act.RECEIVE || act == Act.SEND ? 3 : 1)) {
            return run.isReached(act, end, operation);
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(act + ", " + end + " at operation " + operation, e);
        }
    }

    /** One run of a scenario. All runs use the same seed, so they are identical up to the injected failure. */
    private static final class Run implements AutoCloseable {
        private final SimulatedCluster<String, String> cluster = new SimulatedCluster<>(
                1,
                RegisterStateMachine::new,
                Codec.utf8(),
                Codec.utf8(),
                builder -> builder.catchUpEntries(0).segmentBytes(8_192));
        private final DiskStateMachineFactory machines =
                new DiskStateMachineFactory(TestkitAccess.internals(cluster).processes(), new SplittableRandom(1));
        private int written;
        private boolean reached;

        Run(int members) {
            assertThat(machines.comesFromHeap()).isFalse();
            TestkitAccess.internals(cluster).setDiskMachines(machines);
            for (int host = 0; host < members; host++) {
                cluster.addHost();
            }
            for (int host = 0; host < members; host++) {
                start(host);
            }
            until(() -> cluster.leader() >= 0);
            for (int round = 0; round < 2; round++) {
                write();
                for (int host = 0; host < members; host++) {
                    cluster.member(host).snapshot().join();
                }
            }
        }

        boolean isReached(Act act, End end, int operation) throws IOException {
            int leader = cluster.leader();
            int follower = (leader + 1) % cluster.hosts();
            int victim = act == Act.SEND ? leader : follower;
            SimDisk disk =
                    TestkitAccess.internals(cluster).processes().host(victim).disk();
            if (act == Act.START) {
                write();
                cluster.kill(victim);
                disk.process().createDirectories(MemberFilePaths.CHECKPOINTS.resolve("00000000000000ff-1.tmp/half"));
            } else if (act == Act.SNAPSHOT) {
                write();
            } else {
                cluster.isolate(follower);
                write();
                cluster.member(leader).snapshot().join();
                cluster.run(SimulatedCluster.TICK.multipliedBy(2));
            }

            int[] left = {operation};
            disk.setFault((kind, path) -> {
                reached = --left[0] <= 0;
                if (reached && end != End.ERROR_THEN_POWER_CUT) {
                    throw new SimDisk.PowerOffException();
                }
                if (left[0] == 0) {
                    throw new IOException("Input/output error");
                }
            });
            switch (act) {
                case SNAPSHOT -> TestkitAccess.internals(cluster).onMember(victim, "Raft.snapshot/0", Raft::snapshot);
                case START -> start(victim);
                case RECEIVE, SEND -> cluster.mend();
            }
            if (!cluster.runUntil(() -> reached, Duration.ofMillis(300))) {
                assertThat(machines.counts().installed()).isEqualTo(cluster.hosts() > 1 ? 1 : 0);
                return false;
            }

            if (end == End.ERROR_THEN_POWER_CUT) {
                cluster.run(Duration.ofMillis(100));
                TestkitAccess.internals(cluster).onMember(victim, "Raft.snapshot/0", Raft::snapshot);
                cluster.run(Duration.ofMillis(100));
            }
            cluster.kill(victim);
            disk.clearFault();
            if (end == End.KILL_THEN_POWER_CUT) {
                start(victim);
                until(() -> cluster.member(victim) != null);
                cluster.kill(victim);
            }
            SplittableRandom chance = new SplittableRandom(operation);
            disk.crashKeeping(change -> end != End.POWER_CUT_LOSING_ALL && chance.nextBoolean());
            start(victim);
            requireAllWritten();
            return true;
        }

        private void start(int host) {
            cluster.startFirst(host, cluster.hosts());
        }

        private void write() {
            for (int i = 0; i < 12; i++) {
                cluster.member(cluster.leader()).propose(FILLER).join();
                cluster.member(cluster.leader()).propose("add count 1").join();
                written++;
            }
        }

        private void requireAllWritten() {
            for (int each = 0; each < cluster.hosts(); each++) {
                int host = each;
                until(() -> cluster.member(host) != null || cluster.startFailure(host) != null);
                assertThat(cluster.startFailure(host)).isNull();
                until(() -> cluster.leader() >= 0);
                CompletableFuture<String> count =
                        cluster.member(host, RegisterStateMachine.class).read(state -> state.get("count"));
                assertThat(count.join()).isEqualTo(String.valueOf(written));
            }
        }

        private void until(BooleanSupplier condition) {
            assertThat(cluster.runUntil(condition, PATIENCE)).as("%s", cluster).isTrue();
        }

        @Override
        public void close() {
            cluster.close();
        }
    }
}
