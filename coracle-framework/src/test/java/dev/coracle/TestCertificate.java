package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** A certificate that signs itself, and its key, as PEM texts. */
public record TestCertificate(String certificate, String key) {
    private static final String PASSWORD = "only a test";

    /**
     * Has the JDK make one.
     *
     * @param kind the options of keytool about the key
     * @param names the alternative names, as keytool takes them
     */
    public static TestCertificate generate(Path directory, String name, String kind, String names) throws Exception {
        Path store = directory.resolve(name + ".p12");
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-J-XX:TieredStopAtLevel=1",
                "-storepass",
                PASSWORD));
        command.addAll(List.of(("-genkeypair -alias node -keyalg " + kind + " -dname CN=" + name + " -ext san=" + names
                        + " -validity 2 -storetype PKCS12 -keystore " + store)
                .split(" ")));
        assertThat(new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .start()
                        .waitFor())
                .isZero();
        KeyStore keys = KeyStore.getInstance(store.toFile(), PASSWORD.toCharArray());
        return new TestCertificate(
                pem("CERTIFICATE", keys.getCertificate("node").getEncoded()),
                pem("PRIVATE KEY", keys.getKey("node", PASSWORD.toCharArray()).getEncoded()));
    }

    private static String pem(String label, byte[] bytes) {
        return "-----BEGIN " + label + "-----\n"
                + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(bytes) + "\n-----END " + label
                + "-----\n";
    }

    /** Writes both to files beside those that may show themselves to its holder. */
    public TlsFiles files(Path directory, String name, String authorities) throws IOException {
        return TlsFiles.of(
                Files.writeString(directory.resolve(name + ".pem"), certificate),
                Files.writeString(directory.resolve(name + ".key"), key),
                Files.writeString(directory.resolve(name + ".ca"), authorities));
    }
}
