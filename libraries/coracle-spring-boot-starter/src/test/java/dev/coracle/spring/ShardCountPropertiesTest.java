package dev.coracle.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.mock.env.MockEnvironment;

class ShardCountPropertiesTest {
    private final MockEnvironment environment = new MockEnvironment();

    private Map<String, Integer> read(String... types) {
        return ShardCountProperties.read(environment, EntityGroupTypes.PROPERTY, "an EntityType", List.of(types));
    }

    @ParameterizedTest
    @CsvSource({
        "orders, ENTITY_SHARDS_ORDERS",
        "orders, ENTITYSHARDS_ORDERS",
        "Orders, ENTITY_SHARDS_ORDERS",
        "Orders, ENTITYSHARDS_ORDERS",
        "order-lines, ENTITY_SHARDS_ORDER_LINES",
        "order-lines, ENTITYSHARDS_ORDERLINES",
        "order-lines, ENTITYSHARDS_ORDER_LINES",
        "order_lines, ENTITY_SHARDS_ORDER_LINES",
        "order.lines, ENTITY_SHARDS_ORDER_LINES",
        "orderLines, ENTITY_SHARDS_ORDERLINES",
        "orders-2, ENTITY_SHARDS_ORDERS_2"
    })
    void aVariableNamesAnyType(String type, String variable) {
        environment
                .getPropertySources()
                .addFirst(new SystemEnvironmentPropertySource(
                        "systemEnvironment", Map.of("CORACLE_HOST_" + variable, "2")));
        assertThat(read(type, "other")).isEqualTo(Map.of(type, 2));
    }

    @Test
    void typesThatDifferOnlyInCaseOrHyphensNeedExactKeys() {
        TestPropertyValues.of(EntityGroupTypes.PROPERTY + "[Orders]=3", EntityGroupTypes.PROPERTY + "[orders]=4")
                .applyTo(environment);
        assertThat(read("Orders", "orders")).isEqualTo(Map.of("Orders", 3, "orders", 4));

        assertThatThrownBy(() -> read("ORDERS", "or-ders")).hasMessageContaining("must name the type");
    }
}
