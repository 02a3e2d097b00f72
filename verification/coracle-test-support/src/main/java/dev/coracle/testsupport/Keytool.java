package dev.coracle.testsupport;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs the JDK's keytool on a PKCS #12 file, since the JDK has no API that makes certificates. */
public final class Keytool {
    private static final int PATIENCE_SECONDS = 120;

    private Keytool() {}

    /**
     * Adds an EC key with a self-signed certificate for 127.0.0.1 to the key store file, and returns the file's path.
     */
    public static Path selfSigned(Path store, String password, String alias, String commonName)
            throws IOException, InterruptedException {
        String options = "-genkeypair -keyalg EC -groupname secp256r1 -validity 2 -ext san=ip:127.0.0.1 -alias " + alias
                + " -dname CN=" + commonName;
        run(store, password, options.split(" "));
        return store;
    }

    /**
     * Runs keytool with the given arguments, which must cause little output. If keytool fails, throws an exception with
     * that output.
     */
    public static void run(Path store, String password, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        command.add("-J-XX:TieredStopAtLevel=1");
        command.addAll(List.of(arguments));
        command.addAll(List.of("-storetype", "PKCS12", "-keystore", store.toString(), "-storepass", password));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            process.getOutputStream().close();
            if (!process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException(command + " has not ended in " + PATIENCE_SECONDS + " s");
            }
            if (process.exitValue() != 0) {
                throw new IOException(command + " has failed: "
                        + new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
            }
        } finally {
            process.destroyForcibly();
        }
    }
}
