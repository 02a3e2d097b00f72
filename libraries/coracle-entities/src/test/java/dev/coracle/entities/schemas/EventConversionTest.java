package dev.coracle.entities.schemas;

import static dev.coracle.entities.schemas.AccountVersions.listTopic;
import static dev.coracle.entities.schemas.AccountVersions.topic;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.effects.Topic;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityRef;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.SchemaRevision;
import dev.coracle.entities.Table;
import dev.coracle.entities.TestEntities;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.schemas.AccountVersions.Cents;
import dev.coracle.entities.schemas.AccountVersions.Euros;
import dev.coracle.entities.schemas.AccountVersions.Held;
import dev.coracle.entities.schemas.AccountVersions.Limited;
import dev.coracle.entities.schemas.AccountVersions.Named;
import dev.coracle.entities.schemas.AccountVersions.Reordered;
import dev.coracle.entities.schemas.AccountVersions.Small;
import dev.coracle.entities.schemas.AccountVersions.Wide;
import dev.coracle.entities.schemas.FunctionInputsTest.Fee;
import dev.coracle.entities.schemas.FunctionInputsTest.Money;
import dev.coracle.entities.schemas.SchemaRevisionTest.Second;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Publishes events with another version than the one that emitted them. Each host has an empty directory. */
class EventConversionTest {
    private final RedeployableShard shard = new RedeployableShard();

    private String tryDeploy(EntityType<?> type) {
        shard.directory = new RedeployableShard.Directory();
        shard.directory.topics = List.of(topic(type.stateClass()), listTopic(type.stateClass()));
        return shard.tryDeploy(type);
    }

    private <S> EntityRef<S> deploy(EntityType<S> type) {
        assertThat(tryDeploy(type)).isEmpty();
        return shard.caller(type).of("a");
    }

    private <T> List<T> published(Topic<T> topic) {
        return shard.events.stream()
                .filter(event -> event.topic().equals(topic.name()))
                .map(event -> topic.codec().decode(shard.machine.convertEvent(topic, event.event())))
                .toList();
    }

    private void emitEurosAndCents() {
        deploy(Euros.BARE).call(new Euros.Put(new Euros.Account(5))).join();
        deploy(Cents.TYPE).call(new Cents.Put(new Cents.Account(7))).join();
    }

    @Test
    void eventsAreConvertedAndWaitWhileTheirFunctionIsMissing() {
        emitEurosAndCents();
        shard.admin().migrate(progress -> {}).join();
        deploy(Cents.BARE);
        assertThatThrownBy(() -> published(topic(Cents.Account.class))).hasMessageContaining("was deleted");
        deploy(Cents.TYPE);
        assertThat(published(topic(Cents.Account.class))).containsExactly(new Cents.Account(500), new Cents.Account(7));
        assertThat(published(listTopic(Cents.Account.class)))
                .containsExactly(List.of(new Cents.Account(500)), List.of(new Cents.Account(7)));
    }

    @Test
    void twoFieldsMayAdoptAFunctionInDifferentReleases() {
        record Before(Fee first, Fee second) {}
        record Between(Money first, Fee second) {}
        record After(Money first, Money second) {}
        shard.directory.topics = List.of(topic(Before.class));
        shard.deploy(Named.BARE);
        byte[] event = topic(Before.class).codec().encode(new Before(new Fee(5), new Fee(3)));
        shard.lowerEventsToLevel9();
        shard.deploy(Named.BARE);
        var type = Named.BARE.migrate(Fee.class, Money.class, old -> new Money(old.amount() * 100));
        shard.directory.topics = List.of(topic(Between.class));
        shard.deploy(type);
        Topic<After> last = topic(After.class);
        shard.directory.topics = List.of(last);
        shard.deploy(type);
        assertThat(last.codec().decode(shard.machine.convertEvent(last, event)))
                .isEqualTo(new After(new Money(500), new Money(300)));
    }

    @Test
    void anEventIsConvertedAlthoughItsLeaderHadNoPublisher() {
        shard.deploy(Euros.BARE)
                .of("a")
                .call(new Euros.Put(new Euros.Account(5)))
                .join();
        deploy(Cents.TYPE);
        assertThat(published(topic(Cents.Account.class))).containsExactly(new Cents.Account(500));
    }

    @Test
    void aNewFunctionForEventsNeedsOneStartWithTheRecordsThatWroteThem() {
        deploy(Euros.BARE).call(new Euros.Put(new Euros.Account(5))).join();
        shard.forgetEventSchemas();
        shard.directory.topics = List.of(topic(Cents.Account.class));
        assertThat(shard.tryDeploy(Cents.TYPE)).contains("does not start", "Start once with the records");
        deploy(Euros.BARE);
        deploy(Cents.TYPE);
        assertThat(published(topic(Cents.Account.class))).containsExactly(new Cents.Account(500));
    }

    @Test
    void aFunctionForARecordThatOnlyEventsHaveNeedsThatStartToo() {
        var converting = Named.BARE.migrate(
                Euros.Account.class, Cents.Account.class, old -> new Cents.Account(old.euros() * 100));
        shard.directory.topics = List.of(topic(Euros.Account.class));
        shard.deploy(Named.BARE);
        shard.forgetEventSchemas();
        shard.directory.topics = List.of(topic(Cents.Account.class));
        assertThat(shard.tryDeploy(converting)).contains("does not start", "Start once with the records");
    }

    @Test
    void anAssumedRenameIsNotRedirectedToAnotherField() {
        deploy(Euros.BARE).call(new Euros.Put(new Euros.Account(5))).join();
        shard.acceptRename("euros", "amount");
        deploy(Wide.BARE);
        shard.admin().migrate(progress -> {}).join();
        deploy(Cents.BARE.droppedField(Cents.Account.class, "amount"));
        assertThatThrownBy(() -> published(topic(Cents.Account.class)))
                .hasMessageContaining("Account.euros would be read as cents");
    }

    @Test
    void aReusedNameDoesNotTakeAnOldEventsField() {
        deploy(Named.BARE).call(new Named.Put(new Named.Account("Ann", 5))).join();
        deploy(Cents.BARE.droppedField(Cents.Account.class, "name"));
        shard.admin().migrate(progress -> {}).join();
        deploy(Reordered.BARE.renamedField(Reordered.Account.class, "name", "holder"));
        assertThatThrownBy(() -> published(topic(Reordered.Account.class))).hasMessageContaining("dropped it");
        deploy(Reordered.BARE.droppedField(Reordered.Account.class, "name"));
        assertThat(published(topic(Reordered.Account.class))).containsExactly(new Reordered.Account(5, null));
    }

    @Test
    void aSchemaThatReturnsWithANewMeaningIsToldApart() {
        emitEurosAndCents();
        shard.admin().migrate(progress -> {}).join();
        shard.removeNotes("layout");
        deploy(Euros.BARE.migrate(Cents.Account.class, old -> new Euros.Account(old.cents())));
        shard.admin().migrate(progress -> {}).join();
        EntityRef<Euros.Account> account = deploy(Euros.BARE);
        shard.events.subList(1, shard.events.size()).clear();
        assertThatThrownBy(() -> published(topic(Euros.Account.class))).hasMessageContaining("was deleted");
        shard.events.clear();
        account.call(new Euros.Put(new Euros.Account(9))).join();
        assertThat(published(topic(Euros.Account.class))).containsExactly(new Euros.Account(9));
    }

    @Test
    void theSchemaOfEventsIsKnownBeforeLevel10() {
        deploy(Named.BARE).call(new Named.Put(new Named.Account("Ann", 5))).join();
        shard.lowerEventsToLevel9();
        deploy(Held.BARE.renamedField(Held.Account.class, "name", "holder"));
        var reordered = Reordered.BARE.renamedField(Reordered.Account.class, "name", "holder");
        deploy(reordered);
        assertThat(published(topic(Reordered.Account.class))).containsExactly(new Reordered.Account(5, "Ann"));
    }

    @Test
    void aFieldCanBeAppendedAndRolledBack() {
        deploy(Wide.BARE).call(new Wide.Put(new Wide.Account(5))).join();
        deploy(Limited.BARE).call(new Limited.Put(new Limited.Account(7, 1))).join();
        deploy(Wide.BARE);
        deploy(Limited.BARE);
        assertThat(published(topic(Limited.Account.class)))
                .containsExactly(new Limited.Account(5, 0), new Limited.Account(7, 1));
    }

    @Test
    void checkSchemaChecksTheGivenTopics(@TempDir Path folder) {
        Path file = folder.resolve("accounts.schema");
        TestEntities.checkSchema(Cents.BARE, file, topic(Named.Account.class));
        Topic<?> changed = topic(Reordered.Account.class);
        assertThatThrownBy(() -> TestEntities.checkSchema(Cents.BARE, file, changed))
                .hasMessageContaining("Account.name was removed");
        TestEntities.checkSchema(Cents.BARE.renamedField(Reordered.Account.class, "name", "holder"), file, changed);
        assertThatThrownBy(() -> TestEntities.checkSchema(Cents.BARE, file, changed))
                .hasMessageContaining("was deleted");
    }

    @Test
    void anEventWithoutASchemaWaitsIfTheStateShowsThatItsFieldsHaveMoved() {
        shard.deploy(Held.BARE)
                .of("a")
                .call(new Held.Put(new Held.Account("Ann", 5)))
                .join();
        shard.forgetEventSchemas();
        deploy(Reordered.BARE);
        assertThatThrownBy(() -> published(topic(Reordered.Account.class))).hasMessageContaining("without a schema");
        deploy(Held.BARE);
        deploy(Reordered.BARE);
        assertThat(published(topic(Reordered.Account.class))).containsExactly(new Reordered.Account(5, "Ann"));
    }

    @Test
    void anEventWaitsIfItsRecordHasChangedBeforeItsShardHadALeader() {
        Topic<Held.Account> before = topic(Held.Account.class);
        Topic<Reordered.Account> after = topic(Reordered.Account.class);
        byte[] event = before.codec().encode(new Held.Account("Ann", 5));
        shard.deploy(Wide.BARE);
        shard.directory.topics = List.of(after);
        shard.directory.changedTopics = Set.of(after.name());
        shard.deploy(Wide.BARE);
        assertThatThrownBy(() -> shard.machine.convertEvent(after, event)).hasMessageContaining("without a schema");

        shard.directory.topics = List.of(before);
        shard.directory.changedTopics = Set.of();
        shard.deploy(Wide.BARE);
        shard.directory.topics = List.of(after);
        shard.directory.changedTopics = Set.of(after.name());
        shard.deploy(Wide.BARE);
        assertThat(after.codec().decode(shard.machine.convertEvent(after, event)))
                .isEqualTo(new Reordered.Account(5, "Ann"));
    }

    @Test
    void anEventWithoutASchemaWaitsForItsVersionIfAFunctionIsNew() {
        shard.deploy(Euros.BARE)
                .of("a")
                .call(new Euros.Put(new Euros.Account(5)))
                .join();
        shard.forgetEventSchemas();
        deploy(Cents.TYPE);
        assertThatThrownBy(() -> published(topic(Cents.Account.class))).hasMessageContaining("without a schema");
        deploy(Euros.BARE);
        assertThat(published(topic(Euros.Account.class))).containsExactly(new Euros.Account(5));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anEventWithoutASchemaIsNotReadAsALaterRevision(boolean startsWithoutPublishers) {
        shard.deploy(Wide.BARE).of("a").call(new Wide.Put(new Wide.Account(5))).join();
        shard.forgetEventSchemas();
        if (startsWithoutPublishers) {
            shard.directory = new RedeployableShard.Directory();
            shard.deploy(Second.TYPE);
        }
        deploy(Second.TYPE).call(new Second.Put(new Second.Account(7))).join();
        assertThatThrownBy(() -> published(topic(Second.Account.class))).hasMessageContaining("without a schema");
        deploy(Wide.BARE);
        deploy(Second.TYPE);
        assertThat(published(topic(Second.Account.class)))
                .containsExactly(new Second.Account(500), new Second.Account(7));
    }

    @Test
    void anEventKeepsItsRevisionAlthoughItsLeaderHadNoPublisher() {
        shard.deploy(Second.TYPE)
                .of("a")
                .call(new Second.Put(new Second.Account(7)))
                .join();
        deploy(Second.TYPE);
        assertThat(published(topic(Second.Account.class))).containsExactly(new Second.Account(7));
    }

    @Test
    void aWaitingEventIsPublishedOnceItsForgottenFunctionIsDeployed() {
        var bare = EntityType.of("accounts", Long.class, EmitOld.class);
        shard.directory.topics = List.of(topic(Wide.Account.class));
        shard.deploy(bare).of("a").call(new EmitOld.Emit()).join();
        shard.directory.topics = List.of(topic(Second.Account.class));
        shard.deploy(bare.tables(Table.of("later", Long.class, Long.class)));
        assertThatThrownBy(() -> published(topic(Second.Account.class)))
                .hasMessageContaining("Keep the class @SchemaRevision(1) Account(long amount)");
        shard.deploy(bare.tables(Table.of("later", Long.class, Long.class))
                .migrate(Wide.Account.class, Second.Account.class, old -> new Second.Account(old.amount() * 100)));
        assertThat(published(topic(Second.Account.class))).containsExactly(new Second.Account(500));
    }

    @Test
    void anEventWaitsIfASecondFunctionRepeatsTheFirstOnesRevision() {
        var first = Second.BARE.migrate(Small.Account.class, old -> new Second.Account(old.amount() * 100L));
        deploy(first).call(new Second.Put(new Second.Account(600))).join();
        shard.directory.topics = List.of(topic(Second.Account.class));
        shard.directory.isAccepted = true;
        shard.deploy(first.migrate(Wide.Account.class, old -> new Second.Account(old.amount() * 10))
                .reviewedMigrations(Second.Account.class, 2));
        assertThatThrownBy(() -> published(topic(Second.Account.class))).hasMessageContaining("@SchemaRevision(3)");
    }

    /** Deploys a type whose stored values do not contain the event's record. */
    private String tryDeployWithEvent(EntityType<?> type, Class<?> event) {
        shard.directory.topics = List.of(Topic.of("paid", Codec.records(event)));
        return shard.tryDeploy(type);
    }

    @Test
    void aReleaseThatRepeatsAnEventsRevisionDoesNotLead() {
        var first = Named.BARE.migrate(Small.Account.class, Second.Account.class, old -> new Second.Account(100));
        assertThat(tryDeployWithEvent(first, Second.Account.class)).isEmpty();
        var repeated = first.migrate(Wide.Account.class, Second.Account.class, old -> new Second.Account(10))
                .reviewedMigrations(Second.Account.class, 2);
        assertThat(tryDeployWithEvent(repeated, Second.Account.class)).contains("does not lead", "@SchemaRevision(3)");
    }

    @Test
    void aReleaseThatRepeatsTheFirstRevisionOfAChainDoesNotLead() {
        @SchemaRevision(2)
        record Text(String amount) {}
        @SchemaRevision(3)
        record Paid(long amount) {}
        var chain = Named.BARE
                .migrate(Small.Account.class, Text.class, old -> new Text("" + old.amount()))
                .migrate(Text.class, Paid.class, old -> new Paid(Long.parseLong(old.amount)));
        assertThat(tryDeployWithEvent(chain, Paid.class)).isEmpty();
        var repeated = chain.migrate(Wide.Account.class, Paid.class, old -> new Paid(old.amount() * 10))
                .reviewedMigrations(Paid.class, 3);
        assertThat(tryDeployWithEvent(repeated, Paid.class)).contains("does not lead", "@SchemaRevision(4)");
    }

    @Test
    void anEventIsPublishedAfterARollbackRestoresADirectFunction() {
        @SchemaRevision(2)
        record Text(String amount) {}
        @SchemaRevision(3)
        record Paid(long amount) {}
        var latest = Named.BARE.migrate(Text.class, Paid.class, old -> new Paid(Long.parseLong(old.amount)));
        var both = latest.migrate(Wide.Account.class, Paid.class, old -> new Paid(old.amount() * 1000))
                .reviewedMigrations(Paid.class, 3);
        Topic<Paid> paid = Topic.of("paid", Codec.records(Paid.class));
        assertThat(tryDeployWithEvent(both, Paid.class)).isEmpty();
        assertThat(tryDeployWithEvent(latest, Paid.class)).isEmpty();
        byte[] event =
                shard.machine.state().schemas.events.tag(paid, paid.codec().encode(new Paid(7000)));
        assertThat(tryDeployWithEvent(both, Paid.class)).isEmpty();
        assertThat(paid.codec().decode(shard.machine.convertEvent(paid, event))).isEqualTo(new Paid(7000));
    }

    sealed interface EmitOld {
        record Emit() implements EmitOld, Command<Long, Void> {
            @Override
            public Void run(Entity<Long> entity) {
                entity.emit(topic(Wide.Account.class), new Wide.Account(5));
                return null;
            }
        }
    }

    @Test
    void anEventWithAReplacedFieldWaitsForItsDeclaration() {
        deploy(Named.BARE).call(new Named.Put(new Named.Account("Ann", 5))).join();
        var declared = Held.BARE.renamedField(Held.Account.class, "name", "holder");
        deploy(declared);
        shard.admin().migrate(progress -> {}).join();
        deploy(Held.BARE);
        assertThatThrownBy(() -> published(topic(Held.Account.class)))
                .hasMessageContaining(".renamedField(Account.class, \"name\", \"holder\")");
        deploy(declared);
        assertThat(published(topic(Held.Account.class))).containsExactly(new Held.Account("Ann", 5));
    }

    @Test
    void anAcceptedRenameAndCustomCodecsKeepPublishing() {
        deploy(Named.BARE).call(new Named.Put(new Named.Account("Ann", 5))).join();
        deploy(Named.BARE);
        shard.acceptRename("name", "holder");
        deploy(Held.BARE).call(new Held.Put(new Held.Account("Bob", 7))).join();
        Codec<Held.Account> records = Codec.records(Held.Account.class);
        for (Codec<Held.Account> codec : List.of(records, Codec.<Held.Account>of(records::encode, records::decode))) {
            assertThat(published(Topic.of("single", codec)))
                    .containsExactly(new Held.Account("Ann", 5), new Held.Account("Bob", 7));
        }
        byte[] likeATag = SchemaTaggedValue.byId(42, new byte[] {1});
        assertThat(shard.machine.convertEvent(Topic.of("raw", Codec.bytes()), likeATag))
                .isEqualTo(likeATag);
    }

    /** Released bytes must stay readable: add a file instead of changing this one. */
    @Test
    void theFormatsAreThoseOfTheFixture(@TempDir Path folder) throws IOException {
        emitEurosAndCents();
        Path file = folder.resolve("accounts.schema");
        List<String> fixture = Files.readAllLines(Path.of("src/test/resources/schemas-10.txt"));
        // The fixture begins with a schema file, whose function was deployed without a revision.
        Files.write(file, fixture.subList(0, 12));
        assertThatThrownBy(() -> TestEntities.checkSchema(Cents.BARE, file)).hasMessageContaining("was deleted");
        TestEntities.checkSchema(Cents.TYPE, file);
        HexFormat hex = HexFormat.of();
        List<String> lines = new ArrayList<>(Files.readAllLines(file));
        lines.removeIf(line -> line.startsWith("# "));
        shard.machine.rows().stream()
                .filter(row -> row.key()[0] == RowKeys.SCHEMAS)
                .forEach(row -> lines.add(hex.formatHex(row.key()) + " " + hex.formatHex(row.value())));
        shard.events.forEach(event -> lines.add(event.topic() + " " + hex.formatHex(event.event())));
        assertThat(lines).isEqualTo(fixture);
    }
}
