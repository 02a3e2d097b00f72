package dev.coracle.node.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.Agent;
import dev.coracle.node.Failure;
import dev.coracle.node.LogStore;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.NodeStatus;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.node.StateMachine;
import dev.coracle.node.StorageException;
import dev.coracle.node.Transport;
import dev.coracle.node.storage.MemoryLogStore;
import dev.coracle.node.storage.MemorySnapshotStore;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChangeCodec;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.Message;
import dev.coracle.raft.SnapshotMetadata;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Runs real nodes on the test's thread, with a clock that only the test moves. */
class SharedNodeWorkersTest {
    private static final long TICK = 100_000_000;
    private static final long FAR = 1000 * TICK;

    private final List<String> events = new ArrayList<>();
    private final List<Throwable> hostErrors = new ArrayList<>();
    private final List<Group> groups = new ArrayList<>();
    private long now;
    private long roundNanos;
    private StorageException syncFailure;

    private final LogStore shared = proxy(LogStore.class, (proxy, method, arguments) -> {
        events.add(method.getName());
        if (syncFailure != null) {
            throw syncFailure;
        }
        return null;
    });
    private final SharedNodeWorkers host =
            new SharedNodeWorkers(shared, () -> now += roundNanos, () -> now, hostErrors::add);

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private final class Group implements StateMachine {
        private final String name;
        private final RaftNode node;
        private final SharedNodeWorkers.Node hosted;
        private final List<Message> sent = new ArrayList<>();
        private StorageException appendFailure;
        private boolean full;
        private Runnable inSnapshot = () -> {};

        Group(String name, Long... voters) {
            this.name = name;
            MemorySnapshotStore snapshots = new MemorySnapshotStore();
            MemoryLogStore memory = new MemoryLogStore(snapshots, 1 << 30);
            LogStore log = proxy(LogStore.class, (proxy, method, arguments) -> {
                if (method.getName().equals("append") && appendFailure != null) {
                    throw appendFailure;
                }
                return method.getName().equals("makeRoom") ? !full : method.invoke(memory, arguments);
            });
            Transport transport = proxy(Transport.class, (proxy, method, arguments) -> {
                if (method.getName().equals("send")) {
                    sent.add((Message) arguments[1]);
                }
                return method.getReturnType() == boolean.class ? true : null;
            });
            NodeConfig config = NodeConfig.builder()
                    .id(1)
                    .tickNanos(TICK)
                    .heartbeatTicks(2)
                    .tickPhase(0)
                    .clock(() -> now)
                    .initialConfiguration(ConfState.ofVoters(voters))
                    .build();
            node = new RaftNode(
                    config,
                    log,
                    snapshots,
                    transport,
                    this,
                    bound -> 0,
                    proxy(ConfChangeCodec.class, (p, m, a) -> null));
            hosted = host.add(node, config, hostErrors::add);
            groups.add(this);
        }

        <T> Reply<T> reply() {
            return new Reply<>() {
                @Override
                public void done(T result) {
                    events.add(name + " done");
                }

                @Override
                public void failed(Failure failure) {
                    events.add(name + " failed");
                }
            };
        }

        @Override
        public Object apply(long index, long term, byte[] data) {
            return index;
        }

        @Override
        public PinnedSnapshot snapshot() {
            return new PinnedSnapshot() {
                @Override
                public void writeTo(OutputStream out) {
                    events.add(name + " writes");
                    inSnapshot.run();
                }

                @Override
                public void close() {
                    events.add(name + " closes");
                }
            };
        }

        @Override
        public void restore(SnapshotMetadata metadata, InputStream data) {}
    }

    /** Gives turns to all agents but the snapshot writers, as often as any request here needs. */
    private void run() {
        for (int i = 0; i < 10; i++) {
            host.loops().doWork(now);
            host.storage().doWork(now);
            groups.forEach(group -> group.hosted.applier().doWork(now));
        }
    }

    private void elect(String... names) {
        for (String name : names) {
            Group group = new Group(name, 1L);
            group.node.campaign(FAR, group.reply());
        }
        run();
        events.clear();
    }

    private void proposeToAll() {
        groups.forEach(group -> group.node.propose(new byte[1], FAR, group.reply()));
        run();
    }

    @Test
    void allGroupsShareOneSyncAndNoneAnswersBeforeIt() {
        elect("a", "b", "c");
        proposeToAll();
        assertThat(events).containsExactly("sync", "a done", "b done", "c done");
        assertThat(host.storage().restNanos(now)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void anOverloadedHostHoldsCommandsUntilThoseInFlightAreCommitted() {
        elect("a", "b", "c", "d", "e", "f", "g", "h", "i");
        roundNanos = 5_000_000;
        for (int round = 0; round < 4; round++) {
            proposeToAll();
        }
        Group group = groups.get(0);
        events.clear();

        // The disk gets no turn for longer than any ordinary delay lasts.
        for (int round = 0; round < 5; round++) {
            groups.forEach(each -> each.node.propose(new byte[1], FAR, each.reply()));
            host.loops().doWork(now);
        }
        roundNanos = 0;
        host.storage().doWork(now);
        host.loops().doWork(now);
        group.hosted.applier().doWork(now);
        assertThat(events).containsExactly("sync", "a done");

        now += TICK / 10;
        run();
        assertThat(events).filteredOn("a done"::equals).hasSize(5);
    }

    @Test
    void aFailureOfOneGroupsLogStopsOnlyThatNode() {
        elect("a", "b", "c");
        groups.get(1).appendFailure = new StorageException("damaged");
        proposeToAll();
        assertThat(events).containsExactlyInAnyOrder("sync", "a done", "b failed", "c done");
        assertThat(groups).map(group -> group.node.hasStopped()).containsExactly(false, true, false);
        assertThat(hostErrors).isEmpty();
    }

    @Test
    void aFailedSyncGoesToTheHostAndNothingIsAcknowledgedAfterIt() {
        elect("a", "b");
        groups.get(1).full = true;
        StorageException failure = new StorageException("lost");
        syncFailure = failure;
        proposeToAll();
        syncFailure = null;
        groups.get(1).full = false;
        now += TICK;
        run();
        assertThat(events).containsExactly("sync", "a failed", "b failed");
        assertThat(hostErrors).containsExactly(failure);
    }

    @Test
    void aWriteWithoutRoomIsTriedAgainByATimer() {
        elect("a", "b");
        groups.get(0).full = true;
        proposeToAll();
        assertThat(events).containsExactly("sync", "b done");
        groups.get(0).full = false;
        now += host.storage().restNanos(now);
        run();
        assertThat(events).containsExactly("sync", "b done", "sync", "a done");
        assertThat(host.storage().restNanos(now)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void aLateFollowerSkipsTheTicksThatItHasMissed() {
        Group follower = new Group("a", 1L, 2L, 3L);
        Message heartbeat = new Message.Heartbeat(2, 1, 1, 0, Bytes.EMPTY);
        follower.node.inbound().offer(0, heartbeat);
        run();
        now += 50 * TICK;
        run();
        now += 50 * TICK;
        run();
        assertThat(follower.sent).singleElement().isInstanceOf(Message.HeartbeatReply.class);

        for (int tick = 0; tick < 20; tick++) {
            now += TICK;
            run();
        }
        assertThat(follower.sent).hasSizeGreaterThan(1);
    }

    @Test
    void aFollowerRestsBetweenHeartbeatsAndStillCampaignsInTime() {
        Group follower = new Group("a", 1L, 2L, 3L);
        for (int i = 0; i < 10; i++) {
            now += 2 * TICK;
            follower.node.inbound().offer(0, new Message.Heartbeat(2, 1, 1, 0, Bytes.EMPTY));
            run();
            assertThat(host.loops().restNanos(now)).isEqualTo(3 * TICK);
        }
        long heardNanos = now;
        follower.sent.clear();

        while (follower.sent.isEmpty()) {
            now += host.loops().restNanos(now);
            run();
        }
        assertThat(follower.sent.get(0)).isInstanceOf(Message.PreVote.class);
        assertThat(now - heardNanos).isEqualTo(10 * TICK);
    }

    @Test
    void leadersRestUntilTheSameHeartbeat() {
        elect("a");
        now += TICK;
        elect("b");

        assertThat(host.loops().restNanos(now)).isEqualTo(TICK);
        for (int i = 0; i < 3; i++) {
            now += host.loops().restNanos(now);
            run();
            assertThat(host.loops().restNanos(now)).isEqualTo(2 * TICK);
        }
    }

    @Test
    void aThirdSnapshotWaitsUntilAPermitExpires() {
        elect("a", "b", "c");
        groups.forEach(group -> group.node.snapshot(FAR, group.reply()));
        run();
        Agent third = groups.get(2).hosted.snapshotWriter();
        groups.get(0).inSnapshot = () -> write(groups.get(1).hosted.snapshotWriter());
        groups.get(1).inSnapshot = () -> {
            write(third);
            events.add("later");
            now += 10_000_000_000L;
            write(third);
        };
        write(groups.get(0).hosted.snapshotWriter());
        assertThat(events).containsSubsequence("a writes", "b writes", "later", "c writes", "b closes", "a closes");
    }

    @Test
    void stateMachinesThatBlockInWriteToLoseTheirPermits() throws InterruptedException {
        elect("a", "b", "c");
        groups.forEach(group -> group.node.snapshot(FAR, group.reply()));
        run();
        CompletableFuture<Boolean> gate = new CompletableFuture<>();
        List<Thread> blocked = new ArrayList<>();
        for (Group group : groups.subList(0, 2)) {
            group.inSnapshot = gate::join;
            Thread thread = new Thread(() -> write(group.hosted.snapshotWriter()));
            int waiters = gate.getNumberOfDependents();
            thread.start();
            blocked.add(thread);
            while (gate.getNumberOfDependents() == waiters || thread.getState() != Thread.State.WAITING) {
                Thread.yield();
            }
        }
        Agent third = groups.get(2).hosted.snapshotWriter();
        for (int check = 0; check < 2; check++) {
            write(third);
            assertThat(events).doesNotContain("c writes");
            now += third.restNanos(now);
        }
        write(third);
        assertThat(events).contains("c writes");

        gate.complete(true);
        for (Thread thread : blocked) {
            thread.join();
        }
    }

    private void write(Agent snapshotWriter) {
        while (snapshotWriter.doWork(now) > 0) {}
    }

    @Test
    void theSharedLoopNeverClosesAViewOfTheStateMachine() {
        elect("a");
        Group group = groups.get(0);
        group.node.snapshot(FAR, group.reply());
        host.loops().doWork(now);
        group.hosted.applier().doWork(now);
        group.node.close();
        host.loops().doWork(now);
        assertThat(events).containsExactly("a failed");
        group.hosted.close();
        assertThat(events).containsExactly("a failed", "a closes");
    }

    @Test
    void aFollowerIsReadyAsSoonAsItHasAppliedWhatIsCommitted() {
        Group group = new Group("a", 1L, 2L, 3L);
        List<Entry> entries = List.of(Entry.normal(new byte[1]).at(1, 1));
        group.node.inbound().offer(0, new Message.Append(2, 1, 1, 0, 0, entries, 1));
        run();
        events.clear();

        group.node.status(FAR, new Reply<>() {
            @Override
            public void done(NodeStatus status) {
                events.add(status.unreadyReason());
            }

            @Override
            public void failed(Failure failure) {}
        });
        run();

        assertThat(events).containsExactly("");
    }
}
