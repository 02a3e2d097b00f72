package dev.coracle.internal.state.effects;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.effects.EffectId;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class DueTimeOrderedSetTest {
    @Test
    void theDueBytesFollowTheItemsAndAClockThatGoesBothWays() {
        SplittableRandom random = new SplittableRandom(1);
        DueTimeOrderedSet schedule = new DueTimeOrderedSet();
        Map<String, PendingEffect> model = new HashMap<>();
        for (int step = 0; step < 1_000; step++) {
            PendingEffect item = new PendingEffect(
                    EffectId.NONE, random.nextInt(20), "k" + random.nextInt(30), new byte[random.nextInt(9)]);
            schedule.put(item);
            model.put(item.name(), item);
            long nowMillis = random.nextInt(20);

            assertThat(schedule.bytesDue(nowMillis))
                    .isEqualTo(model.values().stream()
                            .filter(kept -> kept.timeMillis() <= nowMillis)
                            .mapToLong(PendingEffect::bytes)
                            .sum());
        }
    }
}
