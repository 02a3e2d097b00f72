package dev.coracle.testkit.internal.run;

import dev.coracle.StateMachine;
import java.io.IOException;
import java.io.InputStream;

/** A state that is only its size. A command adds so many KiB to its snapshots, and returns their total. */
final class Ballast implements StateMachine<Long, Long> {
    private final Runnable onLoading;
    private long kibibytes;
    private boolean loaded;

    /** @param onLoading runs after each KiB of the first restore */
    Ballast(Runnable onLoading) {
        this.onLoading = onLoading;
    }

    long kibibytes() {
        return kibibytes;
    }

    @Override
    public Long apply(Long added) {
        kibibytes += added;
        return kibibytes;
    }

    @Override
    public PinnedState snapshot() {
        int bytes = Math.toIntExact(kibibytes << 10);
        return out -> out.write(new byte[bytes]);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        kibibytes = 0;
        while (in.readNBytes(1 << 10).length > 0) {
            kibibytes++;
            if (!loaded) {
                onLoading.run();
            }
        }
        loaded = true;
    }
}
