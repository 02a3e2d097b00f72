package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.coracle.ClusterKind;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

@Tag("slow")
class OverriddenSettingsTest {
    @Test
    void aMemberWarnsOfThem() throws Exception {
        assertThat(unused(() ->
                        Store.start(member -> member.raftAddress("127.0.0.1:0").inMemory())))
                .isEmpty();
        assertThat(unused(() -> Store.start(member -> member.raftAddress("127.0.0.1:0")
                        .inMemory()
                        .kind(ClusterKind.application("shop"))
                        .maxEntryBytes(100)
                        .commandCheck(command -> {})
                        .callbackExecutor(Runnable::run))))
                .containsExactly("kind", "maxEntryBytes", "commandCheck", "callbackExecutor");
    }

    @Test
    void aClientWarnsOfThem() throws Exception {
        assertThat(unused(() -> Store.builder()
                        .requestTimeout(Duration.ofSeconds(1))
                        .connect(client -> client.addresses("127.0.0.1:9"))))
                .isEmpty();
        assertThat(unused(() -> Store.builder()
                        .connect(client -> client.addresses("127.0.0.1:9")
                                .requestTimeout(Duration.ofSeconds(1))
                                .kind(ClusterKind.application("shop"))
                                .maxEntryBytes(100)
                                .callbackExecutor(Runnable::run))))
                .containsExactly("requestTimeout", "kind", "maxEntryBytes", "callbackExecutor");
    }

    private static List<String> unused(Callable<Store> open) throws Exception {
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        root.addAppender(log);
        try {
            open.call().close();
        } finally {
            root.detachAppender(log);
        }
        return List.copyOf(log.list).stream()
                .map(ILoggingEvent::getFormattedMessage)
                .filter(text -> text.contains(" has no effect"))
                .map(text -> text.substring(0, text.indexOf(' ')))
                .toList();
    }
}
