package dev.coracle.entities.schemas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.entities.EntityType;
import dev.coracle.entities.SchemaRevision;
import dev.coracle.entities.Table;
import dev.coracle.entities.TestEntities;
import dev.coracle.entities.schemas.AccountVersions.CentCheque;
import dev.coracle.entities.schemas.AccountVersions.Cents;
import dev.coracle.entities.schemas.AccountVersions.Euros;
import dev.coracle.entities.schemas.AccountVersions.NoCheque;
import dev.coracle.entities.schemas.AccountVersions.Store;
import dev.coracle.entities.schemas.AccountVersions.ThreePots;
import dev.coracle.entities.schemas.AccountVersions.TwoPots;
import dev.coracle.entities.schemas.AccountVersions.Wide;
import dev.coracle.entities.schemas.SchemaRevisionTest.Second;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that new functions need a revision, and that deployed ones keep working without. */
class MissingRevisionTest {
    interface Offers {
        record Offer(long price, Integer stock, Optional<String> note) {}

        sealed interface Request {}

        record Put(Offer value) implements Request, Store<Offer> {}

        EntityType<Offer> BARE = EntityType.of("accounts", Offer.class, Request.class);
    }

    interface RevisedOffers {
        @SchemaRevision(2)
        record Offer(long price, Integer stock, Optional<String> note) {}

        sealed interface Request {}

        record Put(Offer value) implements Request, Store<Offer> {}

        EntityType<Offer> BARE = EntityType.of("accounts", Offer.class, Request.class);
    }

    @SchemaRevision(1)
    record Exact(long price, Integer stock, Optional<String> note) {}

    @SchemaRevision(1)
    record Primitive(long price, int stock, Optional<String> note) {}

    @SchemaRevision(1)
    record Narrow(int price, Integer stock, Optional<String> note) {}

    @SchemaRevision(1)
    record Plain(long price, Integer stock, String note) {}

    @SchemaRevision(1)
    record Omitted(long price, Integer stock) {}

    @SchemaRevision(1)
    record Misspelled(long price, Integer stock, Optional<String> notes) {}

    record Price(int euros) {}

    record Money(long cents) {}

    interface Priced {
        record Account(Price price, Money fee) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
    }

    record Fee(long cents) {}

    interface WithFee {
        record Account(Money price, Fee fee) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        static EntityType<Account> type() {
            return EntityType.of("accounts", Account.class, Request.class)
                    .migrate(Price.class, Money.class, old -> new Money(old.euros() * 100L));
        }
    }

    interface Unpriced {
        record Account(Money fee) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
    }

    interface Unified {
        record Account(Money price, Money fee) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        static EntityType<Account> type() {
            return EntityType.of("accounts", Account.class, Request.class)
                    .migrate(Price.class, Money.class, old -> new Money(old.euros() * 100L));
        }
    }

    interface RevisedMoney {
        @SchemaRevision(1)
        record Price(int euros) {}

        @SchemaRevision(1)
        record OldMoney(long cents) {}

        @SchemaRevision(2)
        record Money(long cents) {}

        record Account(Money price, Money fee) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        static EntityType<Account> type() {
            return EntityType.of("accounts", Account.class, Request.class)
                    .migrate(Price.class, Money.class, old -> new Money(old.euros() * 100L))
                    .migrate(OldMoney.class, Money.class, old -> new Money(old.cents()))
                    .reviewedMigrations(Money.class, 2);
        }
    }

    private static final Table<Long, Long> LATER = Table.of("later", Long.class, Long.class);
    private static final Offers.Offer OFFER = new Offers.Offer(5, null, Optional.empty());

    private final RedeployableShard shard = new RedeployableShard();

    @TempDir
    private Path folder;

    private void checkSchema(EntityType<?> type) {
        TestEntities.checkSchema(type, folder.resolve("accounts.schema"));
    }

    private void storeOffer() {
        checkSchema(Offers.BARE);
        shard.deploy(Offers.BARE).of("a").call(new Offers.Put(OFFER)).join();
    }

    @ParameterizedTest
    @ValueSource(classes = {Primitive.class, Narrow.class, Plain.class, Omitted.class, Misspelled.class})
    void anInexactCopyIsRefusedUntilItIsCorrected(Class<?> copy) {
        storeOffer();
        String correction = "give " + copy.getSimpleName() + " exactly those fields";
        var skipping = Offers.BARE.migrate(copy, old -> OFFER);
        assertThatThrownBy(() -> checkSchema(skipping)).hasMessageContainingAll(correction, "@SchemaRevision(2)");
        assertThat(shard.tryDeploy(skipping)).contains("does not start", correction, "@SchemaRevision(2)");

        assertThat(shard.tryDeploy(RevisedOffers.BARE.migrate(copy, old -> null)))
                .containsSubsequence("does not start", "give it exactly those fields", "Otherwise");
        var corrected = RevisedOffers.BARE.migrate(
                Exact.class, old -> new RevisedOffers.Offer(old.price * 100, old.stock, old.note));
        checkSchema(corrected);
        assertThat(shard.deploy(corrected).of("a").find().join().orElseThrow().price)
                .isEqualTo(500);
    }

    @Test
    void aHostWithoutTheEarlierSchemasRefusesASkippedFunction() {
        storeOffer();
        shard.directory = new RedeployableShard.Directory();
        assertThat(shard.tryDeploy(Offers.BARE.migrate(Plain.class, old -> OFFER)))
                .contains("does not lead", "The function from Plain has no revision");
    }

    @Test
    void aSkippedFunctionIsRefusedBeforeValuesHaveTags() {
        storeOffer();
        shard.forgetTags();
        assertThat(shard.tryDeploy(Offers.BARE.migrate(Plain.class, old -> OFFER)))
                .contains("does not start", "has no revision");
    }

    @Test
    void aSkippedFunctionIsRefusedAtTheStartOfAChain() {
        @SchemaRevision(1)
        record Wider(Long price, Integer stock, Optional<String> note) {}
        storeOffer();
        var chain = RevisedOffers.BARE
                .migrate(Plain.class, Wider.class, old -> null)
                .migrate(Wider.class, old -> null);
        assertThat(shard.tryDeploy(chain)).contains("does not start", "The function from Plain has no revision");
    }

    @Test
    void onlyTheBuildRefusesAFunctionThatIsApplied() {
        for (var releases : List.of(List.of(Euros.BARE, Cents.TYPE), List.of(ThreePots.BARE, TwoPots.TYPE))) {
            Path file = folder.resolve(System.identityHashCode(releases) + ".schema");
            TestEntities.checkSchema(releases.get(0), file);
            assertThatThrownBy(() -> TestEntities.checkSchema(releases.get(1), file))
                    .hasMessageContaining("has no revision");
            RedeployableShard other = new RedeployableShard();
            assertThat(SchemaWarnings.during(() -> releases.forEach(other::deploy)))
                    .isEmpty();
        }
    }

    @Test
    void theBuildRefusesAFunctionForAClassThatIsNotStoredYet() {
        checkSchema(Wide.BARE);
        var type = Wide.BARE
                .tables(Table.of("fees", Long.class, Money.class))
                .migrate(Price.class, Money.class, old -> null);
        assertThatThrownBy(() -> checkSchema(type)).hasMessageContaining("Annotate Money");
    }

    @Test
    void aFunctionForASealedInterfaceNeedsNoRevision() {
        checkSchema(CentCheque.BARE);
        checkSchema(NoCheque.TYPE);
        shard.deploy(CentCheque.BARE);
        assertThat(shard.tryDeploy(NoCheque.TYPE)).isEmpty();
    }

    @Test
    void aDeployedFunctionKeepsWorking() {
        shard.deploy(Euros.BARE)
                .of("a")
                .call(new Euros.Put(new Euros.Account(5)))
                .join();
        for (var type : List.of(Cents.TYPE, Cents.TYPE.tables(LATER))) {
            checkSchema(type);
            assertThat(shard.deploy(type).of("a").find().join()).contains(new Cents.Account(500));
        }
    }

    @Test
    void aDeployedFunctionStaysDeployedIfAnotherClassBecomesItsResult() {
        checkSchema(WithFee.type());
        var account = new WithFee.Account(new Money(500), new Fee(30));
        shard.deploy(WithFee.type()).of("a").call(new WithFee.Put(account)).join();
        checkSchema(Unified.type());
        assertThat(shard.deploy(Unified.type()).of("a").find().join())
                .contains(new Unified.Account(new Money(500), new Money(30)));
    }

    @Test
    void aDeployedFunctionCountsAsNewUntilValuesHaveTags() {
        shard.deploy(Unified.type());
        shard.forgetTags();
        assertThat(shard.tryDeploy(Unified.type().tables(LATER))).contains("does not start", "has no revision");
        shard.deploy(Unified.type());
        assertThat(shard.tryDeploy(Unified.type().tables(LATER))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"\n", "\r\n"})
    void aFileOfAnEarlierReleaseDoesNotListItsDeployedFunctions(String lineEnd) throws IOException {
        checkSchema(Cents.BARE);
        assertThatThrownBy(() -> checkSchema(Cents.TYPE)).hasMessageContaining("has no revision");
        Path file = folder.resolve("accounts.schema");
        List<String> lines = new ArrayList<>(Files.readAllLines(file));
        lines.set(0, "# The stored schemas of an entity type. TestEntities.checkSchema updates this file; commit it.");
        Files.writeString(file, String.join(lineEnd, lines) + lineEnd);
        assertThatThrownBy(() -> checkSchema(Cents.TYPE.tables(LATER)))
                .hasMessageContaining("with the unchanged entity type");
        checkSchema(Cents.TYPE);
        checkSchema(Cents.TYPE.tables(LATER));
    }

    @Test
    void aDeletedFunctionIsRestoredOnlyWithARevision() {
        shard.deploy(Euros.BARE)
                .of("a")
                .call(new Euros.Put(new Euros.Account(5)))
                .join();
        shard.deploy(Wide.BARE.migrate(Euros.Account.class, old -> new Wide.Account(old.euros() * 100)));
        shard.admin().migrate(progress -> {}).join();
        shard.deploy(Wide.BARE);
        checkSchema(Wide.BARE);
        var restored = Wide.BARE.tables(LATER).migrate(Euros.Account.class, old -> new Wide.Account(old.euros() * 100));
        assertThatThrownBy(() -> checkSchema(restored)).hasMessageContaining("has no revision");
        assertThat(shard.tryDeploy(restored)).contains("does not start", "has no revision");

        var revised = Second.BARE
                .migrate(Euros.Account.class, Wide.Account.class, old -> new Wide.Account(old.euros() * 100))
                .migrate(Wide.Account.class, old -> new Second.Account(old.amount()));
        checkSchema(revised);
        assertThat(shard.deploy(revised).of("a").find().join()).contains(new Second.Account(500));
    }

    @Test
    void aBackupFromBeforeAFunctionToAnExistingClassIsRestored() throws IOException {
        var put = new Priced.Put(new Priced.Account(new Price(5), new Money(30)));
        shard.deploy(Priced.BARE).of("a").call(put).join();
        byte[] file = shard.exportFile();
        RedeployableShard restored = new RedeployableShard(shard);
        restored.machine = shard.machine;
        RedeployableShard imported = new RedeployableShard();
        imported.deploy(Unified.type());
        imported.importFile(file);
        for (RedeployableShard each : List.of(shard, restored, imported)) {
            assertThat(each.deploy(Unified.type()).of("a").find().join())
                    .contains(new Unified.Account(new Money(500), new Money(30)));
        }
    }

    @Test
    void aBackupOrFileThatSkipsAFunctionOpensWithTheDeclarationsOfTheError() throws IOException {
        shard.deploy(Unpriced.BARE)
                .of("a")
                .call(new Unpriced.Put(new Unpriced.Account(new Money(30))))
                .join();
        byte[] file = shard.exportFile();
        String advice = "also add a function from an exact copy";
        shard.directory = new RedeployableShard.Directory();
        assertThat(shard.tryDeploy(Unified.type())).contains("does not lead", advice, "@SchemaRevision(2)");
        RedeployableShard refusing = new RedeployableShard();
        refusing.deploy(Unified.type());
        assertThatThrownBy(() -> refusing.importFile(file)).hasMessageContaining(advice);

        RedeployableShard imported = new RedeployableShard();
        imported.deploy(RevisedMoney.type());
        imported.importFile(file);
        for (RedeployableShard each : List.of(shard, imported)) {
            assertThat(each.deploy(RevisedMoney.type()).of("a").find().join())
                    .contains(new RevisedMoney.Account(null, new RevisedMoney.Money(30)));
        }
    }
}
