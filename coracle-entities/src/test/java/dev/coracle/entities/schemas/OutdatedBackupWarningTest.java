package dev.coracle.entities.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Table;
import dev.coracle.entities.schemas.AccountVersions.Boxed;
import dev.coracle.entities.schemas.AccountVersions.Cents;
import dev.coracle.entities.schemas.AccountVersions.Held;
import dev.coracle.entities.schemas.AccountVersions.Limited;
import dev.coracle.entities.schemas.AccountVersions.Named;
import dev.coracle.entities.schemas.AccountVersions.Reordered;
import dev.coracle.entities.schemas.AccountVersions.Wide;
import dev.coracle.entities.schemas.SchemaRevisionTest.Second;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Checks that a deployment warns of the changes that a restored cluster cannot notice. */
class OutdatedBackupWarningTest {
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
        Logger logger = (Logger) LoggerFactory.getLogger(Entities.class);
        Thread own = Thread.currentThread();
        ListAppender<ILoggingEvent> log = new ListAppender<>() {
            @Override
            protected void append(ILoggingEvent event) {
                if (Thread.currentThread().equals(own) && event.getMessage().contains("may misread")) {
                    super.append(event);
                }
            }
        };
        log.start();
        logger.addAppender(log);
        try {
            RedeployableShard shard = new RedeployableShard();
            for (EntityType<?> release : releases) {
                // An entity type logs each warning only once, so deploy a copy.
                shard.deploy(release.tables(Table.of("rows", Long.class, Long.class)));
                shard.admin().migrate(progress -> {}).join();
            }
        } finally {
            logger.detachAppender(log);
        }
        return log.list.stream().map(ILoggingEvent::getMessage).toList();
    }
}
