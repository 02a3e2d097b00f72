package dev.coracle.scenarios.operations;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;

/** A backup that the simulated operator is taking or has taken. */
public final class BackupAttempt {
    private final boolean isOfOneMoment;
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    BackupAttempt(boolean isOfOneMoment) {
        this.isOfOneMoment = isOfOneMoment;
    }

    /**
     * Returns whether this backup is guaranteed to be consistent across its groups, so that restoring it neither loses
     * nor duplicates a message between them.
     */
    public boolean isOfOneMoment() {
        return isOfOneMoment;
    }

    ByteArrayOutputStream out() {
        return bytes;
    }

    InputStream in() {
        return new ByteArrayInputStream(bytes.toByteArray());
    }
}
