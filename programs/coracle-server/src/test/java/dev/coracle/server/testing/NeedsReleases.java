package dev.coracle.server.testing;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import org.junit.jupiter.api.condition.EnabledIf;

/** Reports a test as skipped if the releases are missing. Surefire does not count a test whose argument source aborts. */
@Retention(RetentionPolicy.RUNTIME)
@EnabledIf(
        value = "dev.coracle.server.testing.Released#exist",
        disabledReason = "the folder that coracle.shared names has no releases")
public @interface NeedsReleases {}
