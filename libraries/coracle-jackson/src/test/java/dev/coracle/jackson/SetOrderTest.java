package dev.coracle.jackson;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonIdentityInfo;
import com.fasterxml.jackson.annotation.ObjectIdGenerators;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import dev.coracle.Codec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Month;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Hashed collections must have the same order in every process, and in every version that has applied a command. */
class SetOrderTest {
    record Delivery(String item, List<Month> months) {}

    record Line(String item, int count) {}

    record Keyed(String item, Month month) {
        @Override
        public boolean equals(Object other) {
            return other instanceof Keyed keyed && keyed.item.equals(item);
        }

        @Override
        public int hashCode() {
            return item.hashCode();
        }
    }

    static final class Ticket {
        public int number;
    }

    @JsonIdentityInfo(generator = ObjectIdGenerators.PropertyGenerator.class, property = "id")
    static final class Node {
        public int id;
    }

    record Graph(Set<Node> chosen, List<Node> all) {}

    /** A subclass without a {@code copy} method. */
    private static final ObjectMapper JSON = new ObjectMapper() {
        private static final long serialVersionUID = 1L;
    };

    private static final List<Month> MONTHS = values(12, i -> Month.of(i * 5 % 12 + 1));

    private static <T> List<T> values(int count, IntFunction<T> value) {
        return IntStream.range(0, count).mapToObj(value).toList();
    }

    private static <T> T roundTrip(ObjectMapper mapper, TypeReference<T> type, T value) {
        Codec<T> codec = JacksonCodec.of(mapper, type);
        return codec.decode(codec.encode(value));
    }

    @Test
    void elementsWithIdentityHashCodesKeepTheirEncodedOrder() {
        List<Delivery> deliveries = values(12, i -> new Delivery("nut", List.of(MONTHS.get(i))));
        HashMap<Month, Integer> byMonth = new LinkedHashMap<>();
        MONTHS.forEach(month -> byMonth.put(month, 1));
        for (ObjectMapper mapper : List.of(JSON, new CBORMapper())) {
            assertThat(roundTrip(mapper, new TypeReference<Set<Month>>() {}, new LinkedHashSet<>(MONTHS)))
                    .containsExactlyElementsOf(MONTHS);
            assertThat(roundTrip(mapper, new TypeReference<Set<Delivery>>() {}, new LinkedHashSet<>(deliveries)))
                    .containsExactlyElementsOf(deliveries);
            assertThat(roundTrip(mapper, new TypeReference<HashMap<Month, Integer>>() {}, byMonth)
                            .keySet())
                    .containsExactlyElementsOf(MONTHS);
        }
        byte[] tickets = values(20, i -> "{\"number\":" + i + "}").toString().getBytes(StandardCharsets.UTF_8);
        assertThat(JacksonCodec.of(JSON, new TypeReference<Set<Ticket>>() {}).decode(tickets))
                .extracting(ticket -> ticket.number)
                .isSorted();
    }

    @Test
    void otherElementsKeepTheOrderThatJacksonGivesThem() throws IOException {
        for (int count = 0; count < 50; count++) {
            assertJacksonsOrder(new TypeReference<Set<String>>() {}, values(count, i -> "item" + i * 37));
            assertJacksonsOrder(new TypeReference<Set<Long>>() {}, values(count, i -> 1000L - i * 37L));
            assertJacksonsOrder(new TypeReference<Set<Line>>() {}, values(count, i -> new Line("nut", -i * 37)));
            assertJacksonsOrder(new TypeReference<Set<Keyed>>() {}, values(count, i -> new Keyed("k" + i, Month.MAY)));
            HashMap<String, Integer> map = new LinkedHashMap<>();
            values(count, i -> "item" + i * 37).forEach(key -> map.put(key, 1));
            TypeReference<HashMap<String, Integer>> type = new TypeReference<>() {};
            assertThat(roundTrip(JSON, type, map))
                    .containsExactlyEntriesOf(JSON.readValue(JSON.writeValueAsBytes(map), type));
        }
    }

    private static <T> void assertJacksonsOrder(TypeReference<Set<T>> type, List<T> elements) throws IOException {
        byte[] bytes = JSON.writeValueAsBytes(elements);
        assertThat(JacksonCodec.of(JSON, type).decode(bytes)).containsExactlyElementsOf(JSON.readValue(bytes, type));
    }

    @Test
    void aForwardReferenceStillReachesItsSet() {
        byte[] bytes = "{\"chosen\":[1],\"all\":[{\"id\":1}]}".getBytes(StandardCharsets.UTF_8);
        Graph graph = JacksonCodec.of(JSON, Graph.class).decode(bytes);
        assertThat(graph.chosen()).hasSize(1).containsExactlyElementsOf(graph.all());
    }
}
