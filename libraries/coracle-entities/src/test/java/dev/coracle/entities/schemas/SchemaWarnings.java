package dev.coracle.entities.schemas;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.coracle.entities.Entities;
import java.util.List;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.function.Executable;
import org.slf4j.LoggerFactory;

/** Collects the warnings about values that may be misread. */
final class SchemaWarnings {
    private SchemaWarnings() {}

    static List<String> during(Executable action) {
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
            Assertions.assertDoesNotThrow(action);
        } finally {
            logger.detachAppender(log);
        }
        return log.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }
}
