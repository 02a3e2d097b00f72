package dev.coracle.entities.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.effects.Once;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.internal.client.EntityExporter;
import dev.coracle.entities.internal.client.EntityImporter;
import dev.coracle.entities.internal.client.EntityShardRouter;
import dev.coracle.entities.internal.client.ExportImportRequestSender;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Exports values that were stored before level 9. */
@Tag("slow")
class UntaggedExportTest {
    record Counter(long count) {}

    sealed interface Request extends Command<Counter, Long> {}

    record Add(long amount) implements Request {
        @Override
        public Long run(Entity<Counter> counter) {
            counter.set(new Counter(amount + (counter.exists() ? counter.state().count : 0)));
            return counter.state().count;
        }
    }

    interface Later {
        record Share(String percent) {}

        sealed interface Request {}

        record Add(String note, long amount) implements Request, Command<Share, Long> {
            @Override
            public Long run(Entity<Share> share) {
                return amount;
            }
        }

        EntityType<Share> TYPE = EntityType.of("counters", Share.class, Request.class)
                .migrate(Counter.class, old -> new Share(100 / old.count + "%"));
    }

    private static final EntityType<Counter> TYPE = EntityType.of("counters", Counter.class, Request.class);

    private final RedeployableShard source = new RedeployableShard();
    private final ByteArrayOutputStream file = new ByteArrayOutputStream();

    private static ExportImportRequestSender shardsOf(RedeployableShard shard) {
        return new ExportImportRequestSender("counters", EntityShardRouter.toOne(shard));
    }

    private void export() throws IOException {
        new EntityExporter(shardsOf(source), List::of).writeTo(file, items -> {});
    }

    private void importInto(RedeployableShard shard) throws IOException {
        new EntityImporter(shardsOf(shard), new ByteArrayInputStream(file.toByteArray()), 1).run(true, items -> {});
    }

    @Test
    void anExportKeepsTheIdempotencyKeysFromBelowLevel9() throws IOException {
        source.deploy(TYPE).of("a").call(new Add(5), Once.key("k")).join();
        source.forgetTags();
        source.deploy(TYPE);
        assertThat(source.admin().inspectAsJson("a").join())
                .containsExactly("{\"kind\":\"state\",\"key\":\"a\",\"state\":{\"count\":5}}");
        export();

        RedeployableShard target = new RedeployableShard();
        var counter = target.deploy(TYPE).of("a");
        importInto(target);
        assertThat(counter.call(new Add(5), Once.key("k")).join()).isEqualTo(5);
        assertThatThrownBy(counter.call(new Add(6), Once.key("k"))::join).hasMessageContaining("another command");

        RedeployableShard changed = new RedeployableShard();
        changed.deploy(Later.TYPE);
        assertThatThrownBy(() -> importInto(changed)).hasMessageStartingWith("line 3: commandClass: is missing");
    }

    @Test
    void unconvertibleValuesAreReportedAndTheOthersAreWritten() {
        source.deploy(TYPE).of("a").call(new Add(0)).join();
        source.caller(TYPE).of("b").call(new Add(4), Once.key("k")).join();
        source.forgetTags();
        source.deploy(TYPE);
        source.deploy(Later.TYPE);

        assertThatThrownBy(this::export)
                .hasMessageContainingAll(
                        "2 items cannot be converted", "\"a\", the state", "Wait until it has expired");
        assertThat(file.toString(UTF_8)).contains("{\"percent\":\"25%\"}").doesNotContain("\"end\"");
    }
}
