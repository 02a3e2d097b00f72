package dev.coracle.internal.management.tls;

import dev.coracle.internal.foundation.world.World;
import java.util.concurrent.TimeUnit;

/**
 * Polls credential files for changes while the credentials are in use. A running member or an open connection counts as
 * using them. Polling stops while they are unused, because a scheduled task would prevent the application's class
 * loader from being garbage collected. The next use reloads the files and resumes polling.
 */
public final class CredentialWatcher {
    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final CredentialFiles files;
    private final ReloadableCredentials credentials;
    private final World.Worker worker;

    /** Whether the credentials were used since the last poll. */
    private volatile boolean used = true;

    /** Whether the next check for changed TLS credentials is scheduled. */
    private volatile boolean polling = true;

    private CredentialWatcher(CredentialFiles files, ReloadableCredentials credentials, World.Worker worker) {
        this.files = files;
        this.credentials = credentials;
        this.worker = worker;
    }

    public static void watch(CredentialFiles files, ReloadableCredentials credentials, World.Worker worker) {
        CredentialWatcher watcher = new CredentialWatcher(files, credentials, worker);
        credentials.beforeUse(watcher::beforeUse);
        worker.schedule(watcher::poll, PERIOD_NANOS);
    }

    private void beforeUse() {
        if (!used) {
            used = true;
        }
        if (!polling) {
            resume();
        }
    }

    /**
     * Reloads the credential files and resumes polling. Other threads that need the credentials wait until the reload
     * is done. They could otherwise trust a certificate authority that was removed from the files while polling was
     * stopped.
     */
    private synchronized void resume() {
        if (!polling) {
            files.reload(credentials);
            worker.schedule(this::poll, PERIOD_NANOS);
            polling = true;
        }
    }

    private void poll() {
        if (used) {
            used = false;
            worker.schedule(this::poll, PERIOD_NANOS);
            files.poll(credentials);
        } else {
            pause();
        }
    }

    private synchronized void pause() {
        polling = false;
    }
}
