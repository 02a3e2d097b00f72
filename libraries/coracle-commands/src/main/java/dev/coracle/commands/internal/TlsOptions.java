package dev.coracle.commands.internal;

import dev.coracle.TlsFiles;
import dev.coracle.transport.tcp.TlsCredentials;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The command-line options for connecting to members that use TLS. The options are named after those of etcdctl. */
public final class TlsOptions {
    @Option(
            names = "--tls-file",
            paramLabel = "FILE",
            description = "The cluster's shared TLS file, from `coracle tls init`.")
    private @Nullable Path sharedFile;

    @Option(
            names = "--cacert",
            paramLabel = "FILE",
            description = "For TLS: the CA certificates that signed the members' certificates.")
    private @Nullable Path authorities;

    @Option(names = "--cert", paramLabel = "FILE", description = "The client certificate (PEM, PKCS #12 or JKS).")
    private @Nullable Path certificate;

    @Option(
            names = "--key",
            paramLabel = "FILE",
            description = "The certificate's private key (default: in the file of --cert).")
    private @Nullable Path key;

    @Option(
            names = "--key-password-file",
            paramLabel = "FILE",
            description =
                    "A file with the password of the key or key store (default: the value of CORACLE_KEY_PASSWORD).")
    private @Nullable Path passwordFile;

    /**
     * Reads the TLS files and returns the channel credentials, or null for plaintext if no file is given.
     *
     * @throws IllegalArgumentException if an option requires another one that is missing, or names a file that is
     *     missing or unreadable
     */
    public @Nullable TlsCredentials credentials() throws IOException {
        if (sharedFile != null) {
            if (authorities != null || certificate != null || key != null) {
                throw new IllegalArgumentException(
                        "--tls-file: cannot be combined with --cacert, --cert or --key; remove one of them");
            }
            try {
                return TlsFiles.shared(sharedFile).channel();
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(
                        String.valueOf(e.getMessage()).replaceFirst("^tlsFile", "--tls-file"), e);
            }
        }
        if (authorities == null) {
            if (certificate != null || key != null) {
                throw new IllegalArgumentException("--cert and --key need --cacert: without it no TLS is used");
            }
            return null;
        }
        TlsFiles.Builder tls = TlsFiles.builder(readable("--cacert", authorities))
                .password(System.getenv().getOrDefault("CORACLE_KEY_PASSWORD", ""));
        if (certificate != null) {
            tls.certificate(readable("--cert", certificate), key == null ? certificate : readable("--key", key));
        } else if (key != null) {
            throw new IllegalArgumentException("--cert and --key must be used together: name both files");
        }
        if (passwordFile != null) {
            tls.passwordFile(readable("--key-password-file", passwordFile));
        }
        return tls.read().channel();
    }

    private static Path readable(String option, Path file) {
        if (!Files.isReadable(file)) {
            throw new IllegalArgumentException(option + ": there is no file " + file + " that can be read");
        }
        return file;
    }

    /** Reads the TLS files, if there are any, and passes the credentials to a builder. */
    public void applyTo(Consumer<TlsCredentials> builder) throws IOException {
        TlsCredentials credentials = credentials();
        if (credentials != null) {
            builder.accept(credentials);
        }
    }
}
