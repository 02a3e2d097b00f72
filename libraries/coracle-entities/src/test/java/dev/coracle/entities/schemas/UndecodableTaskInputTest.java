package dev.coracle.entities.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.ParkedWork;
import dev.coracle.entities.Task;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class UndecodableTaskInputTest {
    private static final Task<Long, Integer> NARROW = Task.of("charge", Integer.class);
    private static final Task<Long, Long> WIDE = Task.of("charge", Long.class);
    private static final EntityType<Long> BASE = EntityType.of("accounts", Long.class, Request.class);

    sealed interface Request {}

    record Pay() implements Request, Command<Long, Void> {
        @Override
        public Void run(Entity<Long> entity) {
            entity.set(0L);
            entity.start("payment", WIDE, Long.MAX_VALUE);
            return null;
        }
    }

    private final RedeployableShard shard = new RedeployableShard();

    @Test
    void attemptsOfAnOlderLeaderBackOffAndAreReportedButDoNotCount() {
        shard.deploy(BASE.task(NARROW.giveUpAfter(3)));
        shard.deploy(BASE.task(WIDE.giveUpAfter(3))).of("ann").call(new Pay()).join();
        shard.services.add(NARROW, (cents, attempt) -> null);
        shard.deploy(BASE.task(NARROW.giveUpAfter(3)));
        Set<ParkedWork> retries = new HashSet<>();
        for (int second = 0; second < 100; second++) {
            shard.advance(Duration.ofSeconds(1));
            retries.addAll(shard.admin().failingTasks("", 1).join().values());
        }
        assertThat(retries).hasSizeBetween(5, 10);
        assertThat(shard.machine.warnings()).anyMatch(warning -> warning.contains("the input cannot be decoded"));

        List<Integer> numbers = new ArrayList<>();
        shard.services.add(WIDE, (cents, attempt) -> {
            numbers.add(attempt.number());
            throw new IOException("unavailable");
        });
        shard.deploy(BASE.task(WIDE.giveUpAfter(3)));
        for (int minute = 0; minute < 10; minute++) {
            shard.advance(Duration.ofMinutes(1));
        }
        assertThat(numbers).containsExactly(1, 2, 3);
        assertThat(shard.admin().parked("", 1).join().values())
                .extracting(ParkedWork::attempts)
                .containsExactly(3);
    }
}
