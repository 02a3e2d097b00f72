package dev.coracle.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.coracle.BackupSummary;
import dev.coracle.BackupTarget;
import dev.coracle.store.Store;
import dev.coracle.testsupport.Await;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compiles the manual's S3 target, and runs it with the AWS SDK against a local server. */
@Tag("slow")
class S3BackupExampleTest {
    static final String PAGE = "docs/guide/scheduled-backups.md";

    private static final String FACTORY = """

        ```java
        import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
        import software.amazon.awssdk.regions.Region;
        import software.amazon.awssdk.services.s3.S3Client;

        public class LocalTarget {
            public static Object at(String endpoint) {
                return new S3BackupTarget(S3Client.builder()
                        .endpointOverride(java.net.URI.create(endpoint))
                        .region(Region.US_EAST_1)
                        .credentialsProvider(AnonymousCredentialsProvider.create())
                        .serviceConfiguration(s3 -> s3.pathStyleAccessEnabled(true).chunkedEncodingEnabled(false))
                        .build(), "backups");
            }
        }
        ```
        """;

    @Test
    void theTargetStoresListsAndDeletesBackups(@TempDir Path folder) throws Exception {
        Page page = new Page(PAGE, Page.read(PAGE).text() + FACTORY);
        Examples.compile(List.of(page), folder);
        try (FakeS3Server s3 = new FakeS3Server();
                var loader = new URLClassLoader(
                        new URL[] {folder.toUri().toURL()}, getClass().getClassLoader())) {
            BackupTarget target = (BackupTarget) loader.loadClass(Examples.packageOf(page) + ".LocalTarget")
                    .getMethod("at", String.class)
                    .invoke(null, s3.endpoint());
            byte[] large = new byte[9 << 20];
            new SplittableRandom(1).nextBytes(large);
            target.store("large", out -> {
                out.write(large[0]);
                out.write(large, 1, large.length - 1);
            });
            assertThat(s3.partSizes).containsExactly(8 << 20, 1 << 20);
            assertThat(Arrays.mismatch(s3.objects.remove("large"), large)).isEqualTo(-1);
            assertThatIOException()
                    .isThrownBy(() -> target.store("failed", out -> {
                        throw new IOException("no leader");
                    }));
            assertThat(s3.uploads).isEmpty();
            assertThat(target.list()).isEmpty();
            s3.deniesAborts = true;
            assertThatIOException()
                    .isThrownBy(() -> target.store("failed", out -> {
                        throw new IOException("no leader");
                    }))
                    .withMessage("no leader")
                    .matches(failure -> failure.getSuppressed().length == 1);
            s3.deniesAborts = false;

            Store store = Store.start(member -> member.raftAddress("127.0.0.1:0")
                    .inMemory()
                    .backupEvery(Duration.ofSeconds(1))
                    .backupKeep(1)
                    .backupTarget(target));
            try (store) {
                Await.untilAsserted(() -> assertThat(List.copyOf(s3.objects.keySet()))
                        .singleElement()
                        .asString()
                        .doesNotContain("-000001-"));
            }
            assertThat(BackupSummary.check(new ByteArrayInputStream(
                                    s3.objects.values().iterator().next()))
                            .clusterName())
                    .isEqualTo("default");
        }
    }
}
