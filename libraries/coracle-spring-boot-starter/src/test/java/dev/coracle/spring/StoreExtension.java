package dev.coracle.spring;

import dev.coracle.store.Store;
import java.time.Duration;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** A store of one member for all tests of a class, and applications that connect to it. */
final class StoreExtension implements BeforeAllCallback, AfterAllCallback {
    private Store store;

    @Override
    public void beforeAll(ExtensionContext context) throws Exception {
        store = Store.builder()
                .requestTimeout(Duration.ofSeconds(30))
                .leaseTtl(Duration.ofMinutes(10))
                .start(member -> member.raftAddress("127.0.0.1:0").inMemory().tickInterval(Duration.ofMillis(20)));
        var unused = store.status();
    }

    Store store() {
        return store;
    }

    ApplicationContextRunner application() {
        return new ApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(StoreAutoConfiguration.class, StoreLocksAutoConfiguration.class))
                .withPropertyValues(
                        "coracle.store.client.addresses="
                                + store.member().orElseThrow().raftAddress(),
                        "coracle.store.request-timeout=30s",
                        "coracle.store.lease-ttl=10m");
    }

    @Override
    public void afterAll(ExtensionContext context) {
        store.close();
    }
}
