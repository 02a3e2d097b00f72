package dev.coracle.entities.schemas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.entities.EntityType;
import dev.coracle.entities.SchemaRevision;
import dev.coracle.entities.schemas.AccountVersions.Cents;
import dev.coracle.entities.schemas.AccountVersions.Limited;
import dev.coracle.entities.schemas.AccountVersions.Store;
import dev.coracle.entities.schemas.AccountVersions.Wide;
import dev.coracle.entities.schemas.FunctionInputsTest.Enclosing;
import dev.coracle.entities.schemas.FunctionInputsTest.Money;
import dev.coracle.entities.schemas.SchemaRevisionTest.Second;
import dev.coracle.entities.schemas.SchemaRevisionTest.Third;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that the oldest values pass the right functions after a record has changed again. */
class EarlierFunctionsTest {
    interface SameFields {
        @SchemaRevision(3)
        record Account(long amount) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        EntityType<Account> TYPE = EntityType.of("accounts", Account.class, Request.class)
                .migrate(Second.Account.class, old -> new Account(old.amount() + 1));
        EntityType<Account> CHAINED =
                TYPE.migrate(Wide.Account.class, Second.Account.class, old -> new Second.Account(old.amount() * 100));
    }

    interface Graded {
        record Account(long amount, String grade) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        EntityType<Account> TYPE = EntityType.of("accounts", Account.class, Request.class)
                .migrate(Limited.Account.class, old -> new Account(old.amount() * 100, "A"));
    }

    sealed interface Renamed {
        record Save(Wide.Account value) implements Renamed, Store<Wide.Account> {}
    }

    sealed interface Removed {
        record Replace(Wide.Account value) implements Removed, Store<Wide.Account> {}
    }

    private static final EntityType<Cents.Account> OLDEST_FIRST = Cents.BARE
            .migrate(Limited.Account.class, old -> new Cents.Account(old.amount() * 100))
            .migrate(Graded.Account.class, old -> new Cents.Account(old.amount));
    private static final EntityType<Cents.Account> NEWEST_FIRST = Cents.BARE
            .migrate(Graded.Account.class, old -> new Cents.Account(old.amount))
            .migrate(Limited.Account.class, old -> new Cents.Account(old.amount() * 100));

    private final RedeployableShard shard = new RedeployableShard();

    EarlierFunctionsTest() {
        shard.deploy(Wide.BARE).of("a").call(new Wide.Put(new Wide.Account(5))).join();
    }

    @Test
    void anUneditedFunctionCannotSkipARevisionThatKeepsTheFields() {
        shard.deploy(Second.TYPE);
        var unedited = SameFields.TYPE.migrate(Wide.Account.class, old -> new SameFields.Account(old.amount() * 100));
        assertThatThrownBy(() -> shard.deploy(unedited)).hasMessageContaining(".reviewedMigrations(Account.class, 3)");
        var direct = SameFields.TYPE
                .migrate(Wide.Account.class, old -> new SameFields.Account(old.amount() * 100 + 1))
                .reviewedMigrations(SameFields.Account.class, 3);
        for (var type : List.of(direct, SameFields.CHAINED)) {
            assertThat(shard.deploy(type).of("a").find().join()).contains(new SameFields.Account(501));
        }
    }

    @Test
    void aDirectFunctionNeedsNoReviewIfItHadToBeEdited() {
        shard.deploy(Second.TYPE);
        var direct = Third.TYPE.migrate(Wide.Account.class, old -> new Third.Account(old.amount() * 100, 1000));
        assertThat(shard.deploy(direct).of("a").find().join()).contains(new Third.Account(500, 1000));
    }

    @Test
    void theFunctionsOfEnclosingRecordsNeedAReviewForEachRevision() {
        @SchemaRevision(1)
        record AccountV1(Money amount) {}
        @SchemaRevision(1)
        record MoneyV1(long cents) {}
        var creating = Enclosing.BARE.migrate(Wide.Account.class, old -> null);
        var reading = Second.BARE.migrate(AccountV1.class, old -> null);
        for (EntityType<?> type : List.of(creating, reading)) {
            var revised = type.migrate(MoneyV1.class, Money.class, old -> new Money(old.cents * 100));
            assertThatThrownBy(() -> shard.deploy(revised)).hasMessageContaining(".reviewedMigrations(Money.class, 2)");
            assertThatThrownBy(() -> revised.reviewedMigrations(Money.class, 1)).hasMessageContaining("has revision 2");
            new RedeployableShard().deploy(revised.reviewedMigrations(Money.class, 2));
        }
    }

    @Test
    void aFunctionThatReadsARemainingFieldNeedsAReview() {
        @SchemaRevision(1)
        record AccountV1(Money amount) {}
        @SchemaRevision(1)
        record MoneyV1(long cents, int tax) {}
        var type = Second.BARE.migrate(AccountV1.class, old -> null).migrate(MoneyV1.class, Money.class, old -> null);
        assertThatThrownBy(() -> shard.deploy(type)).hasMessageContaining(".reviewedMigrations(Money.class, 2)");
    }

    @Test
    void aReviewIsDeletedWithItsFunction() {
        assertThatThrownBy(() -> shard.deploy(Second.BARE.reviewedMigrations(Second.Account.class, 2)))
                .hasMessageContaining("no function returns Account");
    }

    @Test
    void aRenamedCommandCanBeRemoved() {
        var renamed =
                EntityType.of("accounts", Wide.Account.class, Renamed.class).renamedClass(Renamed.Save.class, "Put");
        shard.deploy(renamed);
        var removed = EntityType.of("accounts", Wide.Account.class, Removed.class)
                .migrate(Renamed.Save.class, Removed.class, old -> new Removed.Replace(old.value));
        assertThat(shard.tryDeploy(removed)).contains("Put was removed");
        var accounts = shard.deploy(removed.renamedClass(Renamed.Save.class, "Put"));
        shard.caller(Wide.BARE).of("a").call(new Wide.Put(new Wide.Account(7))).join();
        assertThat(accounts.of("a").find().join()).contains(new Wide.Account(7));
    }

    @Test
    void aHistoryThatShowsNoOrderKeepsTheReleasedChoice() {
        record Later(long amount, int limit, String grade) {}
        shard.deploy(Cents.BARE
                .migrate(Limited.Account.class, old -> new Cents.Account(old.amount() * 100))
                .migrate(Later.class, old -> new Cents.Account(old.amount)));
        shard.removeNotes("");
        var newestFirst = Cents.BARE
                .migrate(Later.class, old -> new Cents.Account(old.amount))
                .migrate(Limited.Account.class, old -> new Cents.Account(old.amount() * 100));
        assertThat(shard.deploy(newestFirst).of("a").find().join()).contains(new Cents.Account(500));
    }

    @Test
    void aFileThatFitsTwoDirectFunctionsPassesTheFirstOne() throws IOException {
        RedeployableShard imported = new RedeployableShard();
        imported.deploy(OLDEST_FIRST);
        imported.importFile(shard.exportFile());
        for (RedeployableShard each : List.of(shard, imported)) {
            assertThat(each.deploy(OLDEST_FIRST).of("a").find().join()).contains(new Cents.Account(500));
        }
    }

    @Test
    void anOrderThatWouldMisreadAFileIsRefused() {
        shard.deploy(Limited.BARE);
        shard.deploy(Graded.TYPE);
        assertThat(shard.tryDeploy(NEWEST_FIRST)).contains("would pass the wrong function");
        shard.admin().migrate(progress -> {}).join();
        assertThat(shard.tryDeploy(NEWEST_FIRST)).contains("would pass the wrong function");
        assertThat(shard.deploy(OLDEST_FIRST).of("a").find().join()).contains(new Cents.Account(500));
    }

    @Test
    void aHistoryWithoutNotesShowsTheOrderOfDirectFunctions() {
        shard.deploy(Limited.BARE);
        shard.deploy(Graded.TYPE);
        shard.directory.isAccepted = true;
        shard.deploy(NEWEST_FIRST);
        shard.directory.isAccepted = false;
        shard.removeNotes("");
        assertThat(shard.deploy(NEWEST_FIRST).of("a").find().join()).contains(new Cents.Account(500));
    }
}
