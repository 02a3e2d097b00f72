package dev.coracle.internal.state.machine;

import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;

/**
 * Detects whether a member's data was written by the key-value store or by an application, by inspecting the first
 * snapshot or command that the member reads. This is needed for data directories of older versions, which do not record
 * that information. Merely decoding the data would prove nothing, because a byte-array codec accepts any data.
 */
public final class ApplicationKindDetector {
    /**
     * The bytes with which a key-value store's snapshot starts, in the old releases that did not record the kind of
     * application.
     */
    private static final byte[] STORE_SNAPSHOT = {'C', 'S', 'T', 'O'};

    /**
     * The bytes with which the key-value store's command for recording its cluster ID starts, in the old releases that
     * did not record the kind of application.
     */
    private static final byte[] STORE_COMMAND = {8, 7};

    /**
     * Says which kind of application wrote a member's data.
     *
     * @param index the log index of the snapshot or command that was inspected
     * @param kind either the key-value store or a custom application. Different custom applications cannot be told
     *     apart
     */
    public record Evidence(long index, String kind) {}

    private final CompletableFuture<Evidence> found = new CompletableFuture<>();

    /**
     * Returns a future that completes on the state machine's thread once it is known whether the key-value store or
     * another application wrote the data.
     */
    public CompletableFuture<Evidence> found() {
        return found;
    }

    void onCommand(long index, byte[] command) {
        if (!found.isDone()) {
            conclude(index, command, STORE_COMMAND);
        }
    }

    /** Inspects the first bytes of a snapshot's state, and returns a stream that still yields the whole state. */
    InputStream onSnapshot(long index, InputStream state) throws IOException {
        if (found.isDone()) {
            return state;
        }
        PushbackInputStream whole = new PushbackInputStream(state, STORE_SNAPSHOT.length);
        byte[] beginning = whole.readNBytes(STORE_SNAPSHOT.length);
        whole.unread(beginning);
        conclude(index, beginning, STORE_SNAPSHOT);
        return whole;
    }

    private void conclude(long index, byte[] data, byte[] ofStore) {
        boolean store = Arrays.equals(Arrays.copyOf(data, ofStore.length), ofStore);
        found.complete(new Evidence(
                index, store ? ApplicationKindCompatibility.STORE : ApplicationKindCompatibility.APPLICATION));
    }
}
