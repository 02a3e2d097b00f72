package dev.coracle.testsupport;

import io.netty.util.LeakPresenceDetector;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that fails a test class if it leaks a Netty buffer. The system property {@code coracle.leaks}
 * enables the check. The check counts every buffer, instead of relying on sampling and garbage collection. In the
 * {@code full} Maven profile, it also records where each buffer was allocated.
 */
public final class NettyBufferLeakCheck implements AfterAllCallback {
    /**
     * How long to wait for buffers to be released, because event loops may release some after {@code close} has
     * returned.
     */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(20);

    private final boolean enabled = Boolean.getBoolean("coracle.leaks");

    /** Installs the leak detector if it is enabled. JUnit calls this constructor before any test has loaded Netty. */
    public NettyBufferLeakCheck() {
        if (enabled) {
            System.setProperty("io.netty.customResourceLeakDetector", Detector.class.getName());
        }
        if (enabled && Boolean.getBoolean("coracle.full")) {
            System.setProperty("io.netty.util.LeakPresenceDetector.trackCreationStack", "true");
        }
    }

    @Override
    public void afterAll(ExtensionContext context) {
        if (enabled && context.getEnclosingTestClasses().isEmpty()) {
            Detector.requireAllReleased();
        }
    }

    /**
     * A leak detector that counts buffers separately for each test class, so that a leak fails only the class that
     * caused it.
     */
    public static final class Detector<T> extends LeakPresenceDetector<T> {
        private static volatile ResourceScope scope = new ResourceScope("test class");

        /** Creates a detector. Netty calls this constructor reflectively. */
        public Detector(Class<?> type, int samplingInterval) {
            super(type);
        }

        /** Creates a detector. Netty logs an error if this constructor is missing. */
        public Detector(Class<?> type, int samplingInterval, long maxActive) {
            super(type);
        }

        @Override
        protected ResourceScope currentScope() {
            return scope;
        }

        static void requireAllReleased() {
            long start = System.nanoTime();
            while (scope.hasOpenResources() && System.nanoTime() - start < PATIENCE_NANOS) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
            }
            try {
                // check() throws if a buffer has leaked, and also if Netty is not using this leak detector.
                check();
            } finally {
                scope = new ResourceScope("test class");
            }
        }
    }
}
