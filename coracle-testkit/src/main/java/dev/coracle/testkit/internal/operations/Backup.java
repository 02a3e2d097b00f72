package dev.coracle.testkit.internal.operations;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;

/** A backup, from the moment at which it is begun. */
public final class Backup {
    private final boolean isOfOneMoment;
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    Backup(boolean isOfOneMoment) {
        this.isOfOneMoment = isOfOneMoment;
    }

    /** Whether the manual promises that its groups agree about their messages. */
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
