package dev.coracle.internal.requests.effects;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.effects.EffectId;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.state.effects.EffectLogEntry.Receive;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReceivedMessageMergerTest {
    private final List<Receive> entries = new ArrayList<>();
    private EffectId predecessor = EffectId.NONE;

    private void add(String type, String refusal, int bytes) {
        EffectId id = new EffectId(1, 1, entries.size());
        byte[] payload = new ByteWriter()
                .int64(-1)
                .int32(0)
                .text(type)
                .rest(new byte[bytes])
                .toByteArray();
        entries.add(new Receive(0, 7, "b", predecessor, id, refusal, payload, false));
        predecessor = id;
    }

    private void add(int... sizes) {
        for (int bytes : sizes) {
            add("type", "", bytes);
        }
    }

    /** Returns the position of each entry's last message. */
    private List<Integer> merge() throws MalformedException {
        List<Receive> merged = ReceivedMessageMerger.merge(entries, commands -> new byte[commands.size()]);
        for (int i = 1; i < merged.size(); i++) {
            assertThat(merged.get(i).predecessor()).isEqualTo(merged.get(i - 1).id());
        }
        return merged.stream().map(entry -> entry.id().position()).toList();
    }

    @Test
    void refusedReturnedAndLargeMessagesKeepTheirEntries() throws MalformedException {
        add(1, 1, 1);
        add("type", "refused", 1);
        add(1, 1);
        add("", "", 8);
        add(20_000, 8_000, 8_000, 8_000);
        assertThat(merge()).containsExactly(2, 3, 5, 6, 7, 9, 10);
    }

    @Test
    void aMessageThatMayFollowAnyOtherKeepsItsEntry() throws MalformedException {
        predecessor = null;
        add(1, 1, 1);
        assertThat(merge()).containsExactly(0, 2);
    }
}
