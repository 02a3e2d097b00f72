package dev.coracle.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OriginGuardTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "Host=db.test",
                "Host=DB.test:8001;Origin=http://db.test:8001",
                "Host=[::1]:8001;Origin=http://[::1]:8001",
                "Host=db.test:80;Origin=http://db.test",
                "Host=db.test:443;Origin=https://db.test",
                "Host=inner.test;Origin=https://db.test;Sec-Fetch-Site=same-origin",
                "Host=inner.test;Origin=http://db.test;X-Forwarded-Host=db.test, proxy.test",
                "Host=inner.test;Origin=http://db.test;Coracle-Request=1"
            })
    void toolsAndTheServersOwnPagesPass(String headers) {
        assertThat(OriginGuard.refusal("POST", parse(headers)::get)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Host=db.test;Origin=http://other.test",
                "Host=db.test;Origin=http://db.test.other.test",
                "Host=db.test:8001;Origin=http://db.test:8002",
                "Host=db.test:443;Origin=http://db.test",
                "Host=db.test;Origin=null",
                "Host=;Origin=",
                "Origin=http://null",
                "Host=inner.test;Origin=http://other.test;X-Forwarded-Host=db.test",
                "Host=db.test;Sec-Fetch-Site=same-site",
                "Host=db.test;Origin=http://db.test;Sec-Fetch-Site=cross-site;Coracle-Request=1"
            })
    void otherSitesMayOnlyRead(String headers) {
        assertThat(OriginGuard.refusal("POST", parse(headers)::get)).isPresent();
        assertThat(OriginGuard.refusal("GET", parse(headers)::get)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"localhost", "LocalHost:8001", "127.0.0.1:8001", "10.0.0.1", "[::1]", "[::1]:80", "box:8001"})
    void aLoopbackPortAcceptsNamesThatNoOtherSiteControls(String host) {
        assertThat(OriginGuard.hostRefusal("box", Map.of("Host", host)::get)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"other.test", "other.test:8001", "localhost.other.test", "127.0.0.1.other.test", "cafe.de", ""})
    void aLoopbackPortRefusesOtherNames(String host) {
        Map<String, String> headers = Map.of("Host", host, "X-Forwarded-Host", "localhost");
        assertThat(OriginGuard.hostRefusal("box", headers::get)).isPresent();
    }

    private static Map<String, String> parse(String text) {
        Map<String, String> headers = new HashMap<>();
        for (String header : text.split(";", -1)) {
            String[] parts = header.split("=", 2);
            headers.put(parts[0], parts[1]);
        }
        return headers;
    }
}
