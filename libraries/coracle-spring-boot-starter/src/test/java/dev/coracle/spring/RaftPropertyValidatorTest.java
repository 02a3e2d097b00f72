package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.Raft;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.core.env.StandardEnvironment;

class RaftPropertyValidatorTest {
    private final StandardEnvironment environment = new StandardEnvironment();

    private void check(String... values) {
        TestPropertyValues.of(values).and("coracle.raft-address=127.0.0.1:8").applyTo(environment);
        RaftProperties properties = Binder.get(environment).bindOrCreate("coracle", RaftProperties.class);
        RaftPropertyValidator.run(ConfigurableRaftGroup.APPLICATION, properties, environment, false);
        properties.applyTo(Raft.builder(new Sum(), Codec.int64(), Codec.int64()), ConfigurableRaftGroup.APPLICATION);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "jion=a:1",
                "join.host=a",
                "join=",
                "member.1=a:1",
                "members=a:1",
                "members=",
                "peer-addr=a:1",
                "ssl=a",
                "ssl.enabled=true",
                "ssl-bundle=a",
                "tls.bundle=a",
                "tls.file=a",
                "tls-files=a",
                "certificate-role=true",
                "certificate-roles=",
                "require-data=maybe",
                "data-directory=${UNSET}/a",
                "data-directory=~/a",
                "data-directory=\"a\""
            })
    void aPropertyThatWouldBeMisreadIsRefused(String property) {
        assertThatThrownBy(() -> check("coracle." + property)).hasMessageContaining("coracle");
    }

    @ParameterizedTest
    @ValueSource(strings = {"backup.every", "remove-lost-after", "rollback-window", "keep-keys", "snapshot-interval"})
    void aLongDurationNeedsAUnit(String property) {
        assertThatThrownBy(() -> check("coracle." + property + "=86400"))
                .hasMessage("coracle." + property + ": 86400 must have a unit, as in 90s, 30m or 24h");
        check("coracle." + property + "=24h");
        check("coracle." + property + "=PT24H");
    }

    @Test
    void zeroAndShortDurationsNeedNoUnit() {
        check("coracle.backup.every=0", "coracle.request-timeout=5000");
    }

    @Test
    void anEmptyTlsFileIsNotCalledUnknown() {
        assertThatThrownBy(() -> check("coracle.tls-file="))
                .hasMessageStartingWith("coracle.tls-file")
                .hasMessageEndingWith("is empty; give it a value, or remove it");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "coracle.leader.poll=1s coracle.replicas=3 coracle.jobs=2 coracle.json=true coracle.client.timeout=1s",
                "coracle.data-dir=data coracle.data-directory=${coracle.data-dir}",
                "coracle.member.name=a coracle.join-host=a coracle.join=${coracle.join-host}:1",
                "coracle.tls.password=a coracle.ssl.bundle=members"
            })
    void similarPropertiesOfTheApplicationAreAccepted(String properties) {
        check(properties.split(" "));
    }

    @Test
    void overriddenListsAndPropertiesOfTheApplicationAreAccepted() {
        TestPropertyValues.of("coracle.join[0]=a:1", "coracle.join[1]=b:1")
                .applyTo(environment, TestPropertyValues.Type.MAP, "defaults");
        check("coracle.join=c:1", "coracle.port=1", "coracle.url=a", "coracle.dataDirectory=data");
    }
}
