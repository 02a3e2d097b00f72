package dev.coracle.entities;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.local.TestShardBatchContext.LocalCall;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.shard.InMemoryShard;
import dev.coracle.entities.internal.shard.ShardAccess;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayDeque;
import java.util.Currency;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/** Sends so many messages from one command that their schemas take much of a log entry. */
class LargeFanOutTest {
    private static final EntityType<String> TYPE = EntityType.of("firms", String.class, Request.class);

    sealed interface Request extends Command<String, Void> {}

    record Money(BigDecimal amount, Currency currency) {}

    enum Reason {
        SALARY,
        BONUS,
        EXPENSES,
        CORRECTION
    }

    record Credit(Money money, Reason reason, String reference, LocalDate valueDate) implements Request {
        @Override
        public Void run(Entity<String> account) {
            return null;
        }
    }

    record PayAll(int employees) implements Request {
        @Override
        public Void run(Entity<String> firm) {
            Credit credit = new Credit(
                    new Money(new BigDecimal("2500.00"), Currency.getInstance("EUR")),
                    Reason.SALARY,
                    "2030-01",
                    LocalDate.of(2030, 1, 31));
            for (int i = 0; i < employees; i++) {
                firm.send(TYPE, "account-" + i, credit, credit);
            }
            return null;
        }
    }

    @Test
    void aLargeCommandWaitsForABatchOfItsOwn() {
        InMemoryShard shard = ShardAccess.withSchemas(new InMemoryShard(TYPE, "firms/0"));
        assertThat(firstBatch(shard, 500, 2100).messages()).hasSize(500);
        Batch alone = firstBatch(shard, 2100);
        assertThat(alone.messages()).hasSize(2100);
        assertThat(ShardRequest.CODEC.encode(alone).length).isLessThan(Batch.MAX_BYTES);
    }

    private static Batch firstBatch(InMemoryShard shard, int... payrolls) {
        Queue<LocalCall> calls = new ArrayDeque<>();
        for (int employees : payrolls) {
            byte[] command = shard.state().schemas.encodeMessage(EntitySchema.of(TYPE), new PayAll(employees));
            calls.add(new LocalCall(
                    new ShardRequest.Call("firm", command, 0, null, 1), DecidingStateMachine.Mode.SINGLE));
        }
        return (Batch) shard.decide(ShardAccess.turn(calls, Instant.EPOCH)).orElseThrow();
    }

    @Test
    void theErrorNamesTheShareOfTheSchemas() {
        assertThatThrownBy(() -> TestEntities.of(TYPE).call(TYPE, "firm", new PayAll(3000)))
                .hasMessageContaining("these schemas count as");
    }
}
