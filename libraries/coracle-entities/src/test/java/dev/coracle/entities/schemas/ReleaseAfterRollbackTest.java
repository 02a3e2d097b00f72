package dev.coracle.entities.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.entities.EntityType;
import dev.coracle.entities.Table;
import dev.coracle.entities.Task;
import dev.coracle.entities.schemas.AccountVersions.Boxed;
import dev.coracle.entities.schemas.AccountVersions.Fetch;
import dev.coracle.entities.schemas.AccountVersions.Limited;
import dev.coracle.entities.schemas.AccountVersions.Store;
import dev.coracle.entities.schemas.AccountVersions.Wide;
import dev.coracle.entities.schemas.SchemaRevisionTest.Second;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Deploys a release that lacks the change of a release that was rolled back. */
class ReleaseAfterRollbackTest {
    interface AddedCommand {
        sealed interface Request {}

        record Put(Wide.Account value) implements Request, Store<Wide.Account> {}

        record Replace(Wide.Account value) implements Request, Store<Wide.Account> {}

        record Get() implements Request, Fetch<Wide.Account> {}
    }

    private static final String ADVICE = "has changed. After a rollback, first run `coracle entities migrate accounts`";
    private static final EntityType<Wide.Account> NEXT = Wide.BARE.tables(Table.of("next", Long.class, Long.class));

    private final RedeployableShard shard = new RedeployableShard();

    static List<EntityType<?>> undoneReleases() {
        return List.of(
                Limited.BARE,
                Second.TYPE,
                EntityType.of("accounts", Wide.Account.class, AddedCommand.Request.class),
                Wide.BARE.tables(Table.of("undone", Long.class, Long.class)),
                Wide.BARE.task(Task.of("undone", Long.class)));
    }

    @ParameterizedTest
    @MethodSource("undoneReleases")
    void theErrorBeginsWithTheStepThatHelps(EntityType<?> undone) {
        shard.deploy(Wide.BARE).of("a").call(new Wide.Put(new Wide.Account(5))).join();
        shard.deploy(undone);
        shard.deploy(Wide.BARE);
        assertThat(shard.tryDeploy(NEXT)).contains(ADVICE);
        shard.admin().migrate(progress -> {}).join();
        assertThat(shard.deploy(NEXT).of("a").find().join()).contains(new Wide.Account(5));
    }

    @Test
    void aFilledFieldMustStay() {
        shard.deploy(Wide.BARE);
        shard.deploy(Boxed.BARE)
                .of("a")
                .call(new Boxed.Put(new Boxed.Account(5, 7)))
                .join();
        shard.deploy(Wide.BARE);
        assertThat(shard.admin().migrate(progress -> {}).join().declarationsCanBeDeleted())
                .isFalse();
        assertThat(shard.tryDeploy(NEXT)).contains("Account.limit was removed");
        var keeping = Boxed.BARE.tables(Table.of("next", Long.class, Long.class));
        assertThat(shard.deploy(keeping).of("a").find().join()).contains(new Boxed.Account(5, 7));
    }

    @Test
    void anErrorWithoutARollbackDoesNotMentionOne() {
        shard.deploy(Wide.BARE);
        shard.deploy(Limited.BARE);
        shard.directory = new RedeployableShard.Directory();
        assertThat(shard.tryDeploy(NEXT)).contains("does not lead").doesNotContain("rollback");
    }
}
