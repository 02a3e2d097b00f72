package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.RaftException;
import dev.coracle.TlsFiles;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Who may free a lock, at a member that checks the roles of certificates. */
@Timeout(120)
class LockRolesTest {
    private static final Path FIXTURES = Path.of("../../libraries/coracle-framework/src/test/resources/tls");

    @TempDir
    private Path directory;

    private TlsFiles tls(String role) throws IOException {
        StringBuilder trusted = new StringBuilder();
        for (String file : new String[] {"authority.pem", "client.pem", "administrator.pem"}) {
            trusted.append(Files.readString(FIXTURES.resolve(file)));
        }
        return TlsFiles.builder(Files.writeString(directory.resolve(role + "-trusts.pem"), trusted))
                .certificate(FIXTURES.resolve(role + ".pem"), FIXTURES.resolve("ec.key"))
                .read();
    }

    private static Store connect(String address, TlsFiles files) {
        return OneMember.patient().connect(client -> client.addresses(address).tls(files.channel()));
    }

    private static void assertFails(CompletableFuture<?> call, RaftException.Certainty certainty, String text) {
        assertThatThrownBy(call::join)
                .cause()
                .hasMessageContaining(text)
                .isInstanceOfSatisfying(
                        RaftException.class, e -> assertThat(e.certainty()).isEqualTo(certainty));
    }

    @Test
    @Tag("slow")
    void aClientSeesLocksAndOnlyAnAdministratorFreesThem() throws Exception {
        TlsFiles own = tls("member");
        try (Store member = OneMember.patient()
                .start(first ->
                        first.raftAddress("127.0.0.1:0").inMemory().tls(own).certificateRoles(true))) {
            String address = member.member().orElseThrow().raftAddress();
            try (Store client = connect(address, tls("client"));
                    Store administrator = connect(address, tls("administrator"))) {
                long token = member.lock("billing").acquire().token();
                LockDirectory locks = client.locks();
                long lease =
                        locks.find("billing").join().get(0).holders().get(0).lease();

                assertFails(locks.free("billing", token), RaftException.Certainty.NOT_DONE, "coracle:administrator");
                assertFails(locks.revoke(lease), RaftException.Certainty.NOT_DONE, "coracle:administrator");

                assertThat(administrator.locks().free("billing", token).join()).isPresent();
                administrator.locks().revoke(lease).join();
            }
        }
    }

    @Test
    @Tag("slow")
    void aMissingResponseDoesNotCountAsARefusal() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 10, InetAddress.getByName("127.0.0.1"))) {
            Store client = Store.builder()
                    .requestTimeout(Duration.ofMillis(100))
                    .connect(settings -> settings.addresses("127.0.0.1:" + silent.getLocalPort()));
            try (client) {
                assertFails(client.locks().free("billing", 7), RaftException.Certainty.RETRY, "no member has answered");
            }
            assertFails(client.locks().free("billing", 7), RaftException.Certainty.NOT_DONE, "the store is closed");
        }
    }
}
