package dev.coracle.testkit.internal.base;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.BitSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DeltaDebuggingTest {
    private static BitSet upTo(int count) {
        BitSet all = new BitSet();
        all.set(0, count);
        return all;
    }

    private static BitSet of(int... numbers) {
        BitSet set = new BitSet();
        for (int number : numbers) {
            set.set(number);
        }
        return set;
    }

    private static boolean contains(BitSet set, BitSet part) {
        BitSet missing = (BitSet) part.clone();
        missing.andNot(set);
        return missing.isEmpty();
    }

    @Test
    void onlyTheNumbersNeededForTheFailureRemain() {
        BitSet needed = of(3, 57, 91);
        assertThat(DeltaDebugging.minimize(upTo(100), set -> contains(set, needed)))
                .isEqualTo(needed);
    }

    @Test
    void theResultIsEmptyIfTheEmptySetFails() {
        assertThat(DeltaDebugging.minimize(upTo(100), set -> true).isEmpty()).isTrue();
        assertThat(DeltaDebugging.minimize(new BitSet(), set -> true).isEmpty()).isTrue();
    }

    @Test
    void allNumbersRemainIfNoSubsetFails() {
        assertThat(DeltaDebugging.minimize(upTo(10), set -> false)).isEqualTo(upTo(10));
    }

    @Test
    void aPlanParsesTheNumbersThatItFormats() {
        assertThat(FaultAndOperationFilter.format(of(1, 2, 3, 7, 9, 10))).isEqualTo("1-3,7,9-10");
        assertThat(FaultAndOperationFilter.parse("faults", "1-3,7,9-10")).isEqualTo(of(1, 2, 3, 7, 9, 10));
        assertThat(FaultAndOperationFilter.parse("faults", "")).isEqualTo(new BitSet());
        assertThat(FaultAndOperationFilter.parse("faults", FaultAndOperationFilter.format(null)))
                .isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"x", "3-1", "-1", "1,,2", "1-", "9999999"})
    void aPlanRefusesMalformedNumbersAndNamesTheField(String text) {
        assertThatThrownBy(() -> FaultAndOperationFilter.parse("faults", text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("faults: ");
    }
}
