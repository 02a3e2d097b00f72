package dev.coracle.entities.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.RaftException;
import dev.coracle.effects.Once;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Checks the results that pass between a removed command and the command that its function returns. */
class RemovedCommandResultTest {
    record Closed(long paidOut) {}

    record Left(long balance) {}

    record Receipt(String reference, long paidOut) {}

    sealed interface Old {
        record Close() implements Old, Command<Long, Closed> {
            @Override
            public Closed run(Entity<Long> account) {
                account.set(0L);
                return new Closed(700);
            }
        }

        record Clear() implements Old, Command<Long, Void> {
            @Override
            public Void run(Entity<Long> account) {
                return null;
            }
        }
    }

    sealed interface New {
        record Withdraw() implements New, Command<Long, Left> {
            @Override
            public Left run(Entity<Long> account) {
                account.set(1L);
                return new Left(1);
            }
        }

        record PayOut() implements New, Command<Long, Receipt> {
            @Override
            public Receipt run(Entity<Long> account) {
                return new Receipt("r", 700);
            }
        }

        record Finish() implements New, Command<Long, Closed> {
            @Override
            public Closed run(Entity<Long> account) {
                return new Closed(300);
            }
        }

        record Forget() implements New, Command<Long, Void> {
            @Override
            public Void run(Entity<Long> account) {
                return null;
            }
        }
    }

    private static final EntityType<Long> OLD = EntityType.of("accounts", Long.class, Old.class);

    private final RedeployableShard shard = new RedeployableShard();

    @BeforeEach
    void closeAnAccount() {
        shard.deploy(OLD).of("ann").call(new Old.Close(), Once.key("k")).join();
    }

    @Test
    void anUnrelatedResultIsRefusedAndChangesNothing() {
        assertThat(retryAs(new New.Withdraw())).isEqualTo("NOT_DONE");
        assertThat(callAsOldVersion(new Old.Close())).isEqualTo("RETRY");
        assertThat(shard.caller(OLD).of("bob").find().join()).isEmpty();
    }

    @Test
    void theSameResultTypePassesInBothDirections() {
        assertThat(retryAs(new New.Finish())).isEqualTo("Closed[paidOut=700]");
        assertThat(callAsOldVersion(new Old.Close())).isEqualTo("Closed[paidOut=300]");
    }

    @Test
    void anotherResultTypeMustHaveAllOfTheCallersFields() {
        assertThat(retryAs(new New.PayOut())).isEqualTo("NOT_DONE");
        assertThat(callAsOldVersion(new Old.Close())).isEqualTo("Closed[paidOut=700]");
    }

    @Test
    void aCallerThatExpectsNoResultAcceptsAny() {
        assertThat(retryAs(new New.Forget())).isEqualTo("null");
        assertThat(callAsOldVersion(new Old.Close())).isEqualTo("RETRY");
        assertThat(callAsOldVersion(new Old.Clear())).isEqualTo("null");
    }

    @Test
    void theOldVersionStillGetsItsStoredResult() {
        retryAs(new New.Withdraw());
        assertThat(outcomeOf(shard.caller(OLD).of("ann").call(new Old.Close(), Once.key("k"))))
                .isEqualTo("Closed[paidOut=700]");
    }

    /** Deploys a version that converts {@code Close} to the successor, and retries the first call with that command. */
    private <R, C extends New & Command<Long, R>> String retryAs(C successor) {
        EntityType<Long> type = EntityType.of("accounts", Long.class, New.class)
                .migrate(Old.Close.class, New.class, old -> successor)
                .migrate(Old.Clear.class, New.class, old -> new New.PayOut());
        return outcomeOf(shard.deploy(type).of("ann").call(successor, Once.key("k")));
    }

    private String callAsOldVersion(Command<Long, ?> command) {
        return outcomeOf(shard.caller(OLD).of("bob").call(command));
    }

    private static String outcomeOf(CompletableFuture<?> call) {
        return call.thenApply(String::valueOf)
                .exceptionally(failure -> RaftException.of(failure).certainty().name())
                .join();
    }
}
