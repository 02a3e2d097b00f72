package dev.coracle.entities.schemas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.entities.Table;
import dev.coracle.entities.schemas.AccountVersions.Held;
import dev.coracle.entities.schemas.AccountVersions.Named;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A new name in an old position is a rename only if it is declared, or if an earlier release has accepted it. */
class ReplacedFieldTest {
    private static final String RENAME = ".renamedField(Account.class, \"name\", \"holder\")";
    private static final Named.Account STORED = new Named.Account("Ann", 5);
    private static final Held.Account RENAMED = new Held.Account("Ann", 5);

    private final RedeployableShard shard = new RedeployableShard();

    @BeforeEach
    void storeAccount() {
        shard.deploy(Named.BARE).of("a").call(new Named.Put(STORED)).join();
    }

    @Test
    void aReleaseIsRefusedWithOrWithoutTheHostsDirectory() {
        assertThat(shard.tryDeploy(Held.BARE)).contains("does not start", RENAME, ".droppedField(Account.class");
        shard.directory = new RedeployableShard.Directory();
        assertThat(shard.tryDeploy(Held.BARE)).contains("does not lead", RENAME);
    }

    @Test
    void aDeclaredRenameKeepsTheValue() {
        var type = Held.BARE.renamedField(Held.Account.class, "name", "holder");
        assertThat(shard.deploy(type).of("a").find().join()).contains(RENAMED);
    }

    @Test
    void aDeclaredDropLeavesTheNewFieldEmpty() {
        var type = Held.BARE.droppedField(Held.Account.class, "name");
        assertThat(shard.deploy(type).of("a").find().join()).contains(new Held.Account(null, 5));
    }

    @Test
    void aCallerThatWasNeverDeployedNeitherReadsNorWritesTheField() {
        var account = shard.caller(Held.BARE).of("a");
        assertThatThrownBy(() -> account.find().join()).hasMessageContaining("has replaced the field");
        assertThatThrownBy(() ->
                        account.call(new Held.Put(new Held.Account("Bob", 7))).join())
                .hasMessageContaining("has replaced the field");
        assertThat(shard.caller(Named.BARE).of("a").find().join()).contains(STORED);
    }

    @ParameterizedTest(name = "the earlier release wrote notes: {0}")
    @ValueSource(booleans = {true, false})
    void anAcceptedRenameOutlastsLaterReleasesAndARollback(boolean hasNotes) throws IOException {
        shard.acceptRename("name", "holder");
        shard.deploy(Held.BARE).of("b").call(new Held.Put(RENAMED)).join();
        if (!hasNotes) {
            shard.removeNotes("renamed");
        }
        assertThat(shard.deploy(Held.BARE).of("a").find().join()).contains(RENAMED);
        assertThat(shard.caller(Named.BARE).of("b").find().join()).contains(STORED);

        var later = Held.BARE.tables(Table.of("later", Long.class, Long.class));
        assertThat(shard.deploy(later).of("a").find().join()).contains(RENAMED);
        RedeployableShard imported = new RedeployableShard();
        imported.deploy(later);
        imported.importFile(shard.exportFile());
        assertThat(imported.caller(later).of("a").find().join()).contains(RENAMED);

        assertThat(shard.deploy(Named.BARE).of("b").find().join()).contains(STORED);
    }
}
