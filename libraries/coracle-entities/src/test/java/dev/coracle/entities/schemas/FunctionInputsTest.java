package dev.coracle.entities.schemas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.SchemaRevision;
import dev.coracle.entities.Table;
import dev.coracle.entities.TestEntities;
import dev.coracle.entities.schemas.AccountVersions.Decimal;
import dev.coracle.entities.schemas.AccountVersions.Euros;
import dev.coracle.entities.schemas.AccountVersions.Named;
import dev.coracle.entities.schemas.AccountVersions.Store;
import dev.coracle.entities.schemas.AccountVersions.Wide;
import dev.coracle.entities.schemas.SchemaRevisionTest.Second;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a function receives only the values and fields that it was written for. */
class FunctionInputsTest {
    @SchemaRevision(1)
    record Price(long amount, int tax) {}

    @SchemaRevision(1)
    record Fee(long amount) {}

    @SchemaRevision(2)
    record Money(long cents) {}

    interface Separate {
        @SchemaRevision(1)
        record Account(Price price, Fee fee) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
    }

    interface Merged {
        record Account(Money price, Money fee) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
    }

    interface Enclosing {
        @SchemaRevision(2)
        record Account(Money price, Money fee) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
    }

    interface Gross {
        @SchemaRevision(2)
        record Account(long gross) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
    }

    interface OldResult {
        record Receipt(String name, long amount) {}

        sealed interface Request {}

        record Pay() implements Request, Command<Fee, Receipt> {
            @Override
            public Receipt run(Entity<Fee> entity) {
                return new Receipt("Ann", 5);
            }
        }

        EntityType<Fee> BARE = EntityType.of("accounts", Fee.class, Request.class);
    }

    interface NewResult {
        @SchemaRevision(1)
        record ReceiptV1(long amount, String holder) {}

        @SchemaRevision(2)
        record Receipt(String holder) {}

        sealed interface Request {}

        record Pay() implements Request, Command<Fee, Receipt> {
            @Override
            public Receipt run(Entity<Fee> entity) {
                return new Receipt("Ann");
            }
        }

        EntityType<Fee> TYPE = EntityType.of("accounts", Fee.class, Request.class)
                .migrate(ReceiptV1.class, Receipt.class, old -> new Receipt(old.holder));
    }

    private final RedeployableShard shard = new RedeployableShard();

    @Test
    void aLaterDropDoesNotTakeARenamedFieldFromAFunction() {
        @SchemaRevision(1)
        record AccountV1(long net) {}
        var put = new Euros.Put(new Euros.Account(5));
        shard.deploy(Euros.BARE).of("a").call(put).join();
        var type = Gross.BARE.migrate(AccountV1.class, old -> new Gross.Account(old.net + 1));
        var accounts = shard.deploy(type.renamedField(AccountV1.class, "euros", "net"));
        assertThat(accounts.of("a").find().join()).contains(new Gross.Account(6));
        var dropping = type.droppedField(Gross.Account.class, "euros");
        assertThat(shard.tryDeploy(dropping)).contains(".renamedField(AccountV1.class");
        shard.admin().migrate(progress -> {}).join();
        assertThat(shard.tryDeploy(dropping)).contains(".renamedField(AccountV1.class");
    }

    @Test
    void aMergeIsRefusedUntilTheEnclosingRecordIsConverted(@TempDir Path folder) throws IOException {
        var put = new Separate.Put(new Separate.Account(new Price(5, 0), new Fee(30)));
        shard.deploy(Separate.BARE).of("a").call(put).join();
        var merged = Merged.BARE
                .migrate(Price.class, Money.class, old -> new Money(old.amount * 100))
                .migrate(Fee.class, Money.class, old -> new Money(old.amount))
                .reviewedMigrations(Money.class, 2);
        assertThat(shard.tryDeploy(merged)).contains("enclosing record");
        Path file = folder.resolve("accounts.schema");
        TestEntities.checkSchema(Separate.BARE, file);
        assertThatThrownBy(() -> TestEntities.checkSchema(merged, file)).hasMessageContaining("enclosing record");
        var enclosing = Enclosing.BARE.migrate(
                Separate.Account.class,
                old -> new Enclosing.Account(new Money(old.price.amount * 100), new Money(old.fee.amount)));
        assertReadEverywhere(enclosing, new Enclosing.Account(new Money(500), new Money(30)));
    }

    @Test
    void aMergeWithoutRevisionsIsRefusedIfBothClassesWouldPassOneFunction() {
        shard.deploy(Wide.BARE.tables(Table.of("fees", Long.class, Fee.class)));
        var merged = Euros.BARE
                .tables(Table.of("fees", Long.class, Euros.Account.class))
                .migrate(Wide.Account.class, old -> new Euros.Account(old.amount()))
                .migrate(Fee.class, old -> new Euros.Account(old.amount / 100));
        assertThat(shard.tryDeploy(merged)).contains("Fee is merged");
    }

    @Test
    void aDeployedFunctionIsNotAppliedToAnotherClass() {
        shard.deploy(Second.TYPE.tables(Table.of("fees", Long.class, Fee.class)));
        var merged = Second.TYPE.tables(Table.of("fees", Long.class, Second.Account.class));
        assertThat(shard.tryDeploy(merged)).contains("Fee is merged");
    }

    @Test
    void onlyABackupMayPassTwoClassesToOneFunction() {
        shard.deploy(Wide.BARE.tables(Table.of("fees", Long.class, Fee.class)));
        var merged = Second.TYPE.tables(Table.of("fees", Long.class, Second.Account.class));
        assertThat(shard.tryDeploy(merged)).contains("Fee is merged");
        shard.directory = new RedeployableShard.Directory();
        assertThat(shard.tryDeploy(merged)).isEmpty();
    }

    @Test
    void anUnchangedTableDoesNotTakeAFunctionFromAField() throws IOException {
        Table<Long, BigDecimal> rates = Table.of("rates", Long.class, BigDecimal.class);
        var put = new Wide.Put(new Wide.Account(150));
        shard.deploy(Wide.BARE.tables(rates)).of("a").call(put).join();
        var type = Decimal.BARE.migrate(Long.class, BigDecimal.class, cents -> BigDecimal.valueOf(cents, 2));
        assertReadEverywhere(type.tables(rates), new Decimal.Account(new BigDecimal("1.50")));
    }

    @Test
    void aWidenedTableDoesNotTakeAFunctionFromAField() throws IOException {
        Table<Long, BigDecimal> rates = Table.of("rates", Long.class, BigDecimal.class);
        var accounts = shard.deploy(Wide.BARE.tables(rates, Table.of("counts", Long.class, Integer.class)));
        accounts.of("a").call(new Wide.Put(new Wide.Account(150))).join();
        var type = Decimal.BARE.migrate(Long.class, BigDecimal.class, cents -> BigDecimal.valueOf(cents, 2));
        var widened = type.tables(rates, Table.of("counts", Long.class, Long.class));
        assertReadEverywhere(widened, new Decimal.Account(new BigDecimal("1.50")));
    }

    @Test
    void theRenameOfARetiredResultCanBeDeletedBeforeItsFunction() {
        shard.deploy(OldResult.BARE);
        shard.deploy(NewResult.TYPE.renamedField(NewResult.ReceiptV1.class, "name", "holder"));
        assertThat(shard.tryDeploy(NewResult.TYPE.tables(Table.of("fees", Long.class, Fee.class))))
                .contains(".renamedField(ReceiptV1.class");
        shard.admin().migrate(progress -> {}).join();
        shard.deploy(NewResult.TYPE.tables(Table.of("fees", Long.class, Fee.class)));
    }

    @Test
    void aBackupOfEqualClassesIsReadUnlessEachSeemsToHaveItsOwnFunction() {
        @SchemaRevision(1)
        record AccountV2(long amount, int tax) {}
        record FeeV2(long amount, int tax) {}
        var accounts = shard.deploy(Wide.BARE.tables(Table.of("fees", Long.class, Fee.class)));
        accounts.of("a").call(new Wide.Put(new Wide.Account(500))).join();
        shard.directory = new RedeployableShard.Directory();
        var merged = Euros.BARE
                .tables(Table.of("fees", Long.class, Euros.Account.class))
                .migrate(Wide.Account.class, old -> new Euros.Account(old.amount() / 100));
        var separate = merged.migrate(FeeV2.class, old -> new Euros.Account(old.amount + old.tax));
        assertThat(shard.tryDeploy(separate)).contains("Fee is merged");
        var restored = shard.deploy(merged.migrate(AccountV2.class, old -> new Euros.Account(old.amount + old.tax)));
        assertThat(restored.of("a").find().join()).contains(new Euros.Account(5));
    }

    @Test
    void classesWithSeparateFunctionsAreMergedOnlyAfterBothFunctionsAreDeleted() {
        @SchemaRevision(2)
        record Charge(long amount) {}
        shard.deploy(Wide.BARE.tables(Table.of("fees", Long.class, Fee.class)));
        var separate = Second.TYPE.migrate(Fee.class, Charge.class, old -> new Charge(old.amount * 10));
        shard.deploy(separate.tables(Table.of("fees", Long.class, Charge.class)));
        var merged = Second.TYPE.tables(Table.of("fees", Long.class, Second.Account.class));
        assertThat(shard.tryDeploy(merged)).contains("separate functions are merged into Account");
        shard.admin().migrate(progress -> {}).join();
        assertThat(shard.tryDeploy(merged)).contains("delete both functions");
        shard.deploy(Second.BARE.tables(Table.of("fees", Long.class, Second.Account.class)));
    }

    @Test
    void classesWithoutRevisionsAreNotMergedWhileTheirValuesNeedSeparateFunctions() {
        record Charge(long euros) {}
        shard.deploy(Wide.BARE.tables(Table.of("fees", Long.class, Fee.class)));
        var type = Euros.BARE.migrate(Wide.Account.class, old -> new Euros.Account(old.amount() / 100));
        shard.deploy(type.migrate(Fee.class, Charge.class, old -> new Charge(old.amount))
                .tables(Table.of("fees", Long.class, Charge.class)));
        var merged = type.tables(Table.of("fees", Long.class, Euros.Account.class));
        assertThat(shard.tryDeploy(merged)).contains("separate functions are merged into Account");
    }

    @Test
    void aDeployedFunctionIsNotAppliedToAnotherClassInAnEvent() {
        record Before(Fee fee) {}
        record After(Second.Account fee) {}
        shard.directory.topics = List.of(AccountVersions.topic(Before.class));
        shard.deploy(Second.TYPE);
        shard.directory.topics = List.of(AccountVersions.topic(After.class));
        assertThat(shard.tryDeploy(Second.TYPE)).contains("Fee is merged");
        assertThat(shard.directory.unreadyReason).contains("Fee is merged");
    }

    @Test
    void aTablesFunctionConvertsNoFieldInAClusterThatNeverHadTheOldTable(@TempDir Path folder) {
        Table<Long, BigDecimal> prices = Table.of("prices", Long.class, BigDecimal.class);
        var before = Wide.BARE.tables(prices).migrate(Long.class, BigDecimal.class, BigDecimal::new);
        var after = Decimal.BARE.tables(prices).migrate(Long.class, BigDecimal.class, BigDecimal::new);
        shard.deploy(before);
        assertThat(shard.machine.state().schemas.recorded().history.entries())
                .flatMap(entry -> entry.notes())
                .contains("reserved d1d87c4717d527df");
        shard.directory = new RedeployableShard.Directory();
        assertThat(shard.tryDeploy(after)).contains("Account.amount has changed");
        Path file = folder.resolve("accounts.schema");
        TestEntities.checkSchema(before, file);
        assertThatThrownBy(() -> TestEntities.checkSchema(after, file)).hasMessageContaining("amount has changed");
    }

    /** Released notes must stay readable: add a case instead of changing these strings. */
    @Test
    void theNotesOfInputsKeepTheirStoredForm() {
        @SchemaRevision(1)
        record AccountV1(long net) {}
        shard.deploy(Named.BARE);
        var type = Gross.BARE.migrate(AccountV1.class, old -> new Gross.Account(old.net));
        shard.deploy(type.renamedField(AccountV1.class, "cents", "net").droppedField(AccountV1.class, "name"));
        assertThat(shard.machine.state().schemas.recorded().history.entries())
                .flatMap(entry -> entry.notes())
                .contains("input Account cents 587872090ac435ff net", "input Account name 587872090ac435ff ");
    }

    private <S> void assertReadEverywhere(EntityType<S> type, S expected) throws IOException {
        RedeployableShard imported = new RedeployableShard();
        imported.deploy(type);
        imported.importFile(shard.exportFile());
        for (RedeployableShard each : List.of(shard, imported)) {
            assertThat(each.deploy(type).of("a").find().join()).contains(expected);
        }
    }
}
