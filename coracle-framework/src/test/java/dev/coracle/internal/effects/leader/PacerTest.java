package dev.coracle.internal.effects.leader;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.Heap;
import dev.coracle.internal.base.MemberLog;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.internal.settings.Settings;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What the simulation cannot cause: errors of the JVM. */
class PacerTest {
    @Test
    void commandsGoOnAfterAnErrorWhileAnErrorIsReported() {
        Limits limits = new Limits(new EffectState(), new Settings<>(Codec.int64(), Codec.int64()), Heap.UNKNOWN);
        Pacer pacer = new Pacer(limits, null, null, new MemberLog(""));
        List<Object> results = new ArrayList<>();

        pacer.submit(0, Replies.of(results::add, failure -> runOutOfMemory()), turn -> runOutOfMemory());
        pacer.submit(0, Replies.of(results::add, results::add), turn -> turn.done("next"));

        assertThat(results).containsExactly("next");
    }

    private static void runOutOfMemory() {
        throw new OutOfMemoryError("made by the test");
    }
}
