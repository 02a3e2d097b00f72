package dev.coracle;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** Several versions of a command type, and a state machine for all of them. */
final class RecordVersions {
    enum Speed {
        NORMAL
    }

    sealed interface First {
        record Transfer(String from, String to, Speed speed) implements First {}
    }

    sealed interface Swapped {
        record Transfer(String to, String from, Speed speed) implements Swapped {}
    }

    sealed interface Renamed {
        record Transfer(String payer, String to, Speed speed) implements Renamed {}
    }

    sealed interface Extended {
        enum Speed {
            NORMAL,
            INSTANT
        }

        record Transfer(String from, String to, Extended.Speed speed, long fee) implements Extended {}

        record Cancel() implements Extended {}
    }

    static final First PAYMENT = new First.Transfer("ann", "bob", Speed.NORMAL);

    /** Keeps the text of each command, and returns that of the latest. */
    static final class Journal<C> implements StateMachine<C, String> {
        private static final Codec<List<String>> LINES = Codec.list(Codec.utf8());

        List<String> lines = new ArrayList<>();

        @Override
        public String apply(C command) {
            lines.add(command.toString());
            return command.toString();
        }

        @Override
        public PinnedState snapshot() {
            byte[] bytes = LINES.encode(lines);
            return out -> out.write(bytes);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            lines = LINES.decode(in.readAllBytes());
        }
    }

    /** Keeps a number, and writes its snapshots with a record codec that the builder is not told about. */
    static class Stock<S> implements StateMachine<Long, Long> {
        final Codec<S> codec;
        S state;

        Stock(Class<S> type, S state) {
            this.codec = Codec.records(type);
            this.state = state;
        }

        @Override
        public Long apply(Long command) {
            return command;
        }

        @Override
        public PinnedState snapshot() {
            S pinned = state;
            return out -> out.write(codec.encode(pinned));
        }

        @Override
        public void restore(InputStream in) throws IOException {
            state = codec.decode(in.readAllBytes());
        }
    }

    record Counts(long free, long reserved) {}

    interface Reordered {
        record Counts(long reserved, long free) {}
    }

    interface Relabeled {
        record Counts(long available, long reserved) {}
    }

    private RecordVersions() {}

    /** Asserts that an action is refused because of the given change, and returns the ID that accepts the change. */
    static String refusedFor(String change, ThrowingCallable action) {
        return idIn(
                assertThatThrownBy(action).hasMessageContaining(change).actual().getMessage());
    }

    static String idIn(String message) {
        return Pattern.compile("shape-[0-9a-f]{8}")
                .matcher(message)
                .results()
                .map(MatchResult::group)
                .findFirst()
                .orElseThrow();
    }
}
