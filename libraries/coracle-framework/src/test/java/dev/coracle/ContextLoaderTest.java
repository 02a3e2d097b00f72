package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.internal.foundation.world.World;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ContextLoaderTest {
    /** The tasks come from a thread with another loader, and the second application uses the shared threads of the first. */
    @Test
    void theThreadsOfMembersHostsAndStoresHaveTheLoaderOfTheirApplication() throws Exception {
        Thread current = Thread.currentThread();
        ClassLoader parent = current.getContextClassLoader();
        for (int application = 0; application < 2; application++) {
            ClassLoader own = new ClassLoader(parent) {};
            World world;
            World.Pools pools;
            current.setContextClassLoader(own);
            try {
                world = World.real();
                pools = world.threads().share("host", world.clock(), error -> {});
            } finally {
                current.setContextClassLoader(parent);
            }
            try {
                for (World.Threads threads : List.of(world.threads(), pools.forGroup("group", false))) {
                    assertLoader(threads, own);
                    assertLoader(threads.reserved(), own);
                }
            } finally {
                pools.close();
            }
        }
    }

    private static void assertLoader(World.Threads threads, ClassLoader expected) throws Exception {
        World.Worker worker = threads.worker("coracle-listener");
        try {
            for (Executor executor : List.<Executor>of(
                    threads.dependents(),
                    threads.codecs(),
                    threads.publishers("news"),
                    worker::execute,
                    task -> threads.runToEnd("coracle-stop", task))) {
                assertThat(CompletableFuture.supplyAsync(
                                        () -> Thread.currentThread().getContextClassLoader(), executor)
                                .get())
                        .isSameAs(expected);
            }
        } finally {
            worker.close();
        }
    }
}
