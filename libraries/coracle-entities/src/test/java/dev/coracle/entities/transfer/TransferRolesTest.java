package dev.coracle.entities.transfer;

import static dev.coracle.entities.transfer.Wallet.WALLETS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.TlsFiles;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityTransfer;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Exports and imports on a host that checks the roles of certificates. */
@Tag("slow")
class TransferRolesTest {
    private static final Path FIXTURES = Path.of("../../libraries/coracle-framework/src/test/resources/tls");
    private static final String ROLE = "coracle:administrator";

    @TempDir
    Path directory;

    private final String address = Ports.addresses(1).get(0);

    private TlsFiles tls(String role) throws IOException {
        StringBuilder trusted = new StringBuilder();
        for (String file : List.of("authority.pem", "client.pem", "administrator.pem")) {
            trusted.append(Files.readString(FIXTURES.resolve(file)));
        }
        return TlsFiles.builder(Files.writeString(directory.resolve(role + "-trusts.pem"), trusted))
                .certificate(FIXTURES.resolve(role + ".pem"), FIXTURES.resolve("ec.key"))
                .read();
    }

    private HostClient connect(String role) throws IOException {
        return HostClient.builder()
                .addresses(address)
                .tls(tls(role).channel())
                .requestTimeout(Await.TIMEOUT)
                .open();
    }

    private static long load(HostClient client) throws IOException {
        byte[] file = "{\"key\":\"ann\",\"state\":{\"cents\":1,\"bookings\":0}}".getBytes(UTF_8);
        return EntityTransfer.of(client)
                .importFrom("wallets", new ByteArrayInputStream(file), true, items -> {})
                .items();
    }

    private static long export(HostClient client) throws IOException {
        return EntityTransfer.of(client)
                .exportTo("wallets", new ByteArrayOutputStream(), items -> {})
                .items();
    }

    @Test
    void onlyAnAdministratorImportsExportsAndFreezes() throws Exception {
        RaftHost host = WALLETS.addTo(RaftHost.builder(), 1)
                .raftAddress(address)
                .dataDirectory(directory.resolve("data"))
                .tickInterval(Duration.ofMillis(20))
                .tls(tls("member"))
                .certificateRoles(true)
                .start();
        try (host;
                HostClient client = connect("client");
                HostClient administrator = connect("administrator")) {
            var ann = Entities.of(client, WALLETS).of("ann");
            assertThatThrownBy(() -> load(client)).hasMessageContaining(ROLE);
            assertThat(ann.find().join()).isEmpty();
            assertThat(load(administrator)).isOne();
            assertThat(ann.find().join()).contains(new Wallet(1, 0));
            assertThatThrownBy(() -> export(client)).hasMessageContaining(ROLE);
            assertThatThrownBy(EntityTransfer.of(client)::freeze).hasMessageContaining(ROLE);
            assertThat(export(administrator)).isOne();
        }
    }
}
