package dev.coracle.internal.management.identity;

import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Lets a running member ask processes outside its cluster whether they are empty or belong to another. Thread-safe. */
public final class PresenceProber implements AutoCloseable {
    private final MemberConfiguration<?, ?, ?> settings;
    private final World world;

    /** A caller without a cluster ID, which those processes would refuse. Created when it is first needed. */
    private @Nullable Caller caller;

    private boolean closed;

    public PresenceProber(MemberConfiguration<?, ?, ?> settings, World world) {
        this.settings = settings;
        this.world = world;
    }

    /** Probes an address. The future never fails. */
    synchronized CompletableFuture<BootstrapProbeResult> ask(String address) {
        if (closed) {
            return CompletableFuture.completedFuture(new BootstrapProbeResult.Unknown("this member has stopped"));
        }
        if (caller == null) {
            caller = world.networks().caller(settings.channelCredentials, settings.kind);
        }
        return BootstrapProbeResult.ask(caller, address, false);
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (caller != null) {
            caller.close();
        }
    }
}
