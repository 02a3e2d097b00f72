package dev.coracle.entities.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.effects.Once;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Task;
import dev.coracle.entities.internal.client.EntityExporter;
import dev.coracle.entities.internal.client.EntityImporter;
import dev.coracle.entities.internal.client.EntityShardRouter;
import dev.coracle.entities.internal.client.ExportImportRequestSender;
import dev.coracle.entities.internal.format.ExportImportRequest;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.RequestFailureReason;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardFence;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.schemas.SchemaChangesTest.One;
import dev.coracle.entities.schemas.SchemaChangesTest.Tasks;
import dev.coracle.entities.schemas.SchemaChangesTest.Two;
import dev.coracle.internal.foundation.extension.DecidingStateMachine.Mode;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Freezes and exports one shard, and imports the file into a shard with a later version of the application. */
class ShardImportTest {
    private final RedeployableShard source = new RedeployableShard();
    private final RedeployableShard target = new RedeployableShard();

    private static ExportImportRequestSender senderTo(RedeployableShard shard) {
        return new ExportImportRequestSender("accounts", EntityShardRouter.toOne(shard));
    }

    private String export() throws IOException {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        new EntityExporter(senderTo(source), List::of).writeTo(file, items -> {});
        return file.toString(UTF_8);
    }

    private void load(String file) throws IOException {
        new EntityImporter(senderTo(target), new ByteArrayInputStream(file.getBytes(UTF_8)), 1).run(true, items -> {});
    }

    private void importAResult() throws IOException {
        source.deploy(One.TYPE)
                .of("ann")
                .call(new One.Book(20, 3), Once.key("k"))
                .join();
        target.deploy(Two.TYPE);
        load(export());
    }

    /** Released bytes must stay readable: add a file instead of changing this one. */
    @Test
    void anImportedResultHasTheFormatOfTheFixture() throws IOException {
        importAResult();
        HexFormat hex = HexFormat.of();
        List<String> rows = target.machine.rows().stream()
                .filter(row -> row.key()[0] == RowKeys.KEPT)
                .map(row -> hex.formatHex(row.key()) + " " + hex.formatHex(row.value()))
                .toList();
        assertThat(rows).isEqualTo(Files.readAllLines(Path.of("src/test/resources/imported-result-9.txt")));
        assertThat(target.caller(Two.TYPE)
                        .of("ann")
                        .call(new Two.Post(3, 20), Once.key("k"))
                        .join())
                .isEqualTo(new Two.Receipt(3, 17));
    }

    interface Renamed {
        record Receipt(long fee, long total) {}

        sealed interface Request {}

        record Post(long fee, long cents) implements Request, Command<Two.Account, Receipt> {
            @Override
            public Receipt run(Entity<Two.Account> account) {
                return null;
            }
        }

        record BookLater(long cents) implements Request, Command<Two.Account, Void> {
            @Override
            public Void run(Entity<Two.Account> account) {
                return null;
            }
        }

        EntityType<Two.Account> TYPE = EntityType.of("accounts", Two.Account.class, Request.class)
                .tables(Two.MEMOS)
                .renamedClass(Post.class, "Book")
                .renamedField(Receipt.class, "balance", "total");
    }

    @Test
    void anImportedResultOfARenamedCommandKeepsItsDeclarationNeeded() throws IOException {
        importAResult();
        target.deploy(Renamed.TYPE);
        assertThat(target.admin().migrate(progress -> {}).join().neededDeclarations())
                .anyMatch(declaration -> declaration.endsWith("in the result of Post"));
    }

    @Test
    void pausesFollowRenamesAndThoseOfRemovedNamesAreDropped() throws IOException {
        source.deploy(One.TYPE.task(Tasks.FAX).task(Task.of("call", String.class)));
        List.of("Book", "fax", "call")
                .forEach(name -> source.admin().pause(name).join());
        target.deploy(Two.TYPE.task(Task.of("post", String.class)).renamedTask(Task.of("post", String.class), "fax"));
        load(export());
        assertThat(target.admin().paused().join()).containsExactlyInAnyOrder("Post", "post");
    }

    @Test
    void anOversizedLineOrHeaderIsRefusedWithItsLineNumber() {
        target.deploy(One.TYPE);
        assertThatThrownBy(() -> load("{\"accounts\":[" + "null,".repeat(1_200_000) + "null]}"))
                .hasMessageContainingAll("line 1", "write one object per entity");
        String header =
                "{\"kind\":\"header\",\"version\":1,\"type\":\"accounts\",\"frozen\":{\"id\":\"83c3450e20296570\",\"otherTypes\":[%s]}}";
        assertThatThrownBy(() -> load(header.formatted("\"a\",".repeat(1024) + "\"a\"")))
                .hasMessageContainingAll("line 1", "frozen.otherTypes: has 1025 names");
        assertThatThrownBy(() -> load(header.formatted("\"a b\"")))
                .hasMessageContainingAll("line 1", "frozen.otherTypes");
    }

    private void setFence(ShardFence before, ShardFence after) {
        source.call(
                        new ExportImportRequest.SetFence(before, after),
                        Mode.ADMINISTRATION,
                        Duration.ZERO,
                        ShardResponse::orThrow)
                .join();
    }

    private void receive(Command<One.Account, ?> command, RequestFailureReason refundReason) {
        byte[] bytes = EntitySchema.of(One.TYPE).requests().encode(command);
        source.receive(new Letter("ann", bytes, "bob", "accounts", "", null, refundReason));
    }

    @Test
    void aRefundThatArrivesDuringAFreezeOvertakesAMessageThatIsParkedLater() {
        var ann = source.deploy(One.TYPE).of("ann");
        source.admin().pause("BookLater").join();
        ShardFence frozen = new ShardFence(new ShardFence.Freeze(1, List.of(), false), null);
        setFence(ShardFence.NONE, frozen);
        receive(new One.BookLater(1), null);
        receive(new One.Book(7, 0), RequestFailureReason.refused("closed", "the account is closed"));
        setFence(frozen, ShardFence.NONE);
        assertThat(ann.find().join()).contains(new One.Account(7, "555"));
    }
}
