package dev.coracle;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;

/** The certificates in the test resources, which {@code make.sh} beside them describes. */
public final class TlsFixtures {
    private TlsFixtures() {}

    public static Path fixture(String name) {
        return Path.of("src/test/resources/tls", name);
    }

    /** Replaces a file with the given certificates. */
    public static Path write(Path file, String... names) throws IOException {
        StringBuilder text = new StringBuilder();
        for (String name : names) {
            text.append(Files.readString(fixture(name + ".pem")));
        }
        long before = Files.exists(file) ? Files.getLastModifiedTime(file).toMillis() : 0;
        return Files.setLastModifiedTime(Files.writeString(file, text), FileTime.fromMillis(before + 10_000));
    }

    /** A certificate for the key that most of them share, trusting the usual authority. */
    public static TlsFiles tls(String name) throws IOException {
        return tls(name, fixture("authority.pem"));
    }

    public static TlsFiles tls(String name, Path authorities) throws IOException {
        return TlsFiles.of(fixture(name + ".pem"), fixture("ec.key"), authorities);
    }
}
