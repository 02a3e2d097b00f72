package dev.coracle.entities.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.effects.Once;
import dev.coracle.entities.EntityRef;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.EntityView;
import dev.coracle.entities.Query;
import dev.coracle.entities.Table;
import dev.coracle.entities.schemas.AccountVersions.Available;
import dev.coracle.entities.schemas.AccountVersions.Boxed;
import dev.coracle.entities.schemas.AccountVersions.CentCheque;
import dev.coracle.entities.schemas.AccountVersions.Cents;
import dev.coracle.entities.schemas.AccountVersions.Decimal;
import dev.coracle.entities.schemas.AccountVersions.EuroCheque;
import dev.coracle.entities.schemas.AccountVersions.Euros;
import dev.coracle.entities.schemas.AccountVersions.Held;
import dev.coracle.entities.schemas.AccountVersions.Limited;
import dev.coracle.entities.schemas.AccountVersions.LimitedPair;
import dev.coracle.entities.schemas.AccountVersions.Mixed;
import dev.coracle.entities.schemas.AccountVersions.Named;
import dev.coracle.entities.schemas.AccountVersions.NamedResult;
import dev.coracle.entities.schemas.AccountVersions.NoCheque;
import dev.coracle.entities.schemas.AccountVersions.Pair;
import dev.coracle.entities.schemas.AccountVersions.Reordered;
import dev.coracle.entities.schemas.AccountVersions.ReorderedResult;
import dev.coracle.entities.schemas.AccountVersions.Small;
import dev.coracle.entities.schemas.AccountVersions.ThreePots;
import dev.coracle.entities.schemas.AccountVersions.TwoPots;
import dev.coracle.entities.schemas.AccountVersions.Uniform;
import dev.coracle.entities.schemas.AccountVersions.Wide;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Deploys several releases in a row, and checks the values that the later ones read. */
class SuccessiveChangesTest {
    private static final EntityType<Limited.Account> CHAIN =
            Limited.TYPE.migrate(Small.Account.class, Wide.Account.class, old -> new Wide.Account(old.amount() * 100L));

    private final RedeployableShard shard = new RedeployableShard();

    private <S> EntityRef<S> deploy(EntityType<S> type) {
        return shard.deploy(type).of("a");
    }

    private <S> EntityRef<S> caller(EntityType<S> type) {
        return shard.caller(type).of("a");
    }

    private void migrate() {
        assertThat(shard.admin().migrate(progress -> {}).join().declarationsCanBeDeleted())
                .isTrue();
    }

    @Test
    void aFunctionAppliesToValuesFromBeforeARename() {
        deploy(Named.BARE).call(new Named.Put(new Named.Account("Ann", 500))).join();
        deploy(Held.TYPE);
        assertThat(shard.tryDeploy(Available.TYPE))
                .contains(".renamedField(AccountV2.class, \"name\", \"holder\")")
                .doesNotContain("\"cents\"");
        for (Class<? extends Record> owner : List.of(Available.Account.class, Available.AccountV2.class)) {
            assertThat(deploy(Available.TYPE.renamedField(owner, "name", "holder"))
                            .find()
                            .join())
                    .contains(new Available.Account("Ann", 500, 500));
        }
    }

    @Test
    void aFunctionThatKeepsTheNamesDoesNotDisableTheNextOne() {
        deploy(Small.BARE).call(new Small.Put(new Small.Account(5))).join();
        shard.deploy(Wide.TYPE).of("b").call(new Wide.Put(new Wide.Account(7))).join();
        shard.removeNotes("");
        assertThat(shard.deploy(CHAIN).list("", 9).join().values())
                .containsExactly(new Limited.Account(500, 1000), new Limited.Account(7, 1000));
    }

    @Test
    void aFunctionCanBeReplacedOnlyAfterAMigration() {
        deploy(Small.BARE).call(new Small.Put(new Small.Account(5))).join();
        deploy(Wide.TYPE);
        assertThat(shard.tryDeploy(Limited.TYPE)).contains("Account(int amount) was deleted");
        shard.removeNotes("");
        assertThat(shard.tryDeploy(Limited.TYPE)).contains("was deleted");
        deploy(Wide.TYPE);
        migrate();
        assertThat(deploy(Limited.TYPE).find().join()).contains(new Limited.Account(500, 1000));
        assertThatThrownBy(() -> caller(Small.BARE)
                        .call(new Small.Put(new Small.Account(5)))
                        .join())
                .hasMessageContaining("was deleted");
    }

    @Test
    void anOlderLeaderRefusesAConvertedCommand() {
        deploy(Small.BARE);
        assertThatThrownBy(() -> caller(Wide.TYPE)
                        .call(new Wide.Put(new Wide.Account(500)))
                        .join())
                .hasMessageContaining("migrated by a newer version");
    }

    @Test
    void anAddedFieldKeepsItsDefaultWhenItIsBoxed() {
        deploy(Wide.BARE).call(new Wide.Put(new Wide.Account(5))).join();
        deploy(Limited.BARE);
        assertThat(deploy(Boxed.BARE).find().join()).contains(new Boxed.Account(5, 0));
    }

    @Test
    void classesWithTheSameNameKeepTheirOwnDefaults() {
        deploy(Pair.BARE)
                .call(new Pair.Put(new Pair.Account(new Wide.Account(5), new Small.Account(3))))
                .join();
        EntityRef<LimitedPair.Account> account = deploy(LimitedPair.BARE);
        migrate();
        assertThat(account.find().join())
                .contains(new LimitedPair.Account(new Limited.Account(5, 0), new Boxed.Account(3, null)));
    }

    @Test
    void aSubtypeCanBeRemovedAfterAFunction() {
        deploy(EuroCheque.BARE)
                .call(new EuroCheque.Put(new EuroCheque.Account(new EuroCheque.Cheque(5))))
                .join();
        shard.deploy(withChequesInCents(CentCheque.BARE))
                .of("b")
                .call(new CentCheque.Put(new CentCheque.Account(new CentCheque.Cheque(7))))
                .join();
        var accounts = shard.deploy(withChequesInCents(NoCheque.TYPE));
        migrate();
        assertThat(accounts.list("", 9).join().values())
                .extracting(NoCheque.Account::payment)
                .containsExactly(new NoCheque.Cash(500), new NoCheque.Cash(7));
    }

    private static <S> EntityType<S> withChequesInCents(EntityType<S> type) {
        return type.migrate(
                EuroCheque.Cheque.class, CentCheque.Cheque.class, old -> new CentCheque.Cheque(old.euros() * 100));
    }

    @Test
    void aRemovedSubtypeStillNeedsItsDeclarations() {
        deploy(EuroCheque.BARE)
                .call(new EuroCheque.Put(new EuroCheque.Account(new EuroCheque.Cheque(5))))
                .join();
        deploy(CentCheque.BARE.droppedField(CentCheque.Cheque.class, "euros"));
        assertThat(shard.tryDeploy(NoCheque.TYPE)).contains("Cheque.euros was deleted");
        assertThat(deploy(NoCheque.TYPE.droppedField(CentCheque.Cheque.class, "euros"))
                        .find()
                        .join())
                .contains(new NoCheque.Account(new NoCheque.Cash(0)));
    }

    @Test
    void aFunctionForSomeFieldsOfATypeDoesNotBlockLaterReleases() {
        Cents.Account money = new Cents.Account(5);
        deploy(Uniform.TYPE)
                .call(new Uniform.Put(new Uniform.Account(2, 3, money, money)))
                .join();
        deploy(Mixed.TYPE);
        assertThat(deploy(Mixed.TYPE.tables(Table.of("later", Long.class, Long.class)))
                        .find()
                        .join())
                .contains(new Mixed.Account("day 2", 3L, money, new Limited.Account(5, 1000)));
    }

    @Test
    void aDroppedFieldDoesNotComeBackAsARename() {
        deploy(Named.BARE);
        deploy(Cents.BARE.droppedField(Cents.Account.class, "name"));
        assertThat(shard.tryDeploy(Held.TYPE)).contains("would be read as holder, but the previous version dropped it");
    }

    @Test
    void aFunctionForATableConvertsOnlyRows() throws IOException {
        deploy(Small.BARE.tables(Table.of("payments", Long.class, Integer.class)));
        shard.importFile("""
    {"kind":"state","key":"a","state":{"amount":3}}
    {"kind":"row","key":"a","table":"payments","rowKey":1,"value":5}
    """.getBytes(UTF_8));
        assertThat(shard.tryDeploy(Decimal.BARE
                        .tables(Table.of("payments", Long.class, BigDecimal.class))
                        .migrate(Integer.class, BigDecimal.class, cents -> BigDecimal.valueOf(cents, 2))))
                .contains("Account.amount has changed from int to BigDecimal");
        deploy(Wide.BARE
                .tables(Table.of("payments", Long.class, Long.class))
                .migrate(Integer.class, Long.class, euros -> euros * 100L));
        EntityType<Wide.Account> texts = Wide.BARE
                .tables(Table.of("payments", Long.class, String.class))
                .migrate(Long.class, String.class, cents -> cents + " cents");
        assertThat(shard.tryDeploy(texts)).contains("was deleted");
        deploy(texts.migrate(Integer.class, Long.class, euros -> euros * 100L));
        assertThat(new String(shard.exportFile(), UTF_8)).contains("{\"amount\":3}", "\"500 cents\"");
    }

    @Test
    void aTableWithNarrowerNumbersNeedsItsOwnFunction() throws IOException {
        deploy(Small.BARE.tables(
                Table.of("prices", Long.class, Long.class), Table.of("stock", Long.class, Integer.class)));
        shard.importFile("""
    {"kind":"state","key":"a","state":{"amount":1}}
    {"kind":"row","key":"a","table":"prices","rowKey":1,"value":5}
    {"kind":"row","key":"a","table":"stock","rowKey":1,"value":3}
    """.getBytes(UTF_8));
        EntityType<Small.Account> texts = Small.BARE
                .tables(Table.of("prices", Long.class, String.class), Table.of("stock", Long.class, String.class))
                .migrate(Long.class, String.class, cents -> cents + " cents");
        assertThat(shard.tryDeploy(texts)).contains(".migrateTable(TABLE, Integer.class, String.class");
        deploy(texts.migrate(Integer.class, String.class, count -> count + " pieces"));
        assertThat(new String(shard.exportFile(), UTF_8)).contains("5 cents", "3 pieces");
    }

    @Test
    void tablesWithTheSameTypesDoNotShareAFunction() throws IOException {
        deploy(Small.BARE.tables(
                Table.of("prices", Long.class, Integer.class), Table.of("stock", Long.class, Integer.class)));
        shard.importFile("""
    {"kind":"state","key":"a","state":{"amount":1}}
    {"kind":"row","key":"a","table":"prices","rowKey":1,"value":5}
    {"kind":"row","key":"a","table":"stock","rowKey":1,"value":3}
    """.getBytes(UTF_8));
        Table<Long, Long> prices = Table.of("prices", Long.class, Long.class);
        var wide = Small.BARE.tables(prices, Table.of("stock", Long.class, Long.class));
        assertThat(shard.tryDeploy(wide.migrate(Integer.class, Long.class, euros -> euros * 100L)))
                .contains("migrateTable");
        deploy(wide.migrateTable(prices, Integer.class, Long.class, euros -> euros * 100L));
        assertThat(new String(shard.exportFile(), UTF_8)).contains("\"value\":500}", "\"value\":3}");
        assertThat(shard.tryDeploy(wide)).contains("was deleted");
        Table<Long, String> labels = Table.of("prices", Long.class, String.class);
        Table<Long, String> stock = Table.of("stock", Long.class, String.class);
        deploy(Small.BARE
                .tables(labels, stock)
                .migrateTable(labels, Integer.class, Long.class, euros -> euros * 100L)
                .migrateTable(labels, Long.class, String.class, cents -> cents + " cents")
                .migrateTable(stock, Long.class, String.class, count -> count + " pieces"));
        assertThat(new String(shard.exportFile(), UTF_8)).contains("\"500 cents", "\"3 pieces");
    }

    @Test
    void aTableWithItsOwnFunctionIsConvertedToARecord() throws IOException {
        deploy(Small.BARE.tables(Table.of("prices", Long.class, Integer.class)));
        shard.importFile("""
    {"kind":"state","key":"a","state":{"amount":1}}
    {"kind":"row","key":"a","table":"prices","rowKey":1,"value":5}
    """.getBytes(UTF_8));
        Table<Long, Long> numbers = Table.of("prices", Long.class, Long.class);
        deploy(Small.BARE.tables(numbers).migrateTable(numbers, Integer.class, Long.class, euros -> euros * 100L));
        Table<Long, Cents.Account> records = Table.of("prices", Long.class, Cents.Account.class);
        deploy(Small.BARE
                .tables(records)
                .migrateTable(records, Integer.class, Long.class, euros -> euros * 100L)
                .migrate(Long.class, Cents.Account.class, Cents.Account::new));
        assertThat(new String(shard.exportFile(), UTF_8)).contains("{\"cents\":500}");
    }

    @Test
    void aTableWithItsOwnFunctionDoesNotSkipASharedOne() {
        Table<Long, String> prices = Table.of("prices", Long.class, String.class);
        var mixed = Small.BARE
                .tables(prices)
                .migrate(Integer.class, Long.class, euros -> euros * 100L)
                .migrateTable(prices, Long.class, String.class, cents -> cents + " cents");
        assertThatThrownBy(() -> deploy(mixed)).hasMessageContaining("with migrateTable too");
        deploy(mixed.migrateTable(prices, Integer.class, Long.class, euros -> euros * 100L));
    }

    @Test
    void tablesThatAlreadyShareAFunctionKeepIt() throws IOException {
        deploy(Small.BARE.tables(Table.of("prices", Long.class, Long.class), Table.of("fees", Long.class, Long.class)));
        shard.importFile("""
    {"kind":"state","key":"a","state":{"amount":1}}
    {"kind":"row","key":"a","table":"prices","rowKey":1,"value":5}
    {"kind":"row","key":"a","table":"fees","rowKey":1,"value":3}
    """.getBytes(UTF_8));
        Table<Long, String> prices = Table.of("prices", Long.class, String.class);
        Table<Long, String> fees = Table.of("fees", Long.class, String.class);
        deploy(Small.BARE
                .tables(prices, fees)
                .migrateTable(prices, Long.class, String.class, cents -> cents + " cents")
                .migrateTable(fees, Long.class, String.class, cents -> cents + " cents"));
        // Release ead0210e records the same schemas and declarations for one shared function.
        shard.removeNotes("");
        for (EntityType<?> version : List.of(Small.BARE, Wide.BARE)) {
            deploy(version.tables(prices, fees).migrate(Long.class, String.class, cents -> cents + " cents"));
            assertThat(new String(shard.exportFile(), UTF_8)).contains("5 cents", "3 cents");
        }
    }

    @Test
    void aRollbackWithoutATableDoesNotForgetItsFunction() {
        deploy(Small.BARE);
        deploy(Small.BARE.tables(Table.of("prices", Long.class, Integer.class)));
        var wide = Small.BARE.tables(Table.of("prices", Long.class, Long.class));
        deploy(wide.migrate(Integer.class, Long.class, euros -> euros * 100L));
        deploy(Small.BARE);
        assertThat(shard.tryDeploy(wide)).contains("was deleted");
    }

    @Test
    void aRollbackRefusesAResultWhoseRenameWasDeleted() {
        deploy(NamedResult.BARE);
        deploy(ReorderedResult.BARE.renamedField(Reordered.Account.class, "name", "holder"));
        migrate();
        deploy(ReorderedResult.BARE)
                .call(new ReorderedResult.Open(), Once.key("k"))
                .join();
        assertThatThrownBy(() -> deploy(NamedResult.BARE)
                        .call(new NamedResult.Open(), Once.key("k"))
                        .join())
                .hasMessageContaining("Account.name was deleted");
    }

    @Test
    void anImportUsesWhatItsShardKnowsAboutARetiredSchema() throws IOException {
        RedeployableShard source = new RedeployableShard();
        source.deploy(Small.BARE)
                .of("a")
                .call(new Small.Put(new Small.Account(5)))
                .join();
        byte[] file = source.exportFile();
        deploy(Small.BARE);
        deploy(Wide.TYPE);
        migrate();
        deploy(Limited.BARE);
        assertThatThrownBy(() -> shard.importFile(file)).hasMessageContaining("was deleted");
    }

    @Test
    void aRetiredSchemaKeepsTheDefaultOfAFieldThatIsAddedAndBoxedLater() {
        deploy(Small.BARE);
        deploy(Wide.BARE);
        migrate();
        deploy(Limited.BARE);
        EntityRef<Boxed.Account> account = deploy(Boxed.BARE);
        caller(Small.BARE).call(new Small.Put(new Small.Account(5))).join();
        assertThat(account.find().join()).contains(new Boxed.Account(5, 0));
    }

    @Test
    void anOlderLeaderRefusesACommandThatHasReturnedToAnEarlierLayout() {
        deploy(Cents.TYPE);
        var back = Euros.BARE.migrate(Cents.Account.class, old -> new Euros.Account(old.cents() / 100));
        assertThatThrownBy(() ->
                        caller(back).call(new Euros.Put(new Euros.Account(5))).join())
                .hasMessageContaining("migrated by a newer version");
    }

    @Test
    void anOlderLeaderRefusesACommandThatHasDroppedItsFunctionsField() {
        deploy(Limited.TYPE);
        var newer = Wide.BARE.droppedField(Wide.Account.class, "limit");
        assertThatThrownBy(() ->
                        caller(newer).call(new Wide.Put(new Wide.Account(5))).join())
                .hasMessageContaining("before or after its function");
    }

    @Test
    void functionsThatKeepTheNamesCannotLeadBackToTheirInput() {
        record Former(int amount) {}
        deploy(Wide.TYPE);
        assertThat(shard.tryDeploy(Small.BARE
                        .migrate(Former.class, Wide.Account.class, old -> new Wide.Account(old.amount * 100L))
                        .migrate(Wide.Account.class, old -> new Small.Account((int) old.amount()))))
                .contains("cannot be told apart");
    }

    @Test
    void aFunctionBetweenJdkTypesConvertsFieldsIfNoTableHasItsResult() {
        deploy(Wide.BARE).call(new Wide.Put(new Wide.Account(150))).join();
        var type = Decimal.BARE.migrate(Long.class, BigDecimal.class, cents -> BigDecimal.valueOf(cents, 2));
        for (var version : List.of(type, type.tables(Table.of("later", Long.class, BigDecimal.class)))) {
            assertThat(deploy(version).find().join()).contains(new Decimal.Account(new BigDecimal("1.50")));
        }
    }

    @Test
    void mapKeysThatBecomeEqualFailTheValue() {
        deploy(ThreePots.BARE)
                .call(new ThreePots.Put(
                        new ThreePots.Account(Map.of(ThreePots.Pot.BONUS, 700L, ThreePots.Pot.GIFT, 30L))))
                .join();
        assertThatThrownBy(() -> deploy(TwoPots.TYPE).query(new TwoPots.Get()).join())
                .hasMessageContaining("two keys of Account.cents convert to BONUS");
    }

    @Test
    void anImportAssumesOnlyTheRenamesThatItsShardHasAccepted() throws IOException {
        deploy(Euros.BARE).call(new Euros.Put(new Euros.Account(5))).join();
        byte[] file = shard.exportFile();
        assertThatThrownBy(() -> imported(file, Cents.BARE))
                .hasMessageContaining("Account.cents has replaced the field euros");
        assertThat(imported(file, Cents.TYPE)).isEqualTo(new Cents.Account(500));
        RedeployableShard target = new RedeployableShard();
        target.deploy(Euros.BARE);
        target.acceptRename("euros", "cents");
        target.deploy(Cents.BARE);
        target.importFile(file);
        assertThat(target.caller(Cents.BARE).of("a").find().join()).contains(new Cents.Account(5));
    }

    private static <S> S imported(byte[] file, EntityType<S> type) throws IOException {
        RedeployableShard target = new RedeployableShard();
        target.deploy(type);
        target.importFile(file);
        return target.caller(type).of("a").find().join().orElseThrow();
    }

    @Test
    void aQueryAssumesOnlyTheRenamesThatItsShardHasAccepted() {
        deploy(Named.BARE).call(new Named.Put(new Named.Account("Ann", 5))).join();
        assertThatThrownBy(() -> caller(Held.BARE).query(new Held.Get()).join())
                .hasMessageContaining("Account.holder has replaced the field name");
        shard.acceptRename("name", "holder");
        deploy(Held.BARE);
        migrate();
        assertThat(caller(Named.BARE).query(new Named.Get()).join()).isEqualTo(new Named.Account("Ann", 5));
    }

    sealed interface FromTo {
        record Distance(int from, int to) implements FromTo, Query<Long, Integer> {
            @Override
            public Integer run(EntityView<Long> entity) {
                return to - from;
            }
        }
    }

    sealed interface EndStart {
        record Distance(int end, int start) implements EndStart, Query<Long, Integer> {
            @Override
            public Integer run(EntityView<Long> entity) {
                return end - start;
            }
        }
    }

    @Test
    void theFieldsOfAQueryAreRenamedOnlyByADeclaration() {
        var older = caller(EntityType.of("accounts", Long.class, FromTo.class));
        var newer = EntityType.of("accounts", Long.class, EndStart.class);
        deploy(newer);
        assertThatThrownBy(() -> older.query(new FromTo.Distance(3, 10)).join())
                .hasMessageContaining("Distance.end has replaced the field from");
        deploy(newer.renamedField(EndStart.Distance.class, "from", "start")
                .renamedField(EndStart.Distance.class, "to", "end"));
        assertThat(older.query(new FromTo.Distance(3, 10)).join()).isEqualTo(7);
    }
}
