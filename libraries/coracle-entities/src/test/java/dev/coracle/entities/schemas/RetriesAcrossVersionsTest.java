package dev.coracle.entities.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.RaftException;
import dev.coracle.effects.Once;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.SchemaRevision;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Retries commands that a function converts, while the versions of the callers and of the leader change. */
class RetriesAcrossVersionsTest {
    private static final String DONE_ONCE = "1";
    private static final String RETRY = "RETRY";
    private static final String REFUSED = "NOT_DONE";

    /** Returns the number of commands that have run. */
    interface Count extends Command<Long, Long> {
        @Override
        default Long run(Entity<Long> entity) {
            entity.set(entity.exists() ? entity.state() + 1 : 1);
            return entity.state();
        }
    }

    interface One {
        EntityType<Long> TYPE = EntityType.of("accounts", Long.class, Request.class);

        sealed interface Request {}

        sealed interface Money {}

        record Euros(long amount) implements Money {}

        record Cents(long amount) implements Money {}

        enum Speed {
            SLOW,
            FAST
        }

        record Pay(Money money) implements Request, Count {}

        record Ship(Speed speed) implements Request, Count {}

        record Book(long euros) implements Request, Count {}

        record Note(int number) implements Request, Count {}
    }

    interface Two {
        EntityType<Long> TYPE = EntityType.of("accounts", Long.class, Request.class)
                .migrate(One.Euros.class, Money.class, old -> new Cents(100 * old.amount()))
                .migrate(One.Speed.class, Speed.class, old -> Speed.FAST)
                .migrate(One.Book.class, Request.class, old -> new Post(100 * old.euros()));

        sealed interface Request {}

        sealed interface Money {}

        record Cents(long amount) implements Money {}

        @SchemaRevision(1)
        enum Speed {
            FAST
        }

        record Pay(Money money) implements Request, Count {}

        record Ship(Speed speed) implements Request, Count {}

        record Post(long cents) implements Request, Count {}

        record Note(long number) implements Request, Count {}
    }

    interface Three {
        EntityType<Long> TYPE = EntityType.of("accounts", Long.class, Request.class)
                .migrate(One.Euros.class, Money.class, old -> new Mills(1000 * old.amount()))
                .migrate(Two.Cents.class, Money.class, old -> new Mills(10 * old.amount()))
                .migrate(One.Speed.class, Two.Speed.class, old -> Two.Speed.FAST)
                .migrate(Two.Speed.class, Speed.class, old -> Speed.EXPRESS)
                .migrate(One.Book.class, Request.class, old -> new Post(100 * old.euros()));

        sealed interface Request {}

        sealed interface Money {}

        record Mills(long amount) implements Money {}

        @SchemaRevision(2)
        enum Speed {
            EXPRESS
        }

        record Pay(Money money) implements Request, Count {}

        record Ship(Speed speed) implements Request, Count {}

        record Post(long cents) implements Request, Count {}

        record Note(long number) implements Request, Count {}
    }

    /** Follows {@link One}, which already has the successor of the removed command. */
    interface Merged {
        EntityType<Long> TYPE = EntityType.of("accounts", Long.class, Request.class)
                .migrate(One.Book.class, Request.class, old -> new Pay(new One.Euros(old.euros())));

        sealed interface Request {}

        record Pay(One.Money money) implements Request, Count {}

        record Ship(One.Speed speed) implements Request, Count {}

        record Note(int number, String channel) implements Request, Count {}
    }

    private static final List<EntityType<Long>> VERSIONS = List.of(One.TYPE, Two.TYPE, Three.TYPE);

    private RedeployableShard shard;

    @Test
    void aRetryWithARemovedSubtypeGetsTheStoredResult() {
        assertThat(failedRetries(
                        new One.Pay(new One.Euros(5)),
                        new Two.Pay(new Two.Cents(500)),
                        new Three.Pay(new Three.Mills(5000))))
                .isEmpty();
    }

    @Test
    void aRetryWithAConvertedEnumGetsTheStoredResult() {
        assertThat(failedRetries(
                        new One.Ship(One.Speed.SLOW),
                        new Two.Ship(Two.Speed.FAST),
                        new Three.Ship(Three.Speed.EXPRESS)))
                .isEmpty();
    }

    @Test
    void aRetryOfARemovedCommandFailsOnlyWhileTheLeaderLacksTheFunction() {
        assertThat(failedRetries(new One.Book(5), new Two.Post(500), new Three.Post(500)))
                .allMatch(failure -> failure.endsWith("leader 0: " + RETRY));
    }

    @Test
    void anOlderLeaderRecognizesAnIdenticalRetryOfARemovedCommand() {
        start(0);
        shard.deploy(Merged.TYPE);
        assertThat(call(0, new One.Book(5))).isEqualTo(DONE_ONCE);
        shard.deploy(One.TYPE);
        assertThat(call(0, new One.Book(5))).isEqualTo(DONE_ONCE);
        assertThat(call(0, new One.Book(6))).isEqualTo(REFUSED);
    }

    @Test
    void aRetryMayFillAFieldThatTheFirstCallerLacked() {
        start(0);
        var ann = shard.deploy(Merged.TYPE).of("ann");
        assertThat(call(0, new One.Note(5))).isEqualTo(DONE_ONCE);
        assertThat(ann.call(new Merged.Note(5, "web"), Once.key("k")).join()).isEqualTo(1);
        assertThat(ann.call(new Merged.Note(6, "web"), Once.key("k"))).isCompletedExceptionally();
    }

    @Test
    void aDifferentCommandIsRefused() {
        assertRefused(0, new One.Pay(new One.Euros(5)), 0, new One.Pay(new One.Euros(6)));
        assertRefused(0, new One.Pay(new One.Euros(5)), 1, new Two.Note(5));
        assertRefused(0, new One.Book(5), 0, new One.Book(6));
        assertRefused(0, new One.Note(5), 0, new One.Book(5));
        assertRefused(0, new One.Note(5), 1, new Two.Note(6));
        assertRefused(0, new One.Note(5), 1, new Two.Note(Long.MAX_VALUE));
        assertRefused(1, new Two.Post(500), 0, new One.Book(6));
        assertRefused(1, new Two.Pay(new Two.Cents(500)), 1, new Two.Pay(new Two.Cents(600)));
        assertRefused(2, new Three.Pay(new Three.Mills(5000)), 1, new Two.Pay(new Two.Cents(600)));
    }

    private void assertRefused(int firstVersion, Count first, int secondVersion, Count second) {
        start(firstVersion);
        assertThat(call(firstVersion, first)).isEqualTo(DONE_ONCE);
        shard.deploy(VERSIONS.get(Math.max(1, firstVersion)));
        assertThat(call(secondVersion, second)).as("%s, %s", first, second).isEqualTo(REFUSED);
    }

    /** Runs a command on each version, and retries its equivalents during the upgrades and rollbacks that follow. */
    private List<String> failedRetries(Count... commands) {
        List<String> failures = new ArrayList<>();
        for (int first = 0; first < commands.length; first++) {
            start(first);
            assertThat(call(0, commands[0])).isEqualTo(DONE_ONCE);
            for (int leader : List.of(first, 1, 2, 1, 0)) {
                shard.deploy(VERSIONS.get(leader));
                for (int caller = 0; caller < commands.length; caller++) {
                    String outcome = call(caller, commands[caller]);
                    if (!outcome.equals(DONE_ONCE)) {
                        failures.add("run by " + first + ", caller " + caller + ", leader " + leader + ": " + outcome);
                    }
                }
            }
        }
        return failures;
    }

    private void start(int version) {
        shard = new RedeployableShard();
        VERSIONS.subList(0, version + 1).forEach(shard::deploy);
    }

    private String call(int version, Count command) {
        return shard.caller(VERSIONS.get(version))
                .of("ann")
                .call(command, Once.key("k"))
                .thenApply(String::valueOf)
                .exceptionally(failure -> RaftException.of(failure).certainty().name())
                .join();
    }
}
