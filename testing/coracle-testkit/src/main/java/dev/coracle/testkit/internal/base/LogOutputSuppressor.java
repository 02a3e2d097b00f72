package dev.coracle.testkit.internal.base;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/**
 * Suppresses the log output of simulated members, which is full of expected errors. Threads outside the simulation and
 * the application's own loggers are not affected. SLF4J has no API for muting loggers, so this class has an effect only
 * if Logback is the SLF4J provider.
 */
public final class LogOutputSuppressor {
    private static final boolean HAS_LOGBACK =
            LoggerFactory.getILoggerFactory().getClass().getName().equals("ch.qos.logback.classic.LoggerContext");

    private LogOutputSuppressor() {}

    /** Runs code with Coracle's loggers muted on this thread, and on the threads that the code starts. */
    public static <T> T during(Supplier<T> code) {
        return HAS_LOGBACK ? Filter.during(code) : code.get();
    }

    /**
     * The Logback filter that drops the muted log messages. The filter is a separate class so that the JVM loads it
     * only if Logback is present.
     */
    private static final class Filter extends TurboFilter {
        private static final ThreadLocal<Filter> CURRENT = new InheritableThreadLocal<>();

        static <T> T during(Supplier<T> code) {
            LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
            Filter filter = new Filter();
            CURRENT.set(filter);
            context.addTurboFilter(filter);
            try {
                return code.get();
            } finally {
                context.getTurboFilterList().remove(filter);
                CURRENT.remove();
            }
        }

        @Override
        public FilterReply decide(
                Marker marker, Logger logger, Level level, String format, Object[] values, Throwable thrown) {
            return equals(CURRENT.get()) && logger.getName().startsWith("dev.coracle")
                    ? FilterReply.DENY
                    : FilterReply.NEUTRAL;
        }
    }
}
