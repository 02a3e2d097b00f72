package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.coracle.store.Hold;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.Store;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.DefaultLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;

@Tag("slow")
@Tag("jdk")
class StoreLockRegistryTest {
    @RegisterExtension
    static final StoreExtension CLUSTER = new StoreExtension();

    private final StoreLockRegistry here = new StoreLockRegistry(CLUSTER.store());
    private final BlockingQueue<String> events = new LinkedBlockingQueue<>();

    @Test
    void executeLockedExcludesOtherInstancesAndIsReentrant() {
        CLUSTER.application().run(context -> {
            LockRegistry there = context.getBean(LockRegistry.class);
            long first = here.executeLocked("billing", () -> {
                assertThatThrownBy(() -> there.executeLocked("billing", Duration.ZERO, () -> {}))
                        .isInstanceOf(TimeoutException.class);
                return here.executeLocked("billing", this::token);
            });
            there.executeLocked("billing", () -> {
                assertThat(here.obtain("billing").tryLock()).isFalse();
            });
            assertThat(here.executeLocked("billing", this::token)).isGreaterThan(first);
        });
    }

    private Long token() {
        return here.obtain("billing").currentHold().orElseThrow().token();
    }

    @Test
    void keysAreTheNamesOfTheStoresLocks() throws Exception {
        try (Hold monday = CLUSTER.store().lock("MONDAY").acquire();
                Hold seven = CLUSTER.store().lock("7").acquire()) {
            assertThat(here.obtain(DayOfWeek.MONDAY).tryLock()).isNotEqualTo(monday.isValid());
            assertThat(here.obtain(7L).tryLock()).isNotEqualTo(seven.isValid());
        }
        assertThatThrownBy(() -> here.obtain(new Object())).hasMessageContaining("is a java.lang.Object, and must be");
    }

    @Test
    void leadershipPassesOnWhenTheLeaderStopsAndReturnsAfterALoss() {
        CLUSTER.application().run(context -> {
            LockRegistry there = context.getBean(LockRegistry.class);
            LockRegistryLeaderInitiator first = campaign("first", here);
            LockRegistryLeaderInitiator second = null;
            try {
                assertThat(nextEvent()).isEqualTo("first leads");
                second = campaign("second", there);
                first.stop();
                assertThat(new String[] {nextEvent(), nextEvent()})
                        .containsExactlyInAnyOrder("first has ceased", "second leads");

                Store store = CLUSTER.store();
                long lease = store.keys()
                        .get(Op.get(Span.prefix("leader/")))
                        .join()
                        .first()
                        .orElseThrow()
                        .lease();
                store.keys().revoke(lease).join();
                // The next use of the lease finds out.
                there.executeLocked("another", () -> {});
                assertThat(nextEvent()).isEqualTo("second has ceased");
                assertThat(nextEvent()).isEqualTo("second leads");
            } finally {
                first.destroy();
                if (second != null) {
                    second.destroy();
                }
            }
        });
    }

    private String nextEvent() throws InterruptedException {
        return events.poll(30, TimeUnit.SECONDS);
    }

    private LockRegistryLeaderInitiator campaign(String id, LockRegistry registry) {
        LockRegistryLeaderInitiator initiator =
                new LockRegistryLeaderInitiator(registry, new DefaultCandidate(id, "leader") {
                    @Override
                    public void onGranted(Context context) {
                        events.add(id + " leads");
                    }

                    @Override
                    public void onRevoked(Context context) {
                        events.add(id + " has ceased");
                    }
                });
        initiator.setHeartBeatMillis(50);
        initiator.start();
        return initiator;
    }

    @Test
    void isProvidedOnlyWithTheLibraryAndWithoutAnotherRegistry() {
        CLUSTER.application()
                .withBean(DefaultLockRegistry.class)
                .run(context -> assertThat(context).doesNotHaveBean(StoreLockRegistry.class));
        CLUSTER.application()
                .withClassLoader(new FilteredClassLoader(LockRegistry.class))
                .run(context -> assertThat(context).doesNotHaveBean(StoreLockRegistry.class));
    }

    @Test
    void isInjectedWithTheTypeArgumentOfSpringIntegration7(@TempDir Path folder) throws Exception {
        assumeTrue(LockRegistry.class.getTypeParameters().length == 1);
        Path source = Files.writeString(folder.resolve("Billing.java"), """
                import dev.coracle.store.FencedLock;
                import org.springframework.integration.support.locks.LockRegistry;

                public record Billing(LockRegistry<FencedLock> locks) {
                    public Billing {
                        locks.obtain("billing").currentHold();
                    }
                }
                """);
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", source.toString()))
                .isZero();
        try (URLClassLoader loader = new URLClassLoader(
                new URL[] {folder.toUri().toURL()}, getClass().getClassLoader())) {
            CLUSTER.application()
                    .withBean(loader.loadClass("Billing"))
                    .run(context -> assertThat(context).hasNotFailed());
        }
    }
}
