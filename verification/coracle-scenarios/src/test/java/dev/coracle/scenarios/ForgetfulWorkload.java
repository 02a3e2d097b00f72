package dev.coracle.scenarios;

import dev.coracle.Codec;
import dev.coracle.StateMachine;
import dev.coracle.testkit.Workload;
import java.io.IOException;
import java.io.InputStream;
import java.util.random.RandomGenerator;

/** A workload with a bug: its state machine counts commands, but leaves the count out of its snapshots. */
final class ForgetfulWorkload implements Workload<String, Long, ForgetfulWorkload.Forgetful> {
    static final class Forgetful implements StateMachine<String, Long> {
        private long count;

        @Override
        public Long apply(String command) {
            count++;
            return count;
        }

        @Override
        public PinnedState snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) throws IOException {
            count = in.readAllBytes().length;
        }
    }

    @Override
    public Forgetful newMachine() {
        return new Forgetful();
    }

    @Override
    public Codec<String> commands() {
        return Codec.utf8();
    }

    @Override
    public Codec<Long> results() {
        return Codec.int64();
    }

    @Override
    public Action<String, Long, Forgetful> next(RandomGenerator random) {
        return Action.command("one");
    }
}
