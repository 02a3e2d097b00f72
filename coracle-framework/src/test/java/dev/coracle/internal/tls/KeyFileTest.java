package dev.coracle.internal.tls;

import static dev.coracle.TlsFixtures.fixture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.contracts.Mutations;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class KeyFileTest {
    private static KeyFile read(String name, String password) throws IOException {
        return new KeyFile(Path.of(name), Files.readAllBytes(fixture(name)), password);
    }

    @ParameterizedTest
    @CsvSource({
        "aes.key, '', needs a password",
        "aes.key, wrong, password is wrong",
        "traditional.key, wrong, password is wrong",
        "openssl.p12, '', needs a password",
        "keytool.jks, wrong, password is wrong",
        "scrypt.key, secret, Convert it with openssl",
        "no-keys.p12, secret, Convert it to PEM",
        "openssl.p12, gr\u00fcn, needs one in ASCII",
        "two-keys.jks, secret, holds several keys"
    })
    void anUnreadableKeyIsExplained(String name, String password, String reason) {
        assertThatThrownBy(() -> read(name, password).key())
                .hasMessageStartingWith(name)
                .hasMessageContaining(reason);
    }

    @ParameterizedTest
    @ValueSource(strings = {"bundle.p7b", "bundle.der"})
    void authoritiesMayBeAPkcs7Bundle(String name) throws IOException {
        assertThat(read(name, "").authorities())
                .hasSize(2)
                .containsAll(read("other.pem", "").certificates());
    }

    @Test
    void aPasswordNeedNotBeAscii() throws IOException {
        assertThat(read("umlaut.key", "gr\u00fcn").key())
                .isEqualTo(read("ec.key", "").key());
    }

    @ParameterizedTest
    @ValueSource(strings = {"sec1.key", "sec1.der", "aes.der", "traditional.key", "member.der", "no-password.p12"})
    void damagedFilesAreReadOrRefusedByName(String name) throws IOException {
        Mutations mutations = new Mutations(name, 1);
        byte[] sound = Files.readAllBytes(fixture(name));
        List<X509Certificate> certificates = read("member.pem", "").certificates();
        for (int i = 0; i < 100; i++) {
            try {
                KeyFile file =
                        new KeyFile(Path.of(name), mutations.mutated(sound), name.endsWith(".p12") ? "" : "secret");
                KeyPairs.manager(file, name.startsWith("member") ? file.certificates() : certificates);
            } catch (IllegalArgumentException e) {
                assertThat(e).hasMessageStartingWith(name + " holds");
            }
        }
    }
}
