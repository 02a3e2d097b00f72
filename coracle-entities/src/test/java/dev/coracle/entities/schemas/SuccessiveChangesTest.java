package dev.coracle.entities.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.entities.EntityRef;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Table;
import dev.coracle.entities.TestEntities;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.SchemaHistory;
import dev.coracle.entities.internal.rows.RowStore;
import dev.coracle.entities.internal.shard.ShardAccess;
import dev.coracle.entities.schemas.AccountVersions.Available;
import dev.coracle.entities.schemas.AccountVersions.Boxed;
import dev.coracle.entities.schemas.AccountVersions.Cents;
import dev.coracle.entities.schemas.AccountVersions.Decimal;
import dev.coracle.entities.schemas.AccountVersions.Euros;
import dev.coracle.entities.schemas.AccountVersions.Held;
import dev.coracle.entities.schemas.AccountVersions.Limited;
import dev.coracle.entities.schemas.AccountVersions.Named;
import dev.coracle.entities.schemas.AccountVersions.Small;
import dev.coracle.entities.schemas.AccountVersions.ThreePots;
import dev.coracle.entities.schemas.AccountVersions.TwoPots;
import dev.coracle.entities.schemas.AccountVersions.Wide;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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

    /** Leaves the history as a leader of release ead0210e writes it. */
    private void removeNotes() {
        var recorded = shard.machine.state().schemas.recorded();
        SchemaHistory history = recorded.withEntries(recorded.history.entries().stream()
                        .map(entry -> new SchemaHistory.Entry(
                                entry.role(),
                                entry.schemaId(),
                                entry.isUntagged(),
                                entry.isLive(),
                                entry.declarations(),
                                List.of()))
                        .toList())
                .history;
        ((RowStore) ShardAccess.rowsOf(shard.machine))
                .write(List.of(new Batch.Write(RowKeys.schemaHistory(), SchemaHistory.CODEC.encode(history))));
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
        removeNotes();
        assertThat(shard.deploy(CHAIN).list("", 9).join().values())
                .containsExactly(new Limited.Account(500, 1000), new Limited.Account(7, 1000));
    }

    @Test
    void aFunctionCanBeReplacedOnlyAfterAMigration(@TempDir Path folder) {
        Path file = folder.resolve("accounts.schema");
        List.of(Small.BARE, Wide.TYPE).forEach(type -> TestEntities.checkSchema(type, file));
        assertThatThrownBy(() -> TestEntities.checkSchema(Limited.TYPE, file)).hasMessageContaining("was deleted");

        deploy(Small.BARE).call(new Small.Put(new Small.Account(5))).join();
        deploy(Wide.TYPE);
        assertThat(shard.tryDeploy(Limited.TYPE)).contains("Account(int amount) was deleted");
        removeNotes();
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
        assertThatThrownBy(() -> imported(file, Cents.BARE, Cents.BARE))
                .hasMessageContaining("Account.cents has replaced the field euros");
        assertThat(imported(file, Cents.TYPE, Cents.TYPE)).isEqualTo(new Cents.Account(500));
        assertThat(imported(file, Euros.BARE, Cents.BARE)).isEqualTo(new Cents.Account(5));
    }

    private static <S> S imported(byte[] file, EntityType<?> first, EntityType<S> second) throws IOException {
        RedeployableShard target = new RedeployableShard();
        target.deploy(first);
        target.deploy(second);
        target.importFile(file);
        return target.caller(second).of("a").find().join().orElseThrow();
    }

    @Test
    void aQueryAssumesOnlyTheRenamesThatItsShardHasAccepted() {
        deploy(Named.BARE).call(new Named.Put(new Named.Account("Ann", 5))).join();
        assertThatThrownBy(() -> caller(Held.BARE).query(new Held.Get()).join())
                .hasMessageContaining("Account.holder has replaced the field name");
        deploy(Held.BARE);
        migrate();
        assertThat(caller(Named.BARE).query(new Named.Get()).join()).isEqualTo(new Named.Account("Ann", 5));
    }
}
