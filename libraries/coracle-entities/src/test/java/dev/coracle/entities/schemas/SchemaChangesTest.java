package dev.coracle.entities.schemas;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.RaftException;
import dev.coracle.effects.Once;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.EntityView;
import dev.coracle.entities.MigrationReport;
import dev.coracle.entities.Query;
import dev.coracle.entities.Table;
import dev.coracle.entities.Task;
import dev.coracle.entities.TestEntities;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.testsupport.Mutations;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Deploys versions of one entity type on a shard that keeps its rows. */
class SchemaChangesTest {
    /** The first version. */
    interface One {
        Table<Long, String> NOTES = Table.of("notes", Long.class, String.class);
        Table<Long, String> FAXES = Table.of("faxes", Long.class, String.class);

        record Account(long cents, String fax) {}

        record Receipt(long balance, long fee) {}

        sealed interface Request {}

        record Book(long cents, long fee) implements Request, Command<Account, Receipt> {
            @Override
            public Receipt run(Entity<Account> account) {
                long balance = (account.exists() ? account.state().cents : 0) + cents - fee;
                account.set(new Account(balance, "555"));
                account.table(NOTES).put(1L, "note");
                account.table(FAXES).put(1L, "fax");
                return new Receipt(balance, fee);
            }
        }

        /** Books the amount by a timer, by a message, and by the refund of a message that is refused. */
        record BookLater(long cents) implements Request, Command<Account, Void> {
            @Override
            public Void run(Entity<Account> account) {
                account.schedule("t", account.now().plusSeconds(60), new Book(cents, 1));
                account.send(TYPE, account.key(), new Book(cents, 1));
                account.send(TYPE, "nobody", new BookLater(0), new Book(cents, 1));
                return null;
            }
        }

        record Note() implements Request, Query<Account, String> {
            @Override
            public String run(EntityView<Account> account) {
                return account.table(NOTES).get(1L).orElse("none");
            }
        }

        EntityType<Account> TYPE =
                EntityType.of("accounts", Account.class, Request.class).tables(NOTES, FAXES);
    }

    /** Reorders and renames, drops a field and a table, and adds a field. A rollback is possible. */
    interface Two {
        Table<Long, String> MEMOS = Table.of("memos", Long.class, String.class);

        record Account(String tier, long cents) {}

        record Receipt(long fee, long balance) {}

        sealed interface Request {}

        record Post(long fee, long cents) implements Request, Command<Account, Receipt> {
            @Override
            public Receipt run(Entity<Account> account) {
                long balance = account.state().cents + cents - fee;
                account.set(new Account(cents >= 1000 ? "gold" : null, balance));
                return new Receipt(fee, balance);
            }
        }

        record BookLater(long cents) implements Request, Command<Account, Void> {
            @Override
            public Void run(Entity<Account> account) {
                account.state();
                return null;
            }
        }

        record Memo() implements Request, Query<Account, String> {
            @Override
            public String run(EntityView<Account> account) {
                return account.table(MEMOS).get(1L).orElse("none");
            }
        }

        EntityType<Account> UNDECLARED =
                EntityType.of("accounts", Account.class, Request.class).tables(MEMOS);
        EntityType<Account> TYPE = UNDECLARED
                .droppedField(Account.class, "fax")
                .renamedClass(Post.class, "Book")
                .renamedTable(MEMOS, "notes")
                .droppedTable("faxes");
    }

    /** Converts the balance with a function. */
    interface Three {
        record Account(BigDecimal euros) {}

        sealed interface Request {}

        record Book(long cents, long fee) implements Request, Command<Account, One.Receipt> {
            @Override
            public One.Receipt run(Entity<Account> account) {
                account.set(new Account(account.state().euros.add(BigDecimal.valueOf(cents - fee, 2))));
                return new One.Receipt(account.state().euros.unscaledValue().longValue(), fee);
            }
        }

        record BookLater(long cents) implements Request, Command<Account, Void> {
            @Override
            public Void run(Entity<Account> account) {
                return null;
            }
        }

        EntityType<Account> TYPE = EntityType.of("accounts", Account.class, Request.class)
                .tables(One.NOTES, One.FAXES)
                .migrate(One.Account.class, old -> new Account(BigDecimal.valueOf(Math.toIntExact(old.cents), 2)));
    }

    /** Renames the command whose result is {@code Void}, inserts a field, and fills a new field of a result. */
    interface Four {
        record Account(long overdraft, long cents, String fax) {}

        record Receipt(long balance, long fee, long points) {}

        sealed interface Request {}

        record Book(long cents, long fee) implements Request, Command<Account, Receipt> {
            @Override
            public Receipt run(Entity<Account> account) {
                account.set(new Account(0, account.state().cents + cents - fee, null));
                return new Receipt(account.state().cents, fee, 500);
            }
        }

        record Postpone(long cents) implements Request, Command<Account, Void> {
            @Override
            public Void run(Entity<Account> account) {
                return null;
            }
        }

        EntityType<Account> TYPE = EntityType.of("accounts", Account.class, Request.class)
                .tables(One.NOTES, One.FAXES)
                .renamedClass(Postpone.class, "BookLater");
    }

    private final RedeployableShard shard = new RedeployableShard();
    private Entities<One.Account> one;

    @BeforeEach
    void openAnAccount() {
        shard.machine = null;
        shard.directory = new RedeployableShard.Directory();
        one = shard.deploy(One.TYPE);
        one.of("ann").call(new One.Book(100, 0)).join();
    }

    private void upgradeFromLevel8If(boolean isUntagged) {
        if (isUntagged) {
            shard.forgetTags();
            shard.deploy(One.TYPE);
        }
    }

    private static RaftException failureOf(CompletableFuture<?> request) {
        return RaftException.of(request.handle((result, failure) -> failure).join());
    }

    private MigrationReport migrate() {
        return shard.admin().migrate(progress -> {}).join();
    }

    @Test
    void anUndeclaredChangeIsRefusedWhateverTheDirectoryHolds() {
        String[] advice = {
            "\"accounts\"",
            ".droppedField(Account.class, \"fax\")",
            ".renamedClass(NewName.class, \"Book\")",
            ".renamedTable(NEW_TABLE, \"notes\")",
            ".droppedTable(\"faxes\")",
            "accept it"
        };
        assertThat(shard.tryDeploy(Two.UNDECLARED))
                .startsWith("does not start")
                .contains(advice)
                .doesNotContain("Note");
        shard.directory = new RedeployableShard.Directory();
        for (int restarts = 0; restarts < 2; restarts++) {
            assertThat(shard.tryDeploy(Two.UNDECLARED))
                    .startsWith("does not lead")
                    .contains(advice);
            assertThat(shard.directory.unreadyReason).contains("fax");
        }
        shard.directory.isAccepted = true;
        Entities<Two.Account> two = shard.deploy(Two.UNDECLARED);
        assertThat(failureOf(two.of("ann").call(new Two.Post(0, 1)))).hasMessageContaining("Account.fax has a value");
    }

    @Test
    void statesRowsTimersMessagesAndRefundsOfTheOldVersionAreConverted() {
        for (boolean isUntagged : new boolean[] {true, false}) {
            openAnAccount();
            one.of("ann").call(new One.BookLater(11)).join();
            upgradeFromLevel8If(isUntagged);
            Entities<Two.Account> two = shard.deploy(Two.TYPE);
            shard.deliver();
            shard.advance(Duration.ofMinutes(2));
            assertThat(two.of("ann").find().join()).contains(new Two.Account(null, 130));
            assertThat(two.of("ann").query(new Two.Memo()).join()).isEqualTo("note");
        }
    }

    @Test
    void callersOfEitherVersionGetTheirOwnMeaningAndTheirStoredResults() {
        for (boolean isUntagged : new boolean[] {true, false}) {
            openAnAccount();
            assertThat(one.of("ann").call(new One.Book(20, 3), Once.key("k")).join())
                    .isEqualTo(new One.Receipt(117, 3));
            upgradeFromLevel8If(isUntagged);
            Entities<Two.Account> two = shard.deploy(Two.TYPE);
            assertThat(one.of("ann").call(new One.Book(20, 3), Once.key("k")).join())
                    .isEqualTo(new One.Receipt(117, 3));
            assertThat(one.of("ann").call(new One.Book(10, 1), Once.key("l")).join())
                    .isEqualTo(new One.Receipt(126, 1));
            assertThat(one.of("ann").call(new One.Book(10, 1), Once.key("l")).join())
                    .isEqualTo(new One.Receipt(126, 1));
            assertThat(one.list("", 9).join().values()).containsExactly(new One.Account(126, null));
            assertThat(two.of("ann").call(new Two.Post(3, 20), Once.key("k")).join())
                    .isEqualTo(new Two.Receipt(3, 117));
            assertThat(failureOf(two.of("ann").call(new Two.Post(3, 21), Once.key("k"))))
                    .hasMessageContaining("already used");
            assertThat(failureOf(one.of("ann").call(new One.Book(1, 10), Once.key("l"))))
                    .hasMessageContaining("already used");
            shard.deploy(One.TYPE);
            assertThat(two.of("ann").call(new Two.Post(1, 10), Once.key("l")).join())
                    .isEqualTo(new Two.Receipt(1, 126));
            assertThat(two.of("ann").call(new Two.Post(2, 5)).join()).isEqualTo(new Two.Receipt(2, 129));
        }
    }

    @Test
    void aRollbackFailsOnlyTheEntitiesThatUseANewField() {
        one.of("bob").call(new One.Book(5, 0)).join();
        Entities<Two.Account> two = shard.deploy(Two.TYPE);
        two.of("ann").call(new Two.Post(0, 1000)).join();
        two.of("bob").call(new Two.Post(0, 1)).join();
        shard.directory = new RedeployableShard.Directory();
        shard.deploy(Two.TYPE);
        shard.deploy(One.TYPE);
        assertThat(one.of("bob").call(new One.Book(1, 0)).join().balance()).isEqualTo(7);
        assertThat(one.of("bob").query(new One.Note()).join()).isEqualTo("note");
        assertThat(shard.machine.warnings()).isEmpty();
        assertThat(failureOf(one.of("ann").call(new One.Book(1, 0))).certainty())
                .isEqualTo(RaftException.Certainty.RETRY);
        assertThat(shard.machine.warnings()).singleElement().asString().contains("\"ann\"", "Account.tier");
        assertThat(shard.deploy(Two.TYPE).of("ann").find().join()).contains(new Two.Account("gold", 1100));
    }

    @Test
    void aNewHostReadsAroundAnInsertedFieldAndItsResultSurvivesARollback() {
        RedeployableShard.Directory old = shard.directory;
        shard.directory = new RedeployableShard.Directory();
        shard.deploy(Four.TYPE);
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThat(one.of("ann").call(new One.Book(5, 0), Once.key("k")).join())
                    .isEqualTo(new One.Receipt(105, 0));
            shard.directory = old;
            shard.deploy(One.TYPE);
        }
    }

    @Test
    void aRenamedCommandNeedsItsDeclarationOnlyUntilItsStoredResultsExpire() {
        one.of("ann").call(new One.BookLater(11), Once.key("k")).join();
        shard.deliver();
        Entities<Four.Account> four = shard.deploy(Four.TYPE);
        assertThat(migrate().neededDeclarations())
                .containsExactly("BookLater in the request BookLater", "BookLater in the result of BookLater");
        shard.advance(Duration.ofDays(2));
        four.of("ann").call(new Four.Postpone(1), Once.key("l")).join();
        assertThat(migrate().declarationsCanBeDeleted()).isTrue();
    }

    @Test
    void untaggedValuesNeedOneStartWithTheRecordsThatWroteThem() {
        shard.forgetTags();
        assertThat(shard.tryDeploy(Two.TYPE))
                .contains(
                        "does not start",
                        "the state",
                        "table memos",
                        "Start once with the records that wrote the data");
        shard.deploy(One.TYPE);
        assertThat(shard.deploy(Two.TYPE).of("ann").find().join()).contains(new Two.Account(null, 100));
    }

    @Test
    void declarationsCanBeDeletedOnlyAfterAMigration() {
        for (int i = 0; i < 300; i++) {
            one.of("k" + i).call(new One.Book(i, 0)).join();
        }
        one.of("ann").call(new One.BookLater(11)).join();
        shard.undelivered.clear();
        shard.deploy(Two.TYPE);
        assertThat(shard.tryDeploy(Two.UNDECLARED)).startsWith("does not lead").contains("was deleted");

        MigrationReport report = migrate();
        assertThat(report.declarationsCanBeDeleted()).isTrue();
        assertThat(report.rewritten()).isEqualTo(301 + 301 + 1);
        assertThat(migrate().rewritten()).isZero();
        assertThat(shard.machine.rows())
                .noneMatch(row -> row.key()[0] == RowKeys.OWNED
                        && RowKeys.tableOf(row.key()).equals("faxes"));
        Entities<Two.Account> two = shard.deploy(Two.UNDECLARED);
        shard.advance(Duration.ofMinutes(2));
        assertThat(two.of("ann").find().join()).contains(new Two.Account(null, 110));
        assertThat(two.of("k7").query(new Two.Memo()).join()).isEqualTo("note");
    }

    @Test
    void aDroppedTableComesBackOnlyAfterAMigrationAndIsThenEmpty() {
        EntityType<One.Account> bare =
                EntityType.of("accounts", One.Account.class, One.Request.class).tables(One.FAXES);
        EntityType<One.Account> again = bare.tables(One.NOTES).renamedField(One.Account.class, "unused", "fax");
        shard.deploy(bare.droppedTable("notes"));
        assertThat(shard.tryDeploy(again)).contains("The declaration for the table notes was deleted");
        migrate();
        assertThat(shard.deploy(again).of("ann").query(new One.Note()).join()).isEqualTo("none");
    }

    record Letter(String fax, int pages) {}

    record Parcel(long pages, String address) {}

    interface Tasks {
        Task<One.Account, Letter> FAX = Task.of("fax", Letter.class);
        Task<One.Account, Parcel> POST = Task.of("post", Parcel.class);

        sealed interface Request {}

        record Send() implements Request, Command<One.Account, Void> {
            @Override
            public Void run(Entity<One.Account> account) {
                account.set(new One.Account(0, null));
                account.start("statement", FAX, new Letter("555", 3));
                return null;
            }
        }

        EntityType<One.Account> BARE = EntityType.of("accounts", One.Account.class, Request.class);
    }

    @Test
    void pendingTasksFollowTheRulesForSchemaChanges() throws IOException {
        shard.machine = null;
        shard.directory = new RedeployableShard.Directory();
        Entities<One.Account> first = shard.deploy(Tasks.BARE.task(Tasks.FAX));
        List.of("ann", "bob")
                .forEach(key -> first.of(key).call(new Tasks.Send()).join());
        List<String> rows = shard.machine.rows().stream()
                .filter(row -> row.key()[0] != RowKeys.SCHEMAS)
                .map(row -> HexFormat.of().formatHex(row.key()) + " "
                        + HexFormat.of().formatHex(row.value()))
                // The idempotency keys are random.
                .map(row -> row.replaceFirst("25([36].){8}2d.{54}", "KEY"))
                .toList();
        assertThat(rows).isEqualTo(Files.readAllLines(Path.of("src/test/resources/tasks-9.txt")));
        assertThat(shard.tryDeploy(Tasks.BARE.task(Tasks.POST))).contains(".renamedTask(NEW_TASK, \"fax\")");

        EntityType<One.Account> renamed =
                Tasks.BARE.task(Tasks.POST).renamedTask(Tasks.POST, "fax").renamedField(Parcel.class, "fax", "address");
        shard.deploy(renamed);
        assertThat(shard.tryDeploy(Tasks.BARE.task(Tasks.POST))).contains("was deleted");
        assertThat(migrate().declarationsCanBeDeleted()).isTrue();
        List<Parcel> inputs = new ArrayList<>();
        shard.services.add(Tasks.POST, (parcel, attempt) -> {
            inputs.add(parcel);
            throw new IOException("closed");
        });
        shard.deploy(Tasks.BARE.task(Tasks.POST));
        assertThat(inputs).containsExactly(new Parcel(3, "555"), new Parcel(3, "555"));
        assertThat(shard.machine.storedWork().retryingTasks()).isEqualTo(2);

        shard.deploy(Tasks.BARE.droppedTask("post"));
        assertThat(shard.machine.warnings()).isEmpty();
        migrate();
        assertThat(shard.machine.storedWork().tasks()).isZero();
    }

    @Test
    void aPausedTaskStaysPausedThroughARenameAndItsRollback() {
        shard.machine = null;
        shard.directory = new RedeployableShard.Directory();
        List<Object> inputs = new ArrayList<>();
        for (Task<One.Account, ?> task : List.of(Tasks.FAX, Tasks.POST)) {
            shard.services.add(task, (input, attempt) -> {
                inputs.add(input);
                throw new IOException("closed");
            });
        }
        EntityType<One.Account> first = Tasks.BARE.task(Tasks.FAX);
        EntityType<One.Account> renamed =
                Tasks.BARE.task(Tasks.POST).renamedTask(Tasks.POST, "fax").renamedField(Parcel.class, "fax", "address");
        shard.deploy(first);
        shard.admin().pause("fax").join();
        shard.deploy(first).of("ann").call(new Tasks.Send()).join();

        shard.deploy(renamed);
        migrate();
        assertThat(shard.admin().paused().join()).containsExactly("post");
        shard.deploy(first).of("bob").call(new Tasks.Send()).join();
        shard.deploy(renamed);
        assertThat(inputs).isEmpty();

        assertThat(shard.machine.warnings())
                .filteredOn(text -> text.contains("paused"))
                .singleElement()
                .asString()
                .contains("tasks of post");
        assertThat(shard.admin().resume("fax").join()).isTrue();
        assertThat(inputs).containsExactly(new Parcel(3, "555"), new Parcel(3, "555"));
        assertThat(shard.admin().paused().join()).isEmpty();
    }

    @Test
    void aPauseOfARenamedCommandHoldsAfterARollback() {
        shard.deploy(Two.TYPE);
        shard.admin().pause("Post").join();
        shard.deploy(One.TYPE).of("ann").call(new One.BookLater(11)).join();
        shard.deliver();
        assertThat(shard.admin().parked("", 9).join().values())
                .extracting(work -> work.kind().name())
                .containsExactly("MESSAGE", "REFUND");
    }

    @Test
    void anAutomaticPauseOfAFormerNameDoesNotReplaceAnOperatorsPause() {
        one.of("ann").call(new One.BookLater(11)).join();
        shard.deploy(Two.TYPE);
        shard.admin().pause("Post").join();
        shard.advance(Duration.ofMinutes(2));
        String timer = shard.admin().parked("", 9).join().values().get(0).id();
        for (int crash = 0; crash < 2; crash++) {
            shard.crashesOnSuspect = true;
            shard.admin().repeat(timer).join();
            assertThat(shard.crashesOnSuspect).isFalse();
        }

        assertThat(shard.admin().repeat(timer).join()).isTrue();

        assertThat(shard.admin().paused().join()).containsExactly("Post");
    }

    @Test
    void renamingATaskDoesNotResumeACommandWithTheSameName() {
        shard.deploy(One.TYPE.task(Task.<One.Account, Letter>of("Book", Letter.class)));
        shard.admin().pause("Book").join();
        Task<One.Account, Letter> task = Task.of("book", Letter.class);
        shard.deploy(One.TYPE.task(task).renamedTask(task, "Book"))
                .of("ann")
                .call(new One.BookLater(11))
                .join();
        shard.deliver();
        assertThat(shard.admin().parked("", 9).join().values())
                .extracting(work -> work.kind().name())
                .containsExactly("MESSAGE", "REFUND");
    }

    @Test
    void aWaitingMessageKeepsItsDeclarationNeeded() {
        one.of("ann").call(new One.BookLater(11)).join();
        shard.deploy(Two.TYPE);
        shard.admin().pause("Post").join();
        shard.deliver();
        assertThat(migrate().neededDeclarations()).containsExactly("Book in the request Book");
        shard.admin().resume("Post").join();
        assertThat(migrate().declarationsCanBeDeleted()).isTrue();
    }

    @Test
    void aRestoredOlderShardIsCheckedAlthoughTheDirectoryHasRunTheVersion() {
        var backup = shard.machine;
        shard.deploy(Two.TYPE);
        migrate();
        shard.deploy(Two.UNDECLARED);
        shard.machine = backup;
        assertThat(shard.tryDeploy(Two.UNDECLARED)).startsWith("does not lead").contains("notes");
        assertThat(shard.directory.unreadyReason).isEmpty();
    }

    @Test
    void passingTheCheckOfOneShardIsNoRollbackForAnother() {
        var behind = shard.machine;
        shard.deploy(One.TYPE.task(Tasks.FAX));
        var compatible = shard.machine;
        shard.deploy(Four.TYPE.task(Task.of("fax", Letter.class)));
        var ahead = shard.machine;
        EntityType<One.Account> undeclared = One.TYPE.task(Tasks.FAX).task(Tasks.POST);
        shard.directory = new RedeployableShard.Directory();
        for (var passed : List.of(behind, compatible)) {
            shard.machine = passed;
            shard.deploy(undeclared);
            for (int restarts = 0; restarts < 2; restarts++) {
                var led = shard.machine;
                shard.machine = ahead;
                assertThat(shard.tryDeploy(undeclared))
                        .startsWith("does not lead")
                        .contains("overdraft");
                shard.machine = led;
                shard.deploy(undeclared);
            }
        }
    }

    @Test
    void aHostRollsBackToItsPreviousVersionOnAShardThatTheVersionNeverLed() {
        shard.machine = null;
        shard.deploy(Two.TYPE);
        assertThat(shard.tryDeploy(One.TYPE)).isEmpty();
    }

    @Test
    void aMigrationThatThrowsFailsOnlyItsEntity() {
        one.of("rich").call(new One.Book(1L << 40, 0)).join();
        Entities<Three.Account> three = shard.deploy(Three.TYPE);
        assertThat(three.of("ann").call(new Three.Book(5, 0)).join().balance()).isEqualTo(105);
        assertThat(failureOf(three.of("rich").call(new Three.Book(5, 0)))).hasMessageContaining("integer overflow");
        assertThat(shard.machine.warnings()).singleElement().asString().contains("\"rich\"");
        MigrationReport report = migrate();
        assertThat(report.failed()).isOne();
        assertThat(report.failures()).singleElement().asString().contains("the state of \"rich\"", "overflow");
        assertThat(report.neededDeclarations()).containsExactly("Account in the state");

        shard.deploy(One.TYPE);
        assertThat(one.of("rich").call(new One.Book(0, 0)).join().balance()).isEqualTo(1L << 40);
        assertThat(failureOf(one.of("ann").call(new One.Book(0, 0))).certainty())
                .isEqualTo(RaftException.Certainty.RETRY);
    }

    interface Repeats {
        record Money(long cents) {}

        record Account(Money balance, Money limit) {}

        sealed interface Request {}

        record Clear() implements Request, Command<Account, Void> {
            @Override
            public Void run(Entity<Account> account) {
                return null;
            }
        }

        EntityType<Account> TYPE = EntityType.of("accounts", Account.class, Request.class);
    }

    @Test
    void aSchemaFileRecordsOnlyTheSchemasThatHaveChanged(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("accounts.txt");
        TestEntities.checkSchema(Repeats.TYPE, file);
        String first = Files.readString(file);
        for (String edited : List.of(first + "\n", "# Ours.\n" + first, first.replace("commit it", "keep it"))) {
            Files.writeString(file, edited);
            TestEntities.checkSchema(Repeats.TYPE, file);
            assertThat(file).hasContent(first);
        }
        TestEntities.checkSchema(Repeats.TYPE.tables(One.NOTES), file);
        assertThat(Files.readString(file)).doesNotContain("\n#earlier");
    }

    @Test
    void aSchemaFileFailsTheBuildForAnUndeclaredChange(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("schemas/accounts.txt");
        TestEntities.checkSchema(One.TYPE, file);
        String first = Files.readString(file);
        assertThat(first)
                .contains("state: record Account\n  cents: long\n  fax: String\n")
                .doesNotContain("Note");
        Files.writeString(file, first, UTF_16);
        assertThatThrownBy(() -> TestEntities.checkSchema(One.TYPE, file))
                .hasMessageContainingAll(file.toString(), "save it as UTF-8");
        Files.writeString(file, '\ufeff' + first.replace("\n", "\r\n"));
        assertThatThrownBy(() -> TestEntities.checkSchema(Two.UNDECLARED, file))
                .isInstanceOf(AssertionError.class)
                .hasMessageContainingAll(".droppedField(Account.class, \"fax\")", "\"notes\"", "\"Book\"");
        TestEntities.checkSchema(Two.TYPE, file);
        String second = Files.readString(file);
        assertThatThrownBy(() -> TestEntities.checkSchema(Two.UNDECLARED, file))
                .hasMessageContainingAll("Account.fax was deleted", "#earlier");
        Files.writeString(file, second.replaceAll("(?m)^#earlier.*", ""));
        TestEntities.checkSchema(Two.UNDECLARED, file);
        assertThat(Files.readString(file)).contains("tier").doesNotContain("fax:");

        new Mutations("schema file", 1).read(second.getBytes(UTF_8), 300, 16 << 20, bytes -> {
            try {
                TestEntities.checkSchema(Two.TYPE, Files.write(file, bytes));
                return true;
            } catch (IllegalArgumentException | AssertionError refused) {
                return false;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    /** Released bytes must stay readable: add a file instead of changing this one. */
    @Test
    void theFormatsAreThoseOfTheFixture() throws IOException {
        shard.requiredLevel = 10;
        one.of("ann").call(new One.BookLater(11), Once.key("k")).join();
        shard.deploy(Two.TYPE);
        shard.removeNotes("layout");
        HexFormat hex = HexFormat.of();
        List<String> lines = new ArrayList<>();
        shard.machine.rows().forEach(row -> lines.add(hex.formatHex(row.key()) + " " + hex.formatHex(row.value())));
        shard.undelivered.forEach(message -> lines.add("message " + hex.formatHex(message.letter())));
        lines.add("directory " + hex.formatHex(shard.directory.content));
        assertThat(lines).isEqualTo(Files.readAllLines(Path.of("src/test/resources/schemas-9.txt")));
    }
}
