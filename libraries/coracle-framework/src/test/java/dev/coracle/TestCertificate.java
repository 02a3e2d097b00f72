package dev.coracle;

import dev.coracle.testsupport.Keytool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.Base64;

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
        return generate(directory, name, "-validity 2 -keyalg " + kind + " -ext san=" + names);
    }

    /** Generates a key and a certificate with the given options of keytool. */
    static TestCertificate generate(Path directory, String name, String options) throws Exception {
        Path store = directory.resolve(name + ".p12");
        Keytool.run(store, PASSWORD, ("-genkeypair -alias node -dname CN=" + name + " " + options).split(" "));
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
