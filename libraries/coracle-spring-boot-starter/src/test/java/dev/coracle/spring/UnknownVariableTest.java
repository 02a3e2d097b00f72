package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** The names of environment variables and system properties. In these tests, a system property begins with -D. */
class UnknownVariableTest {
    private static StandardEnvironment environmentOf(String... assignments) {
        Map<String, Object> variables = new HashMap<>();
        Map<String, Object> properties = new HashMap<>();
        for (String assignment : assignments) {
            String[] parts = assignment.replaceFirst("^-D", "").split("=", 2);
            (assignment.startsWith("-D") ? properties : variables).put(parts[0], parts.length == 1 ? "a:1" : parts[1]);
        }
        StandardEnvironment environment = new StandardEnvironment();
        environment.getPropertySources().addLast(new MapPropertySource("systemProperties", properties));
        environment.getPropertySources().addLast(new SystemEnvironmentPropertySource("systemEnvironment", variables));
        return environment;
    }

    private static void check(ConfigurableRaftGroup group, String... assignments) {
        StandardEnvironment environment = environmentOf(assignments);
        RaftProperties properties = Binder.get(environment).bindOrCreate(group.prefix(), RaftProperties.class);
        RaftPropertyValidator.run(group, properties, environment, false);
    }

    @ParameterizedTest
    @CsvSource({
        "CORACLE_PUBLISHERS_START=lifecycle, ApplicationRunner",
        "-Dcoracle.publishers.start=beans-created, ApplicationRunner",
        "CORACLE_OLDER_MEMBERS=true, level 10",
        "-Dcoracle.olderMembers=true, level 10"
    })
    void aRemovedPropertyIsRefusedWithItsUpgradeStep(String assignment, String step) {
        assertThatThrownBy(() -> check(ConfigurableRaftGroup.APPLICATION, assignment))
                .hasMessageContainingAll("is no longer a setting", step);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CORACLE_FOUNDER",
                "CORACLE_FOUNDER_0",
                "CORACLE_FOUNDERS_LIST",
                "CORACLE_JION",
                "CORACLE_JOIN_ADDRESS",
                "CORACLE_PEER_ADDR",
                "CORACLE_MEMBER_1",
                "CORACLE_CLUSTER_NAM",
                "CORACLE_REQUIRES_DATA",
                "CORACLE_CERT_ROLES",
                "CORACLE_TLS",
                "CORACLE_TLS_FILES",
                "CORACLE_SSL_BUNDEL",
                "coracle.founder",
                "-Dcoracle.founder",
                "-Dcoracle.tls.file",
                "-DCORACLE_FOUNDERS"
            })
    void aMisspelledCriticalSettingFailsTheStart(String variable) {
        assertThatThrownBy(() -> check(ConfigurableRaftGroup.APPLICATION, variable))
                .hasMessageStartingWith(variable.replaceFirst("^-D", "") + " (")
                .hasMessageContaining("is not a setting of Coracle; correct or remove it, see coracle.");
    }

    @ParameterizedTest
    @ValueSource(strings = {"CORACLE_MEMBERS", "CORACLE_SSL"})
    void springRefusesASettingWithTheWrongStructure(String variable) {
        assertThatThrownBy(() -> check(ConfigurableRaftGroup.APPLICATION, variable))
                .hasMessageStartingWith("Failed to bind properties under 'coracle.");
    }

    @Test
    void theStoreChecksOnlyItsOwnVariables() {
        assertThatThrownBy(() -> check(ConfigurableRaftGroup.STORE, "CORACLE_STORE_FOUNDER"))
                .hasMessage("CORACLE_STORE_FOUNDER (environment variable): is not a setting of Coracle; correct or"
                        + " remove it, see coracle.store.founders");
        check(ConfigurableRaftGroup.STORE, "CORACLE_FOUNDER");
        check(ConfigurableRaftGroup.APPLICATION, "CORACLE_STORE_FOUNDER");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CORACLE_RAFT_ADDRESS",
                "CORACLE_RAFTADDRESS",
                "coracle_raft_address",
                "coracle.raft-address",
                "coracle.raftAddress",
                "CORACLE_TLS_FILE",
                "CORACLE_TLS_FILE=",
                "CORACLE_SSL_BUNDLE",
                "CORACLE_FOUNDERS",
                "CORACLE_FOUNDERS_0",
                "CORACLE_FOUNDERS_0_",
                "CORACLE_SKIP_ENTRY_1",
                "CORACLE_MEMBERS_1",
                "CORACLE_CLIENT_REPEAT_LOST_QUERIES",
                "CORACLE_BACKUP_EVERY",
                "CORACLE_HOST_ENTITY_SHARDS_ORDER_LINES",
                "CORACLE_HOST_ENTITYSHARDS_ORDERLINES",
                "CORACLE_STORE_TLS_FILE",
                "CORACLE_STORE_LEASE_TTL",
                "CORACLE_ROCKSDB_MEMORY_BYTES",
                "-Dcoracle.tls-file",
                "-Dcoracle.tlsFile",
                "-Dcoracle.tls_file",
                "-Dcoracle.join[0]",
                "-Dcoracle.members.1",
                "-Dcoracle.host.entity-shards.order-lines",
                "CORACLE_SERVICE_HOST",
                "CORACLE_PORT",
                "CORACLE_TLS_SERVICE_PORT",
                "CORACLE_TLS_SERVICE_PORT_RAFT",
                "CORACLE_STORE_PORT_60061_TCP_ADDR",
                "CORACLE_AT",
                "CORACLES"
            })
    void correctAndForeignNamesAreNotReported(String variable) {
        assertThat(UnknownVariableFinder.find(environmentOf(variable))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CORACLE_REPLICAS",
                "CORACLE_MEMBER_NAME",
                "CORACLE_2",
                "CORACLE_FOUNDER=",
                "-Dcoracle.request-timout",
                "CORACLE_JOIN_HOST CORACLE_JOIN"
            })
    void otherUnknownNamesAreReportedButAccepted(String variables) {
        assertThat(UnknownVariableFinder.find(environmentOf(variables.split(" "))))
                .hasSize(1);
        check(ConfigurableRaftGroup.APPLICATION, variables.split(" "));
    }

    @ParameterizedTest
    @CsvSource({"shop, SHOP", "my-shop, MY_SHOP"})
    void theApplicationsEnvironmentPrefixApplies(String prefix, String spelled) {
        StandardEnvironment environment =
                environmentOf(spelled + "_CORACLE_FOUNDER", spelled + "_CORACLE_CLUSTER_NAME=shop", "CORACLE_JION");
        SpringApplication application = new SpringApplication(Object.class);
        application.setWebApplicationType(WebApplicationType.NONE);
        application.setEnvironmentPrefix(prefix);
        application.setEnvironment(environment);
        application.run().close();
        RaftProperties properties = Binder.get(environment).bindOrCreate(RaftProperties.PREFIX, RaftProperties.class);

        assertThat(properties.clusterName()).isEqualTo("shop");
        assertThat(UnknownVariableFinder.find(environment)).hasSize(1);
        assertThatThrownBy(() ->
                        RaftPropertyValidator.run(ConfigurableRaftGroup.APPLICATION, properties, environment, false))
                .hasMessageStartingWith(spelled + "_CORACLE_FOUNDER (")
                .hasMessageEndingWith("see coracle.founders");
    }

    @Test
    void aLongDurationInAVariableNeedsAUnit() {
        assertThatThrownBy(() -> check(ConfigurableRaftGroup.STORE, "CORACLE_STORE_REMOVE_LOST_AFTER=3600"))
                .hasMessageStartingWith("coracle.store.remove-lost-after: 3600 must have a unit");
    }
}
