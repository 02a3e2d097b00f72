package dev.coracle.internal.management.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.TlsFixtures;
import dev.coracle.internal.foundation.world.SystemClockSource;
import dev.coracle.internal.foundation.world.World;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("jdk")
class CredentialWatcherTest {
    private final Queue<Runnable> polls = new ArrayDeque<>();

    private final World.Worker worker = new World.Worker() {
        @Override
        public void execute(Runnable task) {
            polls.add(task);
        }

        @Override
        public void schedule(Runnable task, long delayNanos) {
            polls.add(task);
        }

        @Override
        public void close() {}
    };

    @Test
    void unusedCredentialsAreNotPolledAndTheirNextUseReadsTheFiles(@TempDir Path folder) throws Exception {
        Path authorities = TlsFixtures.write(folder.resolve("authorities"), "authority");
        CredentialFiles files = new CredentialFiles(null, null, authorities, null, "");
        ReloadableCredentials credentials = files.load(new SystemClockSource());
        CredentialWatcher.watch(files, credentials, worker);
        for (int i = 0; i < 5; i++) {
            assertThat(credentials.withdrawals()).isZero();
            polls.remove().run();
        }
        polls.remove().run();
        assertThat(polls).isEmpty();

        TlsFixtures.write(authorities, "foreign");
        assertThat(credentials.withdrawals()).isOne();
        assertThat(polls).hasSize(1);
    }
}
