package dev.coracle.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.yaml.snakeyaml.Yaml;

/** The files in {@code deploy} must be secure as shipped, and their restrictions must allow what the manual describes. */
class DeploymentSecurityTest {
    private static final Path ROOT = Path.of(System.getProperty("coracle.root"));

    static List<Path> manifests() throws IOException {
        return files("deploy", "kubernetes.yaml");
    }

    static List<Path> composeFiles() throws IOException {
        return files("deploy", "compose.yaml");
    }

    static List<Path> units() throws IOException {
        return files("deploy", ".service");
    }

    @ParameterizedTest
    @MethodSource("manifests")
    void aPodNeedsItsSecretAndOpensNoPlaintextPort(Path manifest) throws IOException {
        assertThat(Files.readString(manifest).replaceAll("(?m)^ *#.*", ""))
                .contains("{name: CORACLE_TLS_FILE, value: /tls/cluster.pem}", "{name: tls, mountPath: /tls,")
                .containsPattern("- name: tls\\s+secret: ")
                .doesNotContainIgnoringCase("insecure", "http://", "no-client-cert-auth", "optional:");
    }

    @ParameterizedTest
    @MethodSource("composeFiles")
    void aContainerOptsOutOfTlsAndPublishesItsPortsOnlyOnLoopback(Path file) throws IOException {
        Map<String, Map<String, Map<String, Object>>> content = new Yaml().load(Files.readString(file));
        assertThat(content.get("services").values()).hasSize(3).allSatisfy(service -> {
            assertThat(((Map<?, ?>) service.get("environment")).get("CORACLE_INSECURE"))
                    .isEqualTo("true");
            assertThat((List<?>) service.get("ports"))
                    .allMatch(port -> port.toString().startsWith("127.0.0.1:"));
        });
    }

    @ParameterizedTest
    @MethodSource("units")
    void theExampleOfAUnitUsesTlsAndNamesItsFounders(Path unit) throws IOException {
        assertThat(matches("(?m)^# {5}(\\w+)=", unit))
                .contains("CORACLE_TLS_FILE", "CORACLE_FOUNDERS")
                .doesNotContain("CORACLE_INSECURE");
    }

    @ParameterizedTest
    @MethodSource("units")
    void aUnitCanWriteToTheBackupDirectoriesOfTheGuides(Path unit) throws IOException {
        List<String> writable = matches("(?m)^ReadWritePaths=-?(\\S+)$", unit);
        List<String> directories = new ArrayList<>();
        for (Path page : files("docs/guide", ".md")) {
            directories.addAll(matches("(?i)backup[._-]?directory[^/\\n]{1,12}(/[\\w/-]+)", page));
        }
        assertThat(directories)
                .isNotEmpty()
                .allMatch(directory -> writable.stream().anyMatch(Path.of(directory)::startsWith));
    }

    @ParameterizedTest
    @MethodSource("units")
    void aUnitWaitsForTheBackupDirectoryWithoutRequiringIt(Path unit) throws IOException {
        String mount = matches("(?m)^ReadWritePaths=-/(\\S+)$", unit).get(0).replace('/', '-') + ".mount";
        assertThat(matches("(?m)^(\\w+)=.*" + mount, unit)).containsExactly("Wants", "After");
    }

    private static List<String> matches(String pattern, Path file) throws IOException {
        return Pattern.compile(pattern)
                .matcher(Files.readString(file))
                .results()
                .map(found -> found.group(1))
                .toList();
    }

    private static List<Path> files(String directory, String suffix) throws IOException {
        try (Stream<Path> files = Files.list(ROOT.resolve(directory))) {
            return files.filter(file -> file.toString().endsWith(suffix))
                    .sorted()
                    .toList();
        }
    }
}
