package dev.coracle.internal.tls;

import static dev.coracle.TlsFixtures.fixture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.contracts.Mutations;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("jdk")
class KeyAndCertificateFileTest {
    private static KeyAndCertificateFile read(String name, String password) throws IOException {
        return new KeyAndCertificateFile(Path.of(name), Files.readAllBytes(fixture(name)), password);
    }

    private static KeyAndCertificateFile parse(byte[] bytes) {
        return new KeyAndCertificateFile(Path.of("file"), bytes, "secret");
    }

    @Tag("slow")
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
        "nss.p12, wrong, password is wrong",
        "keytool.jceks, wrong, password is wrong",
        "two-passwords.jks, secret, password is wrong",
        "trust.p12, wrong, password is wrong",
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

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({
        "streamed.p7b, ec.key, ''",
        "nss.p12, nss.p12, secret",
        "pss.pem, pss.key, ''",
        "keytool.jceks, keytool.jceks, secret",
        "two-passwords.jks, two-passwords.jks, another",
        "no-password.p12, no-password.p12, secret"
    })
    void whatTheJdkReadsIsRead(String certificate, String key, String password) throws IOException {
        List<X509Certificate> certificates = read(certificate, password).certificates();
        assertThat(CertificateChains.presentedBy(KeyManagerBuilder.manager(read(key, password), certificates), true))
                .containsExactlyInAnyOrderElementsOf(certificates);
    }

    @ParameterizedTest
    @ValueSource(strings = {"changeit.jks", "changeit.p12", "keytool.jks"})
    void authoritiesThatAreNotEncryptedNeedNoPassword(String name) throws IOException {
        assertThat(read(name, "of the key").authorities())
                .containsAll(read("authority.pem", "").certificates());
    }

    @ParameterizedTest
    @ValueSource(strings = {"CERTIFICATE", "X.509 CERTIFICATE", "PKCS #7 SIGNED DATA", "CMS"})
    void aBundleMayHaveAnyLabel(String label) throws IOException {
        String text = Files.readString(fixture("bundle.p7b")).replace("PKCS7", label);
        assertThat(parse(text.getBytes(StandardCharsets.US_ASCII)).authorities())
                .hasSize(2);
    }

    @Test
    void binaryCertificatesMayFollowEachOtherOrFormAPath() throws Exception {
        List<X509Certificate> chain = read("chained.pem", "").certificates();
        ByteArrayOutputStream joined = new ByteArrayOutputStream();
        for (X509Certificate certificate : chain) {
            joined.write(certificate.getEncoded());
        }
        byte[] path =
                CertificateFactory.getInstance("X.509").generateCertPath(chain).getEncoded("PkiPath");

        assertThat(parse(joined.toByteArray()).certificates()).hasSize(2).isEqualTo(chain);
        assertThat(parse(path).certificates()).isEqualTo(chain);
    }

    @ParameterizedTest
    @ValueSource(strings = {"sec1.der", "aes.der", "openssl.p12"})
    void aLineEndMayFollowABinaryFile(String name) throws IOException {
        byte[] bytes = Files.readAllBytes(fixture(name));
        byte[] longer = Arrays.copyOf(bytes, bytes.length + 1);
        longer[bytes.length] = '\n';
        assertThat(parse(longer).key()).isEqualTo(parse(bytes).key());
    }

    @ParameterizedTest
    @CsvSource({"x25519.key, XDH", "pss-sha1.key, the same digest for MGF1"})
    void aKeyThatCannotSignIsNotCalledAnother(String name, String reason) throws IOException {
        KeyAndCertificateFile file = read(name, "");
        assertThatThrownBy(() -> KeyManagerBuilder.manager(file, file.certificates()))
                .hasMessageContainingAll("TLS cannot sign", reason);
    }

    @Test
    void endlessNestingIsRefusedByName() {
        byte[] nested = "0\u0080".repeat(200_000).getBytes(StandardCharsets.ISO_8859_1);
        assertThatThrownBy(() -> parse(nested)).hasMessageStartingWith("file holds");
    }

    @Test
    void aPasswordNeedNotBeAscii() throws IOException {
        assertThat(read("umlaut.key", "gr\u00fcn").key())
                .isEqualTo(read("ec.key", "").key());
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(
            strings = {
                "sec1.key",
                "sec1.der",
                "aes.der",
                "traditional.key",
                "member.der",
                "no-password.p12",
                "streamed.p7b",
                "keytool.jks"
            })
    void damagedFilesAreReadOrRefusedByName(String name) throws IOException {
        Mutations mutations = new Mutations(name, 1);
        byte[] sound = Files.readAllBytes(fixture(name));
        List<X509Certificate> certificates = read("member.pem", "").certificates();
        for (int i = 0; i < 100; i++) {
            try {
                KeyAndCertificateFile file = new KeyAndCertificateFile(
                        Path.of(name), mutations.mutated(sound), name.endsWith(".p12") ? "" : "secret");
                KeyManagerBuilder.manager(file, name.startsWith("member") ? file.certificates() : certificates);
            } catch (IllegalArgumentException e) {
                assertThat(e).hasMessageStartingWith(name + " holds");
            }
        }
    }
}
