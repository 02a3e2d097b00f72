package dev.coracle.internal.management.tls;

import static dev.coracle.TlsFixtures.fixture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.testsupport.Mutations;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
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
        "traditional.key, secret, Convert it with openssl pkcs8",
        "des3.key, wrong, password is wrong",
        "sec1.der, '', It must be PEM",
        "openssl.p12, '', needs a password",
        "keytool.jks, wrong, password is wrong",
        "scrypt.key, secret, Convert it with openssl",
        "no-keys.p12, secret, Convert it to PEM",
        "openssl.p12, gr\u00fcn, needs one in ASCII",
        "nss.p12, wrong, password is wrong",
        "keytool.jceks, secret, It must be PEM",
        "two-passwords.jks, secret, Give both the same password",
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
        "keytool.jks, keytool.jks, secret",
        "no-password.p12, no-password.p12, ''"
    })
    void readsTheFormatsThatTheJdkSupports(String certificate, String key, String password) throws IOException {
        List<X509Certificate> certificates = read(certificate, password).certificates();
        assertThat(CertificateChains.presentedBy(KeyManagerBuilder.manager(read(key, password), certificates), true))
                .containsExactlyInAnyOrderElementsOf(certificates);
    }

    @ParameterizedTest
    @CsvSource({"changeit.jks, changeit", "changeit.p12, changeit", "keytool.jks, secret"})
    void aStoreNeedsItsPasswordEvenIfItsCertificatesAreNotEncrypted(String name, String password) throws IOException {
        assertThat(read(name, password).authorities())
                .containsAll(read("authority.pem", "").certificates());
        assertThatThrownBy(() -> read(name, "wrong")).hasMessageContainingAll(name, "password is wrong");
        assertThatThrownBy(() -> read(name, "")).hasMessageContainingAll(name, "needs a password");
    }

    @Test
    void aChangedStoreFailsItsIntegrityCheck() throws IOException {
        byte[] bytes = Files.readAllBytes(fixture("keytool.jks"));
        bytes[bytes.length - 30] ^= 1; // In the last certificate's signature.
        assertThatThrownBy(() -> parse(bytes)).hasMessageContaining("the file is damaged");
    }

    @ParameterizedTest
    @ValueSource(strings = {"CERTIFICATE", "X.509 CERTIFICATE", "PKCS #7 SIGNED DATA", "CMS"})
    void aBundleMayHaveTheLabelsOfOtherTools(String label) throws IOException {
        String text = Files.readString(fixture("bundle.p7b")).replace("PKCS7", label);
        assertThat(parse(text.getBytes(StandardCharsets.US_ASCII)).authorities())
                .hasSize(2);
    }

    @Test
    void binaryCertificatesMayFollowEachOther() throws Exception {
        List<X509Certificate> chain = read("chained.pem", "").certificates();
        ByteArrayOutputStream joined = new ByteArrayOutputStream();
        for (X509Certificate certificate : chain) {
            joined.write(certificate.getEncoded());
        }
        assertThat(parse(joined.toByteArray()).certificates()).hasSize(2).isEqualTo(chain);
    }

    @Test
    void aLineEndMayFollowAKeyStore() throws IOException {
        byte[] bytes = Files.readAllBytes(fixture("openssl.p12"));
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
    @ValueSource(strings = {"sec1.key", "aes-sha1.key", "member.der", "no-password.p12", "streamed.p7b", "keytool.jks"})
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
