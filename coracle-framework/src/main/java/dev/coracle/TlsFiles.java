package dev.coracle;

import dev.coracle.internal.tls.CredentialFiles;
import dev.coracle.internal.tls.CredentialWatcher;
import dev.coracle.internal.tls.Credentials;
import dev.coracle.internal.world.RealClock;
import dev.coracle.internal.world.RealThreads;
import io.grpc.ChannelCredentials;
import io.grpc.ServerCredentials;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Mutual TLS with certificates in files: both sides of a connection need a certificate that one of the authorities has signed.
 * Each file may be PEM, DER, PKCS #12 or JKS, and a key may be PKCS #8, PKCS #1 or SEC1.
 *
 * <p>Changed files are read again within ten seconds. A certificate that is unreadable, expired or not the key's never replaces
 * a valid one. Removing an authority closes the connections that relied on it.
 *
 * <pre>{@code
 * builder.tls(TlsFiles.of(Path.of("member.pem"), Path.of("member.key"), Path.of("authorities.pem")));
 * }</pre>
 */
public final class TlsFiles {
    /** Looks for changes in all files of the process. */
    private static final World.Worker WATCHER = RealThreads.sharedWorker("coracle-certificates");

    private final CredentialFiles files;
    private final Credentials credentials;
    private final boolean anonymous;

    private TlsFiles(CredentialFiles files, boolean anonymous) throws IOException {
        this.files = files;
        this.anonymous = anonymous;
        credentials = files.load(new RealClock());
        CredentialWatcher.watch(files, credentials, WATCHER);
    }

    /**
     * Reads files that need no password.
     *
     * @param certificate the certificate of this member or client, and those between it and the authority, in any order
     * @param key its private key; may be the same file
     * @param authorities the certificates of which one must have signed the other side's
     * @throws IOException if a file cannot be read
     * @throws IllegalArgumentException if a file holds something else, or the key belongs to another certificate
     */
    public static TlsFiles of(Path certificate, Path key, Path authorities) throws IOException {
        return builder(authorities).certificate(certificate, key).read();
    }

    /** Starts with the certificates of which one must have signed the other side's. */
    public static Builder builder(Path authorities) {
        return new Builder(Objects.requireNonNull(authorities, "authorities"));
    }

    /** Reads the files again if they have changed. For tests. */
    void refresh() {
        files.reload(credentials);
    }

    /**
     * For the connections that others open.
     *
     * @throws IllegalStateException if no certificate was given
     */
    public ServerCredentials server() {
        if (anonymous) {
            throw new IllegalStateException("tls: a member needs a certificate; call certificate(...) on the builder");
        }
        return credentials.server();
    }

    /** For the connections that this side opens. */
    public ChannelCredentials channel() {
        return credentials.channel(false);
    }

    /** Collects the files and their password. */
    public static final class Builder {
        private final Path authorities;
        private @Nullable Path certificate;
        private @Nullable Path key;
        private @Nullable Path passwordFile;
        private String password = "";

        private Builder(Path authorities) {
            this.authorities = authorities;
        }

        /** This side's certificates and private key, which may be in the same file. By default a client presents none. */
        public Builder certificate(Path certificateFile, Path keyFile) {
            certificate = Objects.requireNonNull(certificateFile, "certificate");
            key = Objects.requireNonNull(keyFile, "key").equals(certificateFile) ? null : keyFile;
            return this;
        }

        /** The password of an encrypted key and of key stores. Empty by default. */
        public Builder password(String value) {
            password = Objects.requireNonNull(value, "password");
            return this;
        }

        /** A file whose first line is used instead of {@link #password(String)}. It is reloaded with the other files. */
        public Builder passwordFile(Path value) {
            passwordFile = Objects.requireNonNull(value, "passwordFile");
            return this;
        }

        /**
         * Reads the files.
         *
         * @throws IOException if a file cannot be read
         * @throws IllegalArgumentException if a file holds something else, the password is wrong, or the key belongs to another certificate
         */
        public TlsFiles read() throws IOException {
            return new TlsFiles(
                    new CredentialFiles(certificate, key, authorities, passwordFile, password), certificate == null);
        }
    }
}
