package dev.coracle.store;

import dev.coracle.testsupport.Await;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** A real member and a connected process, which the tests of a class share. */
final class OneMember implements BeforeAllCallback, AfterAllCallback {
    private static final Duration PATIENT = Duration.ofSeconds(60);

    private @Nullable Store member;
    private @Nullable Store client;

    static Store.Builder patient() {
        return Store.builder().requestTimeout(PATIENT).leaseTtl(PATIENT);
    }

    @Override
    public void beforeAll(ExtensionContext context) throws Exception {
        member = patient().start(first -> first.raftAddress("127.0.0.1:0").inMemory());
        client = connect();
    }

    @Override
    public void afterAll(ExtensionContext context) {
        client().close();
        member().close();
    }

    Store member() {
        return Objects.requireNonNull(member);
    }

    Store client() {
        return Objects.requireNonNull(client);
    }

    Store connect() {
        return connect(patient());
    }

    Store connect(Store.Builder builder) {
        return builder.connect(connection ->
                connection.addresses(member().member().orElseThrow().raftAddress()));
    }

    List<KeyValue> entries(String prefix) {
        return member().keys().get(Op.get(Span.prefix(prefix))).join().entries();
    }

    void awaitKeys(String prefix, long count) {
        Op.Get get = Op.get(Span.prefix(prefix)).withContent(Op.Get.Content.COUNT);
        Await.until(() -> member().keys().get(get).join().count() == count);
    }
}
