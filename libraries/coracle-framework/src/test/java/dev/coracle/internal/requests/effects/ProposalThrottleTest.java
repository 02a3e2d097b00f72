package dev.coracle.internal.requests.effects;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.Heap;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.state.effects.EffectState;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What the simulation cannot cause: errors of the JVM. */
class ProposalThrottleTest {
    @Test
    void commandsGoOnAfterAnErrorWhileAnErrorIsReported() {
        EffectMemoryLimits limits = new EffectMemoryLimits(
                new EffectState(), new MemberConfiguration<>(Codec.int64(), Codec.int64()), Heap.UNKNOWN, () -> 0);
        ProposalThrottle throttle = new ProposalThrottle(limits, null, null, new MemberLogger(""));
        List<Object> results = new ArrayList<>();

        throttle.submit(
                0, ReplyCallbackFactory.of(results::add, failure -> runOutOfMemory()), turn -> runOutOfMemory());
        throttle.submit(0, ReplyCallbackFactory.of(results::add, results::add), turn -> turn.done("next"));

        assertThat(results).containsExactly("next");
    }

    private static void runOutOfMemory() {
        throw new OutOfMemoryError("made by the test");
    }
}
