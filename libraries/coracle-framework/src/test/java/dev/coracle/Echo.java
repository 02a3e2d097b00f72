package dev.coracle;

import java.io.IOException;
import java.io.InputStream;

/** A state machine without state, which returns each command as its result. */
final class Echo<T> implements StateMachine<T, T> {
    @Override
    public T apply(T command) {
        return command;
    }

    @Override
    public PinnedState snapshot() {
        return out -> {};
    }

    @Override
    public void restore(InputStream in) throws IOException {
        in.readAllBytes();
    }
}
