package dev.coracle.entities;

import static dev.coracle.entities.Account.TYPE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.RaftHost;
import dev.coracle.effects.Once;
import dev.coracle.entities.Account.Book;
import dev.coracle.entities.Account.Open;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The smoke test of entities on a real host with RocksDB. */
class SingleHostTest {
    private final String address = Ports.address();

    @TempDir
    Path directory;

    @Test
    void aCallThatIsRetriedAfterARestartIsAppliedOnce() throws Exception {
        for (int start = 0; start < 2; start++) {
            try (RaftHost host = start()) {
                EntityRef<Account> ann = Entities.of(host, TYPE).of("ann");
                ann.call(new Open(0), Once.key("open")).join();
                ann.call(new Book(42), Once.key("deposit")).join();

                assertThat(ann.find().join()).contains(new Account(42));
            }
        }
    }

    private RaftHost start() throws Exception {
        return TYPE.addTo(RaftHost.builder(), 2)
                .raftAddress(address)
                .dataDirectory(directory)
                .segmentBytes(4 << 20)
                .requestTimeout(Await.TIMEOUT)
                .start();
    }
}
