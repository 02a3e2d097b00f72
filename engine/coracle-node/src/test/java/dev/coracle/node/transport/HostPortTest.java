package dev.coracle.node.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HostPortTest {
    @Test
    void onlyANameOtherThanLocalhostNeedsANameServer() {
        assertThat(List.of("a", "1a", "store-0.shop")).allMatch(host -> new HostPort(host, 1).isDnsName());
        assertThat(List.of("10.0.0.1", "::1", "LocalHost")).noneMatch(host -> new HostPort(host, 1).isDnsName());
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.0.1:0, true",
        "[::1]:80, true",
        "[fe80::1%eth0]:80, true",
        "store.example.:65535, true",
        "shop_store_1:2379, false",
        "store.1a:2379, false",
        "store-:2379, false"
    })
    void aUrlHasTheSameAddressAsAText(String text, boolean standard) {
        HostPort address = HostPort.parse(text, "address");
        assertThat(HostPort.ofUrl(URI.create("https://" + text))).contains(address);
        assertThat(address.hasStandardHost()).isEqualTo(standard);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"a:1", "//a:1", "http://a", "http://a:01", "http://a_b:1/", "http://u@a_b:1", "http://a%41:1"})
    void otherUrlsHaveNoAddress(String text) {
        assertThat(HostPort.ofUrl(URI.create(text))).isEmpty();
    }
}
