package dev.coracle.entities.schemas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.entities.EntityType;
import dev.coracle.entities.SchemaRevision;
import dev.coracle.entities.Table;
import dev.coracle.entities.TestEntities;
import dev.coracle.entities.schemas.AccountVersions.Boxed;
import dev.coracle.entities.schemas.AccountVersions.Cents;
import dev.coracle.entities.schemas.AccountVersions.Held;
import dev.coracle.entities.schemas.AccountVersions.Limited;
import dev.coracle.entities.schemas.AccountVersions.Named;
import dev.coracle.entities.schemas.AccountVersions.Reordered;
import dev.coracle.entities.schemas.AccountVersions.Store;
import dev.coracle.entities.schemas.AccountVersions.Wide;
import dev.coracle.entities.schemas.SchemaRevisionTest.Second;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the build refuses, and a deployment warns of, the changes that a restored cluster cannot notice. */
class OutdatedBackupWarningTest {
    interface Revised {
        @SchemaRevision(2)
        record Account(long amount, Integer limit) {}

        sealed interface Request {}

        record Put(Account value) implements Request, Store<Account> {}

        EntityType<Account> TYPE = EntityType.of("accounts", Account.class, Request.class)
                .migrate(Limited.Account.class, old -> new Account(old.amount(), old.limit()));
    }

    @Test
    void boxingAnAddedFieldFailsTheBuildUntilAFunctionConvertsIt(@TempDir Path folder) {
        Path file = folder.resolve("accounts.schema");
        TestEntities.checkSchema(Wide.BARE, file);
        TestEntities.checkSchema(Limited.BARE, file);
        assertThatThrownBy(() -> TestEntities.checkSchema(Boxed.BARE, file))
                .hasMessageContainingAll("would misread a backup", "Account(long amount)", "@SchemaRevision");
        TestEntities.checkSchema(Revised.TYPE, file);
    }

    @Test
    void anAddedFieldMayBeBoxedOnceItsEarlierSchemasAreRetired(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("accounts.schema");
        TestEntities.checkSchema(Wide.BARE, file);
        TestEntities.checkSchema(Limited.BARE, file);
        Files.writeString(file, Files.readString(file).replaceAll("(?m)^#earlier .*\\n", ""));
        TestEntities.checkSchema(Boxed.BARE, file);
        assertThat(file).content().contains("Integer");
    }

    @Test
    void boxingAnAddedFieldWarns() {
        assertThat(warningsOf(Wide.BARE, Limited.BARE, Boxed.BARE))
                .singleElement()
                .asString()
                .contains("Account(long amount)");
    }

    @Test
    void deletingAFunctionWithoutARevisionWarns() {
        assertThat(warningsOf(Wide.BARE, Limited.TYPE, Limited.BARE)).hasSize(1);
    }

    @Test
    void reusingANameWarns() {
        var dropping = Cents.BARE.droppedField(Cents.Account.class, "holder");
        assertThat(warningsOf(Held.BARE, dropping, Cents.BARE, Reordered.BARE)).hasSize(1);
    }

    @Test
    void aFileThatWouldBeConvertedOrRefusedNeedsNoWarning() {
        assertThat(warningsOf(Wide.BARE, Limited.TYPE)).isEmpty();
        assertThat(warningsOf(Wide.BARE, Second.TYPE, Second.BARE)).isEmpty();
        assertThat(warningsOf(Named.BARE, Held.TYPE, Held.BARE)).isEmpty();
    }

    private static List<String> warningsOf(EntityType<?>... releases) {
        return SchemaWarnings.during(() -> {
            RedeployableShard shard = new RedeployableShard();
            for (EntityType<?> release : releases) {
                // An entity type logs each warning only once, so deploy a copy.
                shard.deploy(release.tables(Table.of("rows", Long.class, Long.class)));
                shard.admin().migrate(progress -> {}).join();
            }
        });
    }
}
