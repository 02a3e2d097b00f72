package dev.coracle;

import dev.coracle.internal.foundation.world.PlatformThreadWorkerFactory;
import dev.coracle.internal.foundation.world.SystemClockSource;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.tls.CredentialFiles;
import dev.coracle.internal.management.tls.CredentialWatcher;
import dev.coracle.internal.management.tls.ReloadableCredentials;
import dev.coracle.transport.tcp.TlsCredentials;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Mutual TLS credentials that are loaded from files. Both sides of a connection need a certificate signed by one of the
 * trusted certificate authorities. Each file may be in PEM, PKCS #12 or JKS format, and certificates also in DER. A key
 * in PEM may be in PKCS #8, PKCS #1 or SEC1 format.
 *
 * <p>Changed files are reloaded within ten seconds. A valid certificate is never replaced by one that is unreadable,
 * has expired, or does not match the key. Removing an authority closes the connections that depended on it.
 *
 * <pre>{@code
 * builder.tls(TlsFiles.of(Path.of("member.pem"), Path.of("member.key"), Path.of("authorities.pem")));
 * }</pre>
 */
public final class TlsFiles {
    /** The worker that polls all of this process's credential files for changes. */
    private static final World.Worker WATCHER = PlatformThreadWorkerFactory.sharedWorker("coracle-certificates");

    private final CredentialFiles files;
    private final ReloadableCredentials credentials;
    private final boolean anonymous;

    private TlsFiles(CredentialFiles files, boolean anonymous) throws IOException {
        this.files = files;
        this.anonymous = anonymous;
        credentials = files.load(new SystemClockSource());
        CredentialWatcher.watch(files, credentials, WATCHER);
    }

    /**
     * Loads TLS credentials from files that are not password-protected.
     *
     * @param certificate the certificate of this member or client, and any intermediate certificates, in any order
     * @param key the private key, which may be in the same file as the certificate
     * @param authorities the trusted CA certificates, one of which must have signed the peer's certificate
     * @throws IOException if a file cannot be read
     * @throws IllegalArgumentException if a file has unexpected content, or the key does not match the certificate
     */
    public static TlsFiles of(Path certificate, Path key, Path authorities) throws IOException {
        return builder(authorities).certificate(certificate, key).read();
    }

    /**
     * Loads a TLS file that all members and clients of a cluster share, as written by {@code coracle tls init}. This
     * process uses the file's first key. It trusts only the file's certificates, at any address, so everyone who has
     * the file has full access.
     *
     * @throws IllegalArgumentException if the file cannot be read, or has no private key with a matching certificate
     */
    public static TlsFiles shared(Path file) {
        try {
            return new TlsFiles(new CredentialFiles(Objects.requireNonNull(file, "tlsFile")), false);
        } catch (IOException | IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "tlsFile: " + e.getMessage()
                            + ". Use the cluster's file, or create one for a new cluster with `coracle tls init FILE`",
                    e);
        }
    }

    /** Returns a builder for TLS credentials that trust the CA certificates in the given file. */
    public static Builder builder(Path authorities) {
        return new Builder(Objects.requireNonNull(authorities, "authorities"));
    }

    /** Reloads the files if they have changed. Used by tests. */
    void refresh() {
        files.reload(credentials);
    }

    /**
     * Returns the credentials for incoming connections.
     *
     * @throws IllegalStateException if no certificate was configured
     */
    public TlsCredentials server() {
        if (anonymous) {
            throw new IllegalStateException("tls: a member needs a certificate; call certificate(...) on the builder");
        }
        return credentials.current(false);
    }

    /** Returns the credentials for outgoing connections. */
    public TlsCredentials channel() {
        return credentials.current(false);
    }

    /** A builder for {@link TlsFiles}, which supports passwords. */
    public static final class Builder {
        private final Path authorities;
        private @Nullable Path certificate;
        private @Nullable Path key;
        private @Nullable Path passwordFile;
        private String password = "";

        private Builder(Path authorities) {
            this.authorities = authorities;
        }

        /**
         * Sets this side's certificate chain and private key, which may be in the same file. Members refuse a
         * client that presents no certificate.
         */
        public Builder certificate(Path certificateFile, Path keyFile) {
            certificate = Objects.requireNonNull(certificateFile, "certificate");
            key = Objects.requireNonNull(keyFile, "key").equals(certificateFile) ? null : keyFile;
            return this;
        }

        /** Sets the password for an encrypted private key and for key stores. The default is an empty password. */
        public Builder password(String value) {
            password = Objects.requireNonNull(value, "password");
            return this;
        }

        /**
         * Sets a file whose first line is the password, overriding {@link #password(String)}. The file is reloaded
         * together with the other files.
         */
        public Builder passwordFile(Path value) {
            passwordFile = Objects.requireNonNull(value, "passwordFile");
            return this;
        }

        /**
         * Loads the credentials from the configured files, and starts watching the files for changes.
         *
         * @throws IOException if a file cannot be read
         * @throws IllegalArgumentException if a file has unexpected content, the password is wrong, or the key does not
         *     match the certificate
         */
        public TlsFiles read() throws IOException {
            return new TlsFiles(
                    new CredentialFiles(certificate, key, authorities, passwordFile, password), certificate == null);
        }
    }
}
