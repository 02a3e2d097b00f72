package dev.coracle.testkit.internal.run;

import dev.coracle.StateMachine;
import java.io.IOException;
import java.io.InputStream;

/** A state that is only its size. A command adds so many KiB to its snapshots, and returns their total. */
final class Ballast implements StateMachine<Long, Long> {
    private Runnable onLoading = () -> {};
    private long kibibytes;

    /** Sets what runs after each KiB of the next restore. */
    void onLoading(Runnable listener) {
        onLoading = listener;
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
            onLoading.run();
        }
        onLoading = () -> {};
    }
}
