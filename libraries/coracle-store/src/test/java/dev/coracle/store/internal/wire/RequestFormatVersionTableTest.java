package dev.coracle.store.internal.wire;

import static dev.coracle.store.internal.wire.StoreRequestSchema.Field.constant;
import static dev.coracle.store.internal.wire.StoreRequestSchema.Field.repeated;
import static dev.coracle.store.internal.wire.StoreRequestSchema.Field.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.Request;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What each level of the store may say, and how members find everything else. */
class RequestFormatVersionTableTest {
    private static final String ADVICE =
            "A released level never changes. Declare the news in Levels under a level that no"
                    + " release states yet, and only then add its lines to levels.txt";

    private static final HexFormat HEX = HexFormat.of();

    private static List<String> pinned(String prefix) throws IOException {
        try (InputStream fixture = RequestFormatVersionTableTest.class.getResourceAsStream("/levels.txt")) {
            return new String(fixture.readAllBytes(), StandardCharsets.US_ASCII)
                    .lines()
                    .filter(line -> line.startsWith(prefix))
                    .toList();
        }
    }

    @Test
    void eachLevelHasTheFieldsThatItWasReleasedWith() throws IOException {
        List<String> lines = new ArrayList<>();
        RequestFormatVersionTable.schema()
                .messages()
                .forEach((name, fields) -> fields.forEach(field -> lines.add("level " + field.level()
                        + " " + name + "." + field.number()
                        + (field.most() == 1
                                ? ""
                                : field.most() == StoreRequestSchema.ANY ? " repeated" : " up to " + field.most())
                        + (field.constants() == 0 ? "" : " of " + field.constants() + " constants")
                        + (field.message() == null ? "" : " " + field.message()))));

        assertThat(lines).as(ADVICE).containsExactlyInAnyOrderElementsOf(pinned("level "));
        assertThat(RequestFormatVersionTable.schema().highestLevel()).isLessThanOrEqualTo(CompatibilityVersion.LEVEL);
    }

    @Test
    void requestsHaveNoTypeComponentOrConstantWithoutALevel() throws IOException {
        Set<String> lines = new TreeSet<>();
        describe(Request.Command.class, lines);
        describe(Request.Question.class, lines);

        assertThat(lines).as(ADVICE).containsExactlyInAnyOrderElementsOf(pinned("type "));
    }

    private static void describe(Type type, Set<String> lines) {
        if (type instanceof ParameterizedType list) {
            describe(list.getActualTypeArguments()[0], lines);
        } else if (type instanceof Class<?> each && each.isSealed() && !each.isEnum()) {
            Arrays.stream(each.getPermittedSubclasses()).forEach(permitted -> describe(permitted, lines));
        } else if (type instanceof Class<?> each && each.isEnum()) {
            lines.add("type " + each.getSimpleName() + " " + Arrays.toString(each.getEnumConstants()));
        } else if (type instanceof Class<?> each && each.isRecord()) {
            List<RecordComponent> components = List.of(each.getRecordComponents());
            if (lines.add("type " + each.getSimpleName() + " "
                    + components.stream().map(RecordComponent::getName).toList())) {
                components.forEach(component -> describe(component.getGenericType(), lines));
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "0803 1005 3801,                              field 7 of Renew",
        "0803 1005 1006,                              value 2 in field 2 of Renew",
        "0802 1203 010203,                            value 3 in field 2 of Grant",
        "0803 1005 1a00,                              field 3 of Renew",
        "0803 1005 2200,                              field 4 of Renew",
        "0803 1005 2a00,                              field 5 of Renew",
        "0809 1001 1a00 1a00,                         value 2 in field 3 of Advertise",
        "0803 1005 0804 1005,                         value 2 in field 1 of Revoke",
        "0801 2200 2200,                              value 2 in field 4 of Write",
        "0801 2202 2001,                              field 4 of TxnRequest",
        "0801 2204 0a02 4801,                         field 9 of Compare",
        "0801 2204 1202 2a00,                         field 5 of RequestOp",
        "0801 2206 1204 0a02 3801,                    field 7 of RangeRequest",
        "0801 2206 1a04 1a02 2001,                    field 4 of DeleteRangeRequest",
        "0801 2207 1205 c23e02 1801,                  field 3 of AddRequest",
        "0801 220d 120b 2209 1a07 1205 0a0161 3801,   field 7 of PutRequest",
        "0821 2208 1202 0a00 1202 0a00,               value 2 in field 2 of PageRequest",
        "0823 1001,                                   field 2 of Status"
    })
    void detectsPartsOfARequestThatNoLevelSupports(String hex, String unknown) {
        assertThat(Wire.REQUESTS.decode(bytes(hex)))
                .isInstanceOfSatisfying(
                        Request.Partial.class,
                        partial -> assertThat(partial.unknown()).isEqualTo(unknown));
    }

    @ParameterizedTest
    @CsvSource({"080a", "0803 1005 00", "0803 1005 ff", "0801 2204 0a02 0804", "0801 2206 1204 0a02 3005"})
    void newKindsAndConstantsAndStrayBytesAreNoRequests(String hex) {
        assertThatThrownBy(() -> Wire.REQUESTS.decode(bytes(hex))).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void transactionsAreKnownAsDeepAsTheyAreValid() {
        Op.Txn txn = Op.all();
        for (int depth = 0; depth < 128; depth++) {
            txn = Op.all(txn);
        }
        Request deepest = new Request.Write(txn);
        Wire.check(deepest);

        assertThat(Wire.REQUESTS.decode(Wire.REQUESTS.encode(deepest))).isInstanceOf(Request.Write.class);
        assertThat(Wire.REQUESTS.decode(Wire.REQUESTS.encode(new Request.Write(Op.all(txn)))))
                .isInstanceOf(Request.Partial.class);
    }

    @Test
    void aCommandNeedsTheHighestLevelOfWhatIsInIt() {
        RequestCodec codec = new RequestCodec(new StoreRequestSchema()
                .level(RequestFormatVersionTable.FIRST)
                .request(RequestCodec.AGE, "Age", repeated(StoreMessageEnvelope.NUMBERS, 3))
                .request(
                        RequestCodec.WRITE,
                        "Write",
                        StoreRequestSchema.Field.nested(StoreMessageEnvelope.TXN, 1, "Txn"))
                .message("Txn", StoreRequestSchema.Field.nested(2, StoreRequestSchema.ANY, "Op"))
                .message(
                        "Op",
                        StoreRequestSchema.Field.nested(1, 1, "Get"),
                        StoreRequestSchema.Field.nested(2, 1, "Put"))
                .message("Get", value(1), constant(6, 4))
                .message("Put", value(1), value(2))
                .level(5)
                .message("Age", repeated(StoreMessageEnvelope.NUMBERS, 6))
                .message("Put", value(1000))
                .level(6)
                .request(RequestCodec.RENEW, "Renew", value(StoreMessageEnvelope.NUMBERS))
                .message("Get", constant(6, 5)));
        Request.Aging aging = new Request.Aging(1, 2, 3);
        Op.Put put = Op.put("a", "b");
        Op.Put timed = put.withTtl(Duration.ofSeconds(1));
        Op.Get get = Op.get(Span.of("a"));

        assertThat(List.of(
                        new Request.Age(List.of(aging)),
                        new Request.Write(Op.all(put, get.sortedBy(Op.Get.Sort.MOD_REVISION, false))),
                        new Request.Age(List.of(aging, aging)),
                        new Request.Write(Op.all(timed, put)),
                        new Request.Write(Op.all(get.sortedBy(Op.Get.Sort.VALUE, false), timed)),
                        new Request.Renew(1)))
                .map(codec::levelOf)
                .containsExactly(0, 0, 5, 5, 6, 6);
    }

    private static byte[] bytes(String hex) {
        return HEX.parseHex(hex.replace(" ", ""));
    }
}
