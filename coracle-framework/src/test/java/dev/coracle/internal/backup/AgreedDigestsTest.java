package dev.coracle.internal.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.internal.effects.state.AgreementStore;
import dev.coracle.internal.effects.state.EffectEntry;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AgreedDigestsTest {
    @ParameterizedTest
    @CsvSource({"0, 99, 0, 30", "10, 20, 10, 20", "30, 99, 0, 0", "0, 0, 0, 0"})
    void aRestoreGetsTheLogAndThePartOfTheRangeThatIsInIt(
            long after, long last, long restoredAfter, long restoredLast) {
        for (byte[] context : new byte[][] {null, new byte[8]}) {
            AgreedDigests restored = new AgreedDigests();
            for (long end = 10; end <= 30; end += 10) {
                Entry entry = digest(end, context);
                assertThat(restored.take(AgreedDigests.flag(entry, new AgreementStore.Range(after, last))))
                        .isEqualTo(entry);
            }
            assertThat(restored.range()).isEqualTo(new AgreementStore.Range(restoredAfter, restoredLast));
        }
    }

    @Test
    void theFlagFollowsTheTime() {
        Entry entry = digest(10, HexFormat.of().parseHex("0000019b00000001"));
        assertThat(AgreedDigests.flag(entry, new AgreementStore.Range(0, 10)).context())
                .asHexString()
                .isEqualTo("0000019B0000000141");
    }

    private static Entry digest(long last, byte[] context) {
        return new Entry(
                1, last + 1, EntryType.NORMAL, new EffectEntry.Digest(last - 10, last, 7, 0).encode(), context);
    }
}
