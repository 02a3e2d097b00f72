package dev.coracle.spring;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.slf4j.LoggerFactory;

/** Collects what Coracle warns of, until it is closed. */
final class Warnings extends AppenderBase<ILoggingEvent> implements AutoCloseable {
    final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
    private final Logger logger = (Logger) LoggerFactory.getLogger("dev.coracle");
    private final Level before = logger.getLevel();

    Warnings() {
        start();
        logger.setLevel(Level.WARN);
        logger.addAppender(this);
    }

    @Override
    protected void append(ILoggingEvent event) {
        // The build has its own system properties and variables, such as coracle.root and CORACLE_CI_BASE.
        if (!event.getFormattedMessage()
                .matches("(coracle\\.\\S+ \\(system property\\)|CORACLE_\\S+ \\(environment).*")) {
            lines.add(event.getFormattedMessage());
        }
    }

    @Override
    public void close() {
        logger.detachAppender(this);
        logger.setLevel(before);
    }
}
