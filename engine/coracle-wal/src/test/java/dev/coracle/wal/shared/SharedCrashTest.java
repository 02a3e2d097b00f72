package dev.coracle.wal.shared;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.contracts.LogWorkload;
import dev.coracle.node.LogStore;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Random work on several groups, with a fault at each disk operation in turn. Every group must then hold what its model
 * allows, and go on. The properties {@code shared.seeds} and {@code shared.steps} set the number and length of the workloads.
 */
final class SharedCrashTest {
    private static final long FIRST_SEED = 20261228;
    private static final int SEEDS = Integer.getInteger("shared.seeds", 1);
    private static final int GROUPS = 3;
    private static final int STEPS = Integer.getInteger("shared.steps", 60);

    /** A workload is swept only if it gets as far as deleting an entry file and an old summary. */
    private static final Set<String> REQUIRED = Set.of("SYNC entries", "DELETE entries", "DELETE snap");

    enum Fault {
        /** The power fails, and any of the unsynced changes survive. */
        POWER_CUT,
        /** One operation fails. If that stops the work, the process restarts with its page cache. */
        IO_ERROR
    }

    @Tag("slow")
    @ParameterizedTest
    @EnumSource
    void aFaultAtAnyOperationLosesNothingSynced(Fault fault) {
        int swept = 0;
        for (long seed = FIRST_SEED; swept < SEEDS; seed++) {
            assertThat(seed).as("seeds tried for a workload with %s", REQUIRED).isLessThan(FIRST_SEED + 200L * SEEDS);
            Run sound = new Run(seed);
            sound.check(fault, Integer.MAX_VALUE);
            if (!sound.touched.containsAll(REQUIRED)) {
                continue;
            }
            swept++;
            System.out.println(fault + ", seed " + seed + ": " + sound.operations + " operations");
            for (int at = 1; at <= sound.operations; at++) {
                new Run(seed).check(fault, at);
            }
        }
    }

    @Test
    @Tag("slow")
    void longRunsSurviveRepeatedPowerCuts() {
        for (long seed = FIRST_SEED; seed < FIRST_SEED + 4L * SEEDS; seed++) {
            Run run = new Run(seed);
            for (int life = 0; life < 10; life++) {
                run.check(Fault.POWER_CUT, run.operations + 1 + run.random.nextInt(300));
            }
        }
    }

    private static final class Run {
        private final long seed;
        private final Random random;
        private final SharedFixture log = new SharedFixture(SharedFixture.TINY);
        private final List<LogWorkload> workloads = new ArrayList<>();
        private final Set<String> touched = new HashSet<>();

        /** The groups that appended since their own last sync, and those of them that another group has synced. */
        private final Set<Integer> appended = new HashSet<>();

        private final Set<Integer> syncedByOthers = new HashSet<>();
        private int operations;

        Run(long seed) {
            this.seed = seed;
            this.random = new Random(seed);
            for (long group = 0; group < GROUPS; group++) {
                long key = group;
                workloads.add(new LogWorkload(random, key, (metadata, data) -> log.save(key, metadata)));
            }
        }

        void check(Fault fault, int at) {
            try {
                liveWith(fault, at);
                if (fault == Fault.POWER_CUT) {
                    log.sim.crash(new Random(seed * 31 + at)::nextInt);
                } else {
                    log.sim.kill();
                    log.sim.clearFault();
                }
                log.settle(live(STEPS / 5));
                log.cutPower();
                live(0).close();
            } catch (StorageException | IOException | RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed + ", " + fault + " at operation " + at, e);
            }
        }

        private void liveWith(Fault fault, int at) throws StorageException, IOException {
            log.sim.setFault((operation, path) -> {
                String name = path.toString();
                touched.add(operation + " " + name.substring(name.lastIndexOf('.') + 1));
                if (++operations == at || (operations > at && fault == Fault.POWER_CUT)) {
                    throw new IOException("injected fault");
                }
            });
            try {
                live(STEPS);
            } catch (StorageException | IllegalStateException e) {
                if (!String.valueOf(e.getMessage()).contains("injected fault")) {
                    throw e;
                }
            }
        }

        /**
         * A group's model sees only that group's syncs. If another group has synced its entries, the store may leave out
         * a later commit index, which the model expects to share their sync. In that case the view syncs it too.
         */
        private LogStore viewOf(SharedLogStore store, int group) {
            InvocationHandler handler = (proxy, method, arguments) -> {
                if (method.getName().startsWith("append")) {
                    appended.add(group);
                } else if (method.getName().equals("sync")) {
                    appended.remove(group);
                    boolean overtaken = syncedByOthers.remove(group);
                    syncedByOthers.addAll(appended);
                    if (overtaken) {
                        store.syncCommit();
                    }
                }
                try {
                    return method.invoke(store, arguments);
                } catch (InvocationTargetException e) {
                    throw e.getCause();
                }
            };
            return (LogStore)
                    Proxy.newProxyInstance(LogStore.class.getClassLoader(), new Class<?>[] {LogStore.class}, handler);
        }

        private SharedLogStore live(int steps) throws StorageException, IOException {
            SharedLogStore store = log.open();
            for (LogWorkload workload : workloads) {
                workload.recover(store);
            }
            for (int step = 0; step < steps; step++) {
                int group = random.nextInt(GROUPS);
                workloads.get(group).work(viewOf(store, group));
                if (random.nextBoolean()) {
                    log.turn(store);
                }
            }
            return store;
        }
    }
}
