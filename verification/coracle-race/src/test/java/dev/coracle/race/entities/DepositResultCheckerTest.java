package dev.coracle.race.entities;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.race.BenchmarkFailedException;
import org.junit.jupiter.api.Test;

class DepositResultCheckerTest {
    @Test
    void answersMayComeInAnyOrderButALostDepositIsNoticed() throws BenchmarkFailedException {
        DepositResultChecker balances = new DepositResultChecker(1);
        balances.choose(1);
        balances.choose(1);
        balances.onAnswer(2);
        balances.onAnswer(1);
        balances.check();

        balances.choose(1);
        balances.onAnswer(2);

        assertThatThrownBy(balances::check).hasMessageContaining("wrong by -1 cents");
    }
}
