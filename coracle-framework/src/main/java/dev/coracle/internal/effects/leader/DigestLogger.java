package dev.coracle.internal.effects.leader;

import dev.coracle.internal.effects.state.EffectEntry;
import dev.coracle.internal.effects.state.EffectState;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/** Logs the digests of the effects, one entry at a time. Confined to the leader's worker. */
public final class DigestLogger {
    /** How long commands without effects collect. Nothing waits for their digest. */
    private static final long COLLECT_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final EffectState state;
    private final IntSupplier applicationVersion;
    private final Proposals proposals;
    private final EffectThread worker;
    private boolean proposing;
    private boolean collecting;
    private boolean collected;

    public DigestLogger(EffectState state, IntSupplier applicationVersion, Proposals proposals, EffectThread worker) {
        this.state = state;
        this.applicationVersion = applicationVersion;
        this.proposals = proposals;
        this.worker = worker;
    }

    /** @param again asks for another call */
    void advance(Runnable again) {
        EffectEntry.Digest next = proposing ? null : state.nextDigest(applicationVersion.getAsInt());
        if (next == null) {
            return;
        }
        if (next.digest() != 0 || collected) {
            proposing = true;
            collected = false;
            Runnable end = () -> {
                proposing = false;
                again.run();
            };
            proposals.propose(
                    next,
                    worker.<@Nullable Object>reply(
                            applied -> end.run(),
                            failure -> worker.schedule(end, proposals.timing().tickNanos())));
        } else if (!collecting) {
            collecting = true;
            worker.schedule(
                    () -> {
                        collecting = false;
                        collected = true;
                        again.run();
                    },
                    COLLECT_NANOS);
        }
    }
}
