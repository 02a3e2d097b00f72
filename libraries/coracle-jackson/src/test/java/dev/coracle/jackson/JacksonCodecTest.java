package dev.coracle.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import dev.coracle.ValueStateMachine;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class JacksonCodecTest {
    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes({@JsonSubTypes.Type(Order.class), @JsonSubTypes.Type(Cancel.class)})
    sealed interface Command {}

    record Line(String item, int count) {}

    record Order(List<Line> lines) implements Command {}

    record Cancel(long id) implements Command {}

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Order ORDER = new Order(List.of(new Line("nut", 2), new Line("bolt", 3)));

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static void refuses(Codec<?> codec, String json, String text) {
        assertThatThrownBy(() -> codec.decode(utf8(json)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith(text);
    }

    @Test
    void valuesComeBackFromEachFormat() {
        for (ObjectMapper mapper : List.of(JSON, new CBORMapper())) {
            Codec<Command> codec = JacksonCodec.of(mapper, Command.class);
            assertThat(codec.decode(codec.encode(ORDER))).isEqualTo(ORDER);
            assertThat(codec.decode(codec.encode(new Cancel(7)))).isEqualTo(new Cancel(7));
        }
        assertThat(JacksonCodec.of(JSON, Line.class).encode(new Line("nut", 2)))
                .asString()
                .isEqualTo("{\"item\":\"nut\",\"count\":2}");
    }

    @Test
    void aClientUnwrapsTheResultsOfNullableMembers() throws Exception {
        Codec<Line> lines = JacksonCodec.of(JSON, Line.class);
        var echo = new ValueStateMachine<Line, Line, Long>(
                0L, Codec.int64(), (state, line) -> new ValueStateMachine.Next<>(state, line));
        try (var member = Raft.builder(echo, lines, Codec.nullable(lines))
                        .raftAddress("127.0.0.1:0")
                        .inMemory()
                        .start();
                RaftClient<Line, Line> client = RaftClient.builder(lines, lines)
                        .addresses(member.raftAddress())
                        .requestTimeout(Duration.ofSeconds(60))
                        .open()) {
            assertThat(client.propose(new Line("nut", 2)).join()).isEqualTo(new Line("nut", 2));
        }
    }

    @Test
    void genericTypesKeepTheirArguments() {
        Codec<Map<String, List<Line>>> codec = JacksonCodec.of(JSON, new TypeReference<Map<String, List<Line>>>() {});
        Map<String, List<Line>> value = Map.of("a", ORDER.lines());
        assertThat(codec.decode(codec.encode(value))).isEqualTo(value);
        refuses(
                codec,
                "{\"a\":[{\"count\":\"x\"}]}",
                "Map.a[0].count cannot be read: Cannot deserialize value of type `int`");
    }

    record Parcel(List<Line> lines) {}

    @Test
    void badBytesAreRefusedWithThePathOfTheProperty() {
        Codec<Parcel> parcels = JacksonCodec.of(JSON, Parcel.class);
        refuses(
                parcels,
                "{\"lines\":[{}, {\"count\":\"x\"}]}",
                "Parcel.lines[1].count cannot be read: Cannot deserialize");
        refuses(parcels, "", "Parcel cannot be read: No content");
        refuses(parcels, "{\"lines\":[", "Parcel.lines");
        refuses(parcels, "{} {}", "Parcel cannot be read: Trailing token");
        refuses(parcels, "null", "Parcel cannot be read: null is not allowed");
    }

    @JsonIgnoreProperties(ignoreUnknown = true)
    record Lenient(long id) {}

    record Strict(long id) {}

    /** A member that left out what others apply would have another state. */
    @Test
    void unknownPropertiesAreRefusedWhateverTheMapperSays() {
        ObjectMapper mapper = new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
        String later = "{\"id\":7,\"reason\":\"late\"}";
        refuses(JacksonCodec.of(mapper, Strict.class), later, "Strict.reason cannot be read: Unrecognized field");
        assertThat(JacksonCodec.of(mapper, Lenient.class).decode(utf8(later))).isEqualTo(new Lenient(7));
    }

    @Test
    void aCallerPassesOverUnknownPropertiesOfAResult() {
        assertThat(JacksonCodec.of(new ObjectMapper(), Strict.class).decodeResult(utf8("{\"reason\":[1],\"id\":7}")))
                .isEqualTo(new Strict(7));
    }

    record Basket(List<String> items) {
        public boolean isEmpty() {
            return items.isEmpty();
        }
    }

    record Loop(List<Object> parts) {}

    @Test
    void refusesToEncodeAValueThatCouldNotBeDecoded() {
        assertThatThrownBy(() -> JacksonCodec.of(JSON, Basket.class).encode(new Basket(List.of())))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("Basket.empty is written and cannot be read again: Unrecognized field");
        assertThatThrownBy(() -> JacksonCodec.of(JSON, Loop.class).encode(new Loop(List.of(new Object()))))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("Loop.parts[0] cannot be written: No serializer found");
    }
}
