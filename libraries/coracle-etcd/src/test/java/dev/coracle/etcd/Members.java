package dev.coracle.etcd;

import dev.coracle.RaftBuilder;
import dev.coracle.store.Store;
import java.time.Duration;
import java.util.function.Consumer;

/** Starts members of a store for tests. */
final class Members {
    static final Duration PATIENT = Duration.ofSeconds(60);
    static final String ANY_PORT = "http://127.0.0.1:0";

    private Members() {}

    static Store found() throws Exception {
        return start(RaftBuilder::bootstrap);
    }

    static Store join(Store other) throws Exception {
        return start(member -> member.join(other.member().orElseThrow().raftAddress()));
    }

    private static Store start(Consumer<RaftBuilder<?, ?, ?>> origin) throws Exception {
        Store store = Store.builder()
                .requestTimeout(PATIENT)
                .start(origin.andThen(
                        member -> member.raftAddress("127.0.0.1:0").inMemory()));
        store.status();
        return store;
    }
}
