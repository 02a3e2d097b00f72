package dev.coracle.entities.schemas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.entities.EntityType;
import dev.coracle.entities.SchemaRevision;
import dev.coracle.entities.Table;
import dev.coracle.entities.TestEntities;
import dev.coracle.entities.internal.conversion.DeclaredSchemaChanges;
import dev.coracle.entities.internal.conversion.DeclaredSchemaChanges.Migration;
import dev.coracle.entities.internal.conversion.SchemaTypeNode;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.schema.ShardSchemas;
import dev.coracle.entities.internal.shard.ShardAccess;
import dev.coracle.entities.schemas.AccountVersions.Cents;
import dev.coracle.entities.schemas.AccountVersions.Euros;
import dev.coracle.entities.schemas.AccountVersions.Fetch;
import dev.coracle.entities.schemas.AccountVersions.Limited;
import dev.coracle.entities.schemas.AccountVersions.Named;
import dev.coracle.entities.schemas.AccountVersions.Small;
import dev.coracle.entities.schemas.AccountVersions.Store;
import dev.coracle.entities.schemas.AccountVersions.Wide;
import dev.coracle.entities.schemas.EarlierFunctionsTest.SameFields;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Converts between records that differ only in their revisions. {@link Wide} is the first revision. */
class SchemaRevisionTest {
    interface Second {
        @SchemaRevision(2)
        record Account(long amount) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        record Get() implements Request, Fetch<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
        EntityType<Account> TYPE = BARE.migrate(Wide.Account.class, old -> new Account(old.amount() * 100));
    }

    /** Has another field than {@link Second}, but the same revision. */
    interface Extended {
        @SchemaRevision(2)
        record Account(long amount, int limit) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        EntityType<Account> BARE = EntityType.of("accounts", Account.class, Request.class);
    }

    interface Third {
        @SchemaRevision(3)
        record Account(long amount, int limit) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        EntityType<Account> TYPE = EntityType.of("accounts", Account.class, Request.class)
                .migrate(Second.Account.class, old -> new Account(old.amount(), 1000));
    }

    interface RevisedCommand {
        sealed interface Request {}

        @SchemaRevision(2)
        record Put(Wide.Account value) implements Request, Store<Wide.Account> {}

        record Get() implements Request, Fetch<Wide.Account> {}

        EntityType<Wide.Account> BARE = EntityType.of("accounts", Wide.Account.class, Request.class);
    }

    private static final EntityType<Wide.Account> LIMIT_REMOVED =
            Wide.BARE.migrate(Limited.Account.class, old -> new Wide.Account(old.amount() * 100));
    private static final EntityType<Second.Account> LIMIT_REMOVED_WITH_REVISION =
            Second.BARE.migrate(Limited.Account.class, old -> new Second.Account(old.amount() * 100));

    private final RedeployableShard shard = new RedeployableShard();

    private void storeFirstRevision() {
        shard.deploy(Wide.BARE.index("amount"))
                .of("a")
                .call(new Wide.Put(new Wide.Account(5)))
                .join();
    }

    private void startAsFollower(EntityType<?> type) {
        ShardSchemas follower = new ShardSchemas(EntitySchema.of(type));
        follower.guard.setStore(shard.directory);
        follower.load(ShardAccess.rowsOf(shard.machine));
        assertThat(follower.guard.leadershipProblem(follower.recorded())).isEmpty();
    }

    @Test
    void aBackupIsRefusedUntilItsFunctionIsRestored() {
        storeFirstRevision();
        shard.directory = new RedeployableShard.Directory();
        assertThat(shard.tryDeploy(Second.BARE)).contains("from revision 1 to 2", ".migrate(OldAccount.class");
        assertThat(shard.deploy(Second.TYPE).of("a").find().join()).contains(new Second.Account(500));
    }

    @Test
    void anImportIsRefusedUntilItsFunctionIsRestored() throws IOException {
        storeFirstRevision();
        byte[] file = shard.exportFile();
        RedeployableShard target = new RedeployableShard();
        target.deploy(Second.BARE);
        assertThatThrownBy(() -> target.importFile(file)).hasMessageContaining(".migrate(OldAccount.class");
        var accounts = target.deploy(SameFields.CHAINED);
        target.importFile(file);
        assertThat(accounts.of("a").find().join()).contains(new SameFields.Account(501));
    }

    @Test
    void aSearchFindsTheConvertedValue() {
        storeFirstRevision();
        var accounts = shard.deploy(Second.TYPE.index("amount"));
        assertThat(accounts.where("amount", 500L).list("", 9).join().values()).containsExactly(new Second.Account(500));
    }

    @Test
    void anEarlierRevisionRefusesALaterOneWithoutAnyHistory() {
        shard.deploy(Second.BARE)
                .of("a")
                .call(new Second.Put(new Second.Account(500)))
                .join();
        assertThatThrownBy(() ->
                        shard.caller(Wide.BARE).of("a").query(new Wide.Get()).join())
                .hasMessageContaining("to revision 2");
        assertThat(shard.tryDeploy(Wide.BARE)).contains("restore its @SchemaRevision");
    }

    @Test
    void aReleaseWithoutItsAnnotationDoesNotStartAfterAMigration() {
        storeFirstRevision();
        shard.deploy(Second.TYPE);
        shard.admin().migrate(progress -> {}).join();
        assertThat(shard.tryDeploy(Wide.BARE)).contains("does not start", "restore its @SchemaRevision", "accept it");

        // The release without the function starts as a follower first.
        startAsFollower(Second.BARE);
        assertThat(shard.tryDeploy(Wide.BARE)).contains("does not start");
        assertThat(shard.deploy(Second.BARE).of("a").find().join()).contains(new Second.Account(500));
        assertThat(shard.tryDeploy(Wide.BARE)).contains("does not start");
        assertThat(shard.tryDeploy(Second.TYPE)).isEmpty();
    }

    @Test
    void anOperatorCanReturnToARetiredRevision() {
        storeFirstRevision();
        shard.deploy(Second.TYPE);
        shard.admin().migrate(progress -> {}).join();
        shard.directory.isAccepted = true;
        shard.deploy(Wide.BARE).of("b").call(new Wide.Put(new Wide.Account(7))).join();
        shard.directory.isAccepted = false;
        shard.deploy(Wide.BARE);
        var accounts = shard.deploy(Second.TYPE);
        assertThat(accounts.of("a").find().join()).contains(new Second.Account(500));
        assertThat(accounts.of("b").find().join()).contains(new Second.Account(700));
    }

    @Test
    void aRetiredVersionStartsWhileValuesHaveItsRevision() {
        storeFirstRevision();
        shard.deploy(Limited.BARE);
        shard.admin().migrate(progress -> {}).join();
        shard.deploy(LIMIT_REMOVED_WITH_REVISION);
        assertThat(shard.deploy(Wide.BARE).of("a").find().join()).contains(new Wide.Account(5));
    }

    @Test
    void aCanaryThatHasNeverLedRollsBackToARetiredVersion() {
        storeFirstRevision();
        shard.deploy(Limited.BARE);
        shard.admin().migrate(progress -> {}).join();
        startAsFollower(LIMIT_REMOVED_WITH_REVISION);
        assertThat(shard.deploy(Wide.BARE).of("a").find().join()).contains(new Wide.Account(5));
    }

    @Test
    void aFunctionWhoseInputHasTheCurrentFieldsAndAnEarlierRevisionIsRefused(@TempDir Path folder) {
        var third = SameFields.TYPE;
        Path file = folder.resolve("accounts.schema");
        shard.deploy(third)
                .of("a")
                .call(new SameFields.Put(new SameFields.Account(7)))
                .join();
        TestEntities.checkSchema(third, file);

        var mislabelled = third.migrate(Wide.Account.class, old -> new SameFields.Account(-old.amount()))
                .reviewedMigrations(SameFields.Account.class, 3);
        assertThat(shard.tryDeploy(mislabelled)).contains("does not start", "@SchemaRevision(4)");
        assertThatThrownBy(() -> TestEntities.checkSchema(mislabelled, file))
                .hasMessageContaining("@SchemaRevision(4)");
        assertThat(shard.deploy(third).of("a").find().join()).contains(new SameFields.Account(7));
    }

    @Test
    void aHostThatARolloutHasNotReachedLeadsAfterAMigration() {
        storeFirstRevision();
        var older = shard.directory;
        shard.directory = new RedeployableShard.Directory();
        shard.deploy(Second.TYPE);
        shard.admin().migrate(progress -> {}).join();
        shard.directory = older;
        shard.deploy(Wide.BARE).of("b").call(new Wide.Put(new Wide.Account(7))).join();
        assertThat(older.unreadyReason).isEmpty();
        assertThat(shard.deploy(Second.TYPE).of("b").find().join()).contains(new Second.Account(700));
    }

    @Test
    void annotatingTheResultOfADeployedFunctionDoesNotRepeatIt() {
        shard.deploy(Wide.TYPE)
                .of("a")
                .call(new Wide.Put(new Wide.Account(500)))
                .join();
        var annotated = Second.BARE.migrate(Small.Account.class, old -> new Second.Account(old.amount() * 100L));
        assertThat(shard.tryDeploy(annotated)).contains("from revision 1 to 2");
        var repaired = annotated
                .migrate(Wide.Account.class, old -> new Second.Account(old.amount()))
                .reviewedMigrations(Second.Account.class, 2);
        assertThat(shard.deploy(repaired).of("a").find().join()).contains(new Second.Account(500));
    }

    @Test
    void withoutRevisionsABackupFromBeforeACycleNeedsEachDeployment() {
        record Former(long euros) {}
        var back = Euros.BARE
                .migrate(Former.class, Cents.Account.class, old -> new Cents.Account(old.euros * 100))
                .migrate(Cents.Account.class, old -> new Euros.Account(old.cents() / 50));
        shard.deploy(Euros.BARE)
                .of("a")
                .call(new Euros.Put(new Euros.Account(5)))
                .join();
        assertThat(shard.tryDeploy(back)).contains("each later version in turn");
        shard.deploy(Cents.TYPE);
        shard.removeNotes("layout");
        assertThat(shard.deploy(back).of("a").find().join()).contains(new Euros.Account(10));
    }

    @Test
    void aFunctionThatReturnsToTheFieldsInABackupNeedsARevision() throws IOException {
        storeFirstRevision();
        byte[] file = shard.exportFile();
        RedeployableShard restored = new RedeployableShard(shard);
        restored.machine = shard.machine;
        shard.deploy(Limited.BARE);
        assertThat(shard.tryDeploy(LIMIT_REMOVED)).contains("Annotate Account with @SchemaRevision(2)");
        shard.admin().migrate(progress -> {}).join();
        // The first leader after an upgrade from release ead0210e adds the notes.
        shard.removeNotes("");
        shard.deploy(Limited.BARE);
        assertThat(shard.tryDeploy(LIMIT_REMOVED)).contains("Annotate Account with @SchemaRevision(2)");

        RedeployableShard imported = new RedeployableShard();
        imported.deploy(LIMIT_REMOVED_WITH_REVISION);
        imported.importFile(file);
        for (RedeployableShard each : List.of(shard, restored, imported)) {
            var accounts = each.deploy(LIMIT_REMOVED_WITH_REVISION);
            assertThat(accounts.of("a").find().join()).contains(new Second.Account(500));
        }
    }

    @Test
    void checkSchemaRemembersTheFieldsOfRetiredSchemas(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("accounts.schema");
        List.of(Wide.BARE, Limited.BARE).forEach(type -> TestEntities.checkSchema(type, file));
        Files.writeString(file, Files.readString(file).replaceAll("(?m)^#earlier.*", ""));
        TestEntities.checkSchema(Limited.BARE, file);
        assertThatThrownBy(() -> TestEntities.checkSchema(LIMIT_REMOVED, file)).hasMessageContaining("older backup");
        TestEntities.checkSchema(LIMIT_REMOVED_WITH_REVISION, file);
    }

    @Test
    void aCycleThatAnEarlierReleaseHasAcceptedDoesNotBlockDeployments() {
        storeFirstRevision();
        shard.deploy(Limited.BARE);
        shard.admin().migrate(progress -> {}).join();
        shard.removeNotes("");
        shard.deploy(LIMIT_REMOVED);
        var accounts = shard.deploy(LIMIT_REMOVED.tables(Table.of("later", Long.class, Long.class)));
        assertThat(accounts.of("a").find().join()).contains(new Wide.Account(500));
    }

    @Test
    void aSecondFunctionIsRefusedUntilTheRevisionIsIncreased(@TempDir Path folder) {
        var forgetful = Extended.BARE.migrate(Wide.Account.class, old -> new Extended.Account(old.amount(), 1000));
        shard.deploy(Second.BARE.migrate(Small.Account.class, old -> new Second.Account(old.amount() * 100L)))
                .of("a")
                .call(new Second.Put(new Second.Account(500)))
                .join();
        assertThat(shard.tryDeploy(forgetful)).contains("@SchemaRevision(3)");
        assertThat(shard.deploy(Third.TYPE).of("a").find().join()).contains(new Third.Account(500, 1000));
        Path file = folder.resolve("accounts.schema");
        TestEntities.checkSchema(Second.BARE, file);
        assertThatThrownBy(() -> TestEntities.checkSchema(forgetful, file)).hasMessageContaining("@SchemaRevision(3)");
    }

    @Test
    void aSecondFunctionThatKeepsTheFieldsNeedsANewRevisionToo() {
        shard.deploy(Second.BARE.migrate(Euros.Account.class, old -> new Second.Account(old.euros())));
        var forgetful =
                Second.TYPE.migrate(Euros.Account.class, Wide.Account.class, old -> new Wide.Account(old.euros()));
        assertThat(shard.tryDeploy(forgetful)).contains("@SchemaRevision(3)");
    }

    @Test
    void aSecondFunctionWithTheFirstOnesInputNeedsANewRevisionToo() {
        @SchemaRevision(1)
        record AccountV2(long amount) {}
        shard.deploy(Second.TYPE);
        var forgetful = Extended.BARE
                .migrate(Wide.Account.class, old -> new Extended.Account(old.amount() * 100, 9))
                .migrate(AccountV2.class, old -> new Extended.Account(old.amount, 9));
        assertThat(shard.tryDeploy(forgetful)).contains("@SchemaRevision(3)");
    }

    @Test
    void aNewFunctionIsNotTakenForARestoredOne() {
        shard.deploy(Small.BARE);
        shard.deploy(Second.BARE.migrate(Small.Account.class, old -> new Second.Account(old.amount())));
        shard.admin().migrate(progress -> {}).join();
        shard.deploy(Second.BARE);
        assertThat(shard.tryDeploy(Second.TYPE)).contains("@SchemaRevision(3)");
    }

    @Test
    void aDeletedFunctionCanBeRestored() {
        storeFirstRevision();
        shard.deploy(Second.TYPE);
        shard.admin().migrate(progress -> {}).join();
        shard.deploy(Second.BARE);
        var restored = Second.TYPE.tables(Table.of("later", Long.class, Long.class));
        assertThat(shard.tryDeploy(restored)).contains("@SchemaRevision(3)", "a copy that has revision 2");
        var accounts = shard.deploy(SameFields.CHAINED);
        assertThat(accounts.of("a").find().join()).contains(new SameFields.Account(501));
    }

    @Test
    void theInputOfARevisedResultMustStateItsRevision() {
        record Copy(long amount) {}
        assertThatThrownBy(() -> Second.BARE.migrate(Copy.class, old -> new Second.Account(old.amount() * 10)))
                .hasMessageContaining("it is not determined which values Copy describes");
    }

    @Test
    void aReviewDoesNotHideAForgottenRevision() {
        @SchemaRevision(1)
        record Copy(long amount) {}
        shard.deploy(Small.BARE);
        var reviewed = Second.BARE
                .migrate(Small.Account.class, old -> new Second.Account(old.amount() * 100L))
                .reviewedMigrations(Second.Account.class, 2);
        shard.deploy(reviewed);
        assertThat(shard.tryDeploy(reviewed.migrate(Copy.class, old -> new Second.Account(old.amount() * 10))))
                .contains("Annotate Account with @SchemaRevision(3)");
    }

    @Test
    void inputsWithTheSameFieldsAreRefusedWhateverTheirNames() {
        @SchemaRevision(1)
        record Fee(long amount) {}
        @SchemaRevision(1)
        record Account(long amount) {}
        storeFirstRevision();
        for (Class<?> input : List.of(Fee.class, Account.class)) {
            var merged = Second.TYPE
                    .migrate(input, old -> new Second.Account(3))
                    .reviewedMigrations(Second.Account.class, 2);
            assertThat(shard.tryDeploy(merged)).contains("enclosing record");
        }
    }

    @Test
    void resultsThatCannotBeToldApartAreRefused() {
        @SchemaRevision(2)
        record Account(long amount) {}
        assertThatThrownBy(() -> Second.TYPE.migrate(Wide.Account.class, Account.class, old -> null))
                .hasMessageContaining("rename one class");
    }

    @Test
    void aFieldIsAddedWithoutANewRevision() {
        storeFirstRevision();
        shard.deploy(Second.TYPE)
                .of("b")
                .call(new Second.Put(new Second.Account(7)))
                .join();
        var accounts = shard.deploy(
                Extended.BARE.migrate(Wide.Account.class, old -> new Extended.Account(old.amount() * 100, 0)));
        assertThat(accounts.of("a").find().join()).contains(new Extended.Account(500, 0));
        assertThat(accounts.of("b").find().join()).contains(new Extended.Account(7, 0));
    }

    @Test
    void aNewRevisionResolvesFunctionsThatReturnToALayout() {
        storeFirstRevision();
        shard.deploy(Small.BARE.migrate(Wide.Account.class, old -> new Small.Account((int) old.amount() * 2)))
                .of("b")
                .call(new Small.Put(new Small.Account(7)))
                .join();
        record Former(long amount) {}
        var cycle =
                Wide.TYPE.migrate(Former.class, Small.Account.class, old -> new Small.Account((int) old.amount * 2));
        assertThat(shard.tryDeploy(cycle)).contains("higher @SchemaRevision");
        var accounts = shard.deploy(Second.BARE
                .migrate(Former.class, Small.Account.class, old -> new Small.Account((int) old.amount * 2))
                .migrate(Small.Account.class, old -> new Second.Account(old.amount() * 100L)));
        assertThat(accounts.of("a").find().join()).contains(new Second.Account(1000));
        assertThat(accounts.of("b").find().join()).contains(new Second.Account(700));
    }

    @Test
    void withoutRevisionsAFieldIsDroppedAfterTwoFunctionsWithOneSignature() {
        record V1(int cents, int code) {}
        record V2(long cents, int code) {}
        shard.deploy(Named.BARE
                        .migrate(V1.class, V2.class, old -> new V2(old.cents * 100L, old.code))
                        .migrate(V2.class, old -> new Named.Account("n" + old.code, old.cents + 1)))
                .of("a")
                .call(new Named.Put(new Named.Account("Ann", 5)))
                .join();
        var dropping = Cents.BARE
                .migrate(V1.class, V2.class, old -> new V2(old.cents * 100L, old.code))
                .migrate(V2.class, old -> new Cents.Account(old.cents + 1))
                .droppedField(Cents.Account.class, "name");
        assertThat(shard.deploy(dropping).of("a").find().join()).contains(new Cents.Account(5));
    }

    @Test
    void aCommandIsConvertedByItsOwnRevision() {
        @SchemaRevision(1)
        record PutV1(Wide.Account value) {}
        var revised = RevisedCommand.BARE.migrate(
                PutV1.class,
                RevisedCommand.Put.class,
                old -> new RevisedCommand.Put(new Wide.Account(old.value.amount() * 100)));
        var older = shard.deploy(Wide.BARE).of("a");
        var newer = shard.caller(revised).of("a");
        assertThatThrownBy(() ->
                        newer.call(new RevisedCommand.Put(new Wide.Account(7))).join())
                .hasMessageContaining("to revision 2");
        assertThat(shard.tryDeploy(RevisedCommand.BARE)).contains("from revision 1 to 2");
        shard.deploy(revised);
        older.call(new Wide.Put(new Wide.Account(5))).join();
        assertThat(newer.find().join()).contains(new Wide.Account(500));
    }

    @Test
    void withoutRevisionsAFunctionFollowsOneThatWasUndone() {
        shard.deploy(Cents.TYPE)
                .of("a")
                .call(new Cents.Put(new Cents.Account(500)))
                .join();
        shard.deploy(Euros.BARE.migrate(Cents.Account.class, old -> new Euros.Account(old.cents() / 100)));
        var third = Wide.BARE
                .migrate(Cents.Account.class, Euros.Account.class, old -> new Euros.Account(old.cents() / 100))
                .migrate(Euros.Account.class, old -> new Wide.Account(old.euros() + 1));
        assertThat(shard.deploy(third).of("a").find().join()).contains(new Wide.Account(6));
    }

    @Test
    void withoutRevisionsABackupMayPrecedeAFunctionThatRemovesAnAddedField() {
        storeFirstRevision();
        var later = Cents.BARE
                .migrate(Limited.Account.class, Wide.Account.class, old -> new Wide.Account(old.amount() + 1))
                .migrate(Wide.Account.class, old -> new Cents.Account(old.amount() * 100));
        assertThat(shard.tryDeploy(later)).contains("each later version in turn");
    }

    @Test
    void valuesWithoutTagsKeepTheirRevision() {
        shard.deploy(Second.BARE)
                .of("a")
                .call(new Second.Put(new Second.Account(500)))
                .join();
        shard.forgetTags();
        assertThat(shard.deploy(Second.TYPE).of("a").find().join()).contains(new Second.Account(500));
    }

    @Test
    void checkSchemaRequiresAFunctionForANewRevision(@TempDir Path folder) {
        Path file = folder.resolve("accounts.schema");
        TestEntities.checkSchema(Wide.BARE, file);
        assertThatThrownBy(() -> TestEntities.checkSchema(Second.BARE, file)).hasMessageContaining("revision 1 to 2");
        TestEntities.checkSchema(Second.TYPE, file);
        assertThat(file).content().contains("state: record Account@2");
    }

    @Test
    void revisionsAreFoundInGenericTypesAndArrays() {
        record Box<T>(T content) {}
        @SchemaRevision(3)
        record Revised<T>(T content) {}
        record Outer(Map<String, List<Box<Second.Account[]>>> boxes, Revised<String> revised) {}
        assertThat(DeclaredSchemaChanges.NONE.typeOf(Outer.class).reachableTypes())
                .extracting(SchemaTypeNode::revision)
                .contains(2, 3);
    }

    @Test
    void invalidRevisionsAreRefused() {
        @SchemaRevision(0)
        record Zero(long amount) {}
        record Both(Wide.Account first, Second.Account second) {}
        assertThatThrownBy(() -> Wide.BARE.migrate(Zero.class, old -> null)).hasMessageContaining("positive");
        assertThatThrownBy(() -> Wide.BARE.migrate(Both.class, old -> null)).hasMessageContaining("rename one class");
        assertThatThrownBy(() -> Wide.BARE.migrate(Second.Account.class, old -> null))
                .hasMessageContaining("@SchemaRevision(3)");
    }

    /** Released bytes must stay readable. */
    @Test
    void theFormatIsThatOfTheFixture() {
        assertThat(HexFormat.of()
                        .formatHex(ValueSchema.of(DeclaredSchemaChanges.NONE.typeOf(Second.Account.class)).bytes))
                .isEqualTo("019cb785ac03020208726573756c74730306077265636f7264084163636f756e74"
                        + "030307616d6f756e74020203403201020203403203056c6f6e67056c6f6e67");
        Migration function = new Migration(Wide.Account.class, Second.Account.class, old -> old);
        SchemaTypeNode migrated = DeclaredSchemaChanges.NONE.migration(function).typeOf(Second.Account.class);
        assertThat(HexFormat.of().formatHex(ValueSchema.of(migrated).bytes))
                .isEqualTo("01c7a9f55303020208726573756c74730306077265636f7264084163636f756e74"
                        + "030307616d6f756e7402020340320104020c616d6f756e743a6c6f6e67"
                        + "0211353132383562636164303936303763370203403203056c6f6e67056c6f6e67");
    }
}
