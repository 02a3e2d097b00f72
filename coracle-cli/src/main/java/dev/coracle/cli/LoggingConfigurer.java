package dev.coracle.cli;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.jul.LevelChangePropagator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/**
 * Configures logging for the command-line tool. Logs go to standard error, so that a command's output can be piped. A
 * dedicated thread writes them, so that a slow terminal cannot block a Raft event loop.
 *
 * <p>The queue to that thread is bounded. When it is nearly full, events below WARN are dropped. WARN and ERROR events
 * are never dropped; their callers block instead.
 */
final class LoggingConfigurer {
    private static final int QUEUE_EVENTS = 8192;
    private static final int FLUSH_MILLIS = 5000;
    private static final String TIME = "%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} ";

    /**
     * The message pattern. It replaces control characters, so that user-supplied text cannot forge a log line or move
     * the terminal's cursor.
     */
    private static final String TEXT = "%replace(%msg){'\\p{Cntrl}', ' '}%n";

    private static final String PLAIN = TIME + "%-5level [%thread] %logger{24} - " + TEXT;
    private static final String COLOURED = TIME + "%highlight(%-5level) [%thread] %cyan(%logger{24}) - " + TEXT;

    /**
     * The logger name of the Raft core. The core's messages are meant for Coracle's developers, because the framework
     * logs its own, user-oriented messages for the same events.
     */
    private static final String CORE = "dev.coracle.raft";

    private LoggingConfigurer() {}

    /**
     * Sets the log levels, and starts the thread that writes the log.
     *
     * @param levels the value of CORACLE_LOG, or null if it is not set
     * @throws IllegalArgumentException if the value contains an unknown level, in which case nothing is changed
     */
    static void configure(@Nullable String levels) {
        Map<String, Level> byLogger = parse(levels);
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        context.reset();

        // Copy Logback's levels to java.util.logging, which gRPC uses. That library filters records by its own levels
        // before it forwards them to Logback.
        SLF4JBridgeHandler.removeHandlersForRootLogger();
        SLF4JBridgeHandler.install();
        LevelChangePropagator levelsOfTheJdk = new LevelChangePropagator();
        levelsOfTheJdk.setContext(context);
        levelsOfTheJdk.start();
        context.addListener(levelsOfTheJdk);

        PatternLayoutEncoder encoder = new PatternLayoutEncoder();
        encoder.setContext(context);
        encoder.setCharset(StandardCharsets.UTF_8);
        encoder.setPattern(isColoured() ? COLOURED : PLAIN);
        encoder.start();

        ConsoleAppender<ILoggingEvent> console = new ConsoleAppender<>();
        console.setContext(context);
        console.setTarget("System.err");
        console.setEncoder(encoder);
        console.start();

        AsyncAppender queue = new AsyncAppender();
        queue.setContext(context);
        queue.setQueueSize(QUEUE_EVENTS);
        queue.setDiscardingThreshold(QUEUE_EVENTS / 8);
        queue.setMaxFlushTime(FLUSH_MILLIS);
        queue.addFilter(new GrpcDisconnectLogFilter());
        queue.addAppender(console);
        queue.start();

        OutOfMemoryHandler outOfMemory = new OutOfMemoryHandler();
        context.addTurboFilter(outOfMemory);
        Thread.setDefaultUncaughtExceptionHandler(outOfMemory);
        context.start(); // Logback's stop() does nothing unless the context has been started.

        context.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(queue);
        byLogger.forEach((name, level) -> context.getLogger(name).setLevel(level));
    }

    /**
     * Changes the log levels at run time.
     *
     * @param levels the levels, in the syntax of CORACLE_LOG
     * @throws IllegalArgumentException if a level is unknown, in which case nothing is changed
     */
    static void setLevels(String levels) {
        Map<String, Level> byLogger = parse(levels);
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        for (Logger logger : context.getLoggerList()) {
            // Clear every logger's level except the root logger's, which must not be null. The new levels are set
            // below.
            if (!logger.getName().equals(Logger.ROOT_LOGGER_NAME)) {
                logger.setLevel(null);
            }
        }
        byLogger.forEach((name, level) -> context.getLogger(name).setLevel(level));
    }

    /** Flushes the queued log events, and stops the thread that writes them. */
    static void stop() {
        ((LoggerContext) LoggerFactory.getILoggerFactory()).stop();
    }

    /**
     * Parses a log level specification into a level for each logger. The defaults are INFO for Coracle, ERROR for its
     * Raft core, and WARN for everything else. A bare level applies to Coracle including its core, and
     * {@code root=LEVEL} applies to all loggers. Later items override earlier ones.
     */
    static Map<String, Level> parse(@Nullable String text) {
        Map<String, Level> levels = new LinkedHashMap<>();
        levels.put(Logger.ROOT_LOGGER_NAME, Level.WARN);
        levels.put("dev.coracle", Level.INFO);
        levels.put(CORE, Level.ERROR);
        if (text == null || text.isBlank()) {
            return levels;
        }
        for (String item : text.split(",", -1)) {
            int equals = item.indexOf('=');
            String name = equals < 0 ? "dev.coracle" : item.substring(0, equals).strip();
            if (CORE.startsWith(name)) {
                levels.remove(CORE);
            }
            levels.put(name.equalsIgnoreCase("root") ? Logger.ROOT_LOGGER_NAME : name, level(item, equals));
        }
        return levels;
    }

    private static Level level(String item, int equals) {
        // Pass null as the default, because Logback would otherwise treat an unknown level as DEBUG.
        Level level = Level.toLevel(item.substring(equals + 1).strip(), null);
        if (level == null || equals == 0) {
            throw new IllegalArgumentException("log levels: \"" + item
                    + "\": each item, separated by commas, is LEVEL or LOGGER=LEVEL,"
                    + " LEVEL one of off, error, warn, info, debug, trace, all");
        }
        return level;
    }

    /**
     * Checks whether standard error supports colors. The JDK cannot detect this, so the launcher script sets a system
     * property.
     */
    private static boolean isColoured() {
        return Boolean.getBoolean("coracle.colour");
    }
}
