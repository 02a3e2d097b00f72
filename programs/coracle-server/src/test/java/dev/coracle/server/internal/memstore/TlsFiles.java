package dev.coracle.server.internal.memstore;

import dev.coracle.testsupport.Keytool;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** An authority and one certificate by it for {@code localhost}, as the files that both kinds of nodes read. */
final class TlsFiles {
    private static final String PASSWORD = "changeit";
    private static final String HEIR = "node";

    private TlsFiles() {}

    /** Writes {@code ca.pem}, {@code cert.pem} and {@code key.pem}. */
    static Path write(Path folder) throws Exception {
        Path store = folder.resolve("keys.p12");
        // RSA: Rust's TLS does not read what Java writes of an EC key.
        pair(store, "ca", "-dname", "CN=authority", "-ext", "bc:c");
        pair(store, HEIR, "-dname", "CN=localhost");
        Keytool.run(
                store,
                PASSWORD,
                "-certreq",
                "-alias",
                HEIR,
                "-file",
                folder.resolve("request").toString());
        Keytool.run(
                store,
                PASSWORD,
                "-gencert",
                "-alias",
                "ca",
                "-infile",
                folder.resolve("request").toString(),
                "-outfile",
                folder.resolve("cert.pem").toString(),
                "-rfc",
                "-ext",
                "san=dns:localhost,ip:127.0.0.1",
                "-validity",
                "2");
        Keytool.run(
                store,
                PASSWORD,
                "-exportcert",
                "-alias",
                "ca",
                "-rfc",
                "-file",
                folder.resolve("ca.pem").toString());
        KeyStore keys = KeyStore.getInstance("PKCS12");
        try (InputStream in = Files.newInputStream(store)) {
            keys.load(in, PASSWORD.toCharArray());
        }
        byte[] key = keys.getKey(HEIR, PASSWORD.toCharArray()).getEncoded();
        Files.writeString(
                folder.resolve("key.pem"),
                "-----BEGIN PRIVATE KEY-----\n"
                        + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(key)
                        + "\n-----END PRIVATE KEY-----\n");
        return folder;
    }

    private static void pair(Path store, String alias, String... more) throws IOException, InterruptedException {
        List<String> arguments = new ArrayList<>(
                List.of("-genkeypair", "-alias", alias, "-keyalg", "RSA", "-keysize", "2048", "-validity", "2"));
        arguments.addAll(List.of(more));
        Keytool.run(store, PASSWORD, arguments.toArray(String[]::new));
    }
}
