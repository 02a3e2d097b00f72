package dev.coracle.etcd;

import dev.coracle.store.Store;
import java.io.IOException;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** A store of one member for the tests of a class, and a server and a client for each test. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class Served {
    Store store;
    EtcdServer server;
    RawClient client;

    @BeforeAll
    void startStore() throws Exception {
        store = Members.found();
    }

    @BeforeEach
    void startServer() throws IOException {
        serve(UnaryOperator.identity());
    }

    /** Replaces the server by one with other settings. */
    void serve(UnaryOperator<EtcdServer.Builder> settings) throws IOException {
        if (server != null) {
            stopServer();
        }
        server = settings.apply(EtcdServer.builder(Members.ANY_PORT)).start(store);
        client = new RawClient(server);
    }

    long put(String key, String value) {
        return client.call(RawClient.PUT, 1, key, 2, value).revision();
    }

    long grant() {
        return client.call(RawClient.GRANT, 1, 600).number(2);
    }

    /** The number of keys below {@code name/}. */
    long count(String name) {
        return client.call(RawClient.RANGE, 1, name + "/", 2, name + "0", 9, true)
                .number(4);
    }

    @AfterEach
    void stopServer() {
        client.close();
        server.close();
    }

    @AfterAll
    void stopStore() {
        store.close();
    }
}
