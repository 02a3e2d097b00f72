package dev.coracle.transport.grpc.internal.bundles;

import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Requests that wait to be sent, oldest first, and their total size. */
final class CallQueue {
    private final ArrayDeque<Call> calls = new ArrayDeque<>();
    private long bytes;

    void add(Call call) {
        calls.add(call);
        bytes += call.maxBytes;
    }

    @Nullable
    Call peek() {
        return calls.peek();
    }

    void remove() {
        bytes -= calls.remove().maxBytes;
    }

    /** Drops the requests that were cancelled or have failed while they waited. */
    void removeEnded() {
        for (int left = calls.size(); left > 0; left--) {
            Call call = calls.remove();
            bytes -= call.maxBytes;
            if (!call.isDone()) {
                add(call);
            }
        }
    }

    void forEach(Consumer<Call> action) {
        calls.forEach(action);
    }

    int size() {
        return calls.size();
    }

    long bytes() {
        return bytes;
    }
}
