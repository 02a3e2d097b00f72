package dev.coracle.internal.requests.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.transport.tcp.internal.spi.CallHandler.Responder;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Compares every declared RPC with the file {@code rpcs.txt}, which holds what released members and clients send. */
class RpcTest {
    private static final HexFormat HEX = HexFormat.of();

    /** The time and the relay flag with which a task's request begins. */
    private static final int TASK_HEAD_BYTES = 9;

    /** The bytes at the end of some responses that release 10 writes but does not need, by RPC. They are no longer sent. */
    private static final Map<Integer, Integer> UNREAD_BYTES = Map.of(23, 1, 86, 12);

    private record Declared(Rpc<?, ?> rpc, boolean isTask) {}

    /** A recorded message, without a task's envelope, and the value that it must have. */
    private record Message(int number, boolean isRequest, WireFormat<?> format, byte[] bytes, String value) {}

    private static final Map<Integer, Declared> DECLARED = new TreeMap<>();
    private static final List<String> PROPERTIES = new ArrayList<>();
    private static final List<Message> MESSAGES = new ArrayList<>();

    /** The records and enum constants whose order determines a format. */
    private static final Set<Object> DERIVED = new HashSet<>();

    /** The records and enum constants that {@link #describe} has met. */
    private static final Set<Object> DESCRIBED = new HashSet<>();

    @BeforeAll
    static void load() throws Exception {
        findDeclarations();
        int number = 0;
        for (String line :
                Files.readAllLines(Path.of(RpcTest.class.getResource("rpcs.txt").toURI()))) {
            String[] words = line.split(" ", 3);
            if (line.matches("\\d.*")) {
                number = Integer.parseInt(words[0]);
                PROPERTIES.add(number + " " + words[2]);
            } else if (line.matches("[<>] .*")) {
                MESSAGES.add(message(number, words[0].equals(">"), HEX.parseHex(words[1].replace("-", "")), words[2]));
            }
        }
    }

    private static void findDeclarations() throws Exception {
        Path classes = Path.of("target/classes");
        try (Stream<Path> files = Files.walk(classes.resolve("dev/coracle/internal"))) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".class")).toList()) {
                String name = classes.relativize(file)
                        .toString()
                        .replace(".class", "")
                        .replaceAll("[/\\\\]", ".");
                Class<?> type = Class.forName(name, false, Rpc.class.getClassLoader());
                for (Field field : type.getDeclaredFields()) {
                    if (!Modifier.isStatic(field.getModifiers()) || !holdsFormat(field.getType())) {
                        continue;
                    }
                    field.setAccessible(true);
                    findDerived(field.get(null));
                    if (field.getType() == Rpc.class) {
                        Declared declared =
                                new Declared((Rpc<?, ?>) field.get(null), LeaderTask.class.isAssignableFrom(type));
                        assertThat(DECLARED.put(declared.rpc.number(), declared))
                                .as("another RPC with the number of %s", field)
                                .isNull();
                    }
                }
            }
        }
        DECLARED.remove(0); // The number of a task that is never sent.
    }

    private static boolean holdsFormat(Class<?> type) {
        return type == WireFormat.class
                || (type.isRecord()
                        && Stream.of(type.getRecordComponents()).anyMatch(each -> each.getType() == WireFormat.class));
    }

    /** Follows the values that a format's lambdas have captured, down to each result of {@link WireFormat#fieldsOf}. */
    private static void findDerived(Object value) throws IllegalAccessException {
        if (value instanceof Constructor<?> canonical && canonical.getParameterCount() > 0) {
            DERIVED.add(canonical.getDeclaringClass());
        } else if (value instanceof List<?> elements) {
            for (Object element : elements) {
                if (element instanceof Enum) {
                    DERIVED.add(element);
                } else {
                    findDerived(element);
                }
            }
        } else if (value != null && value.getClass().getName().startsWith("dev.coracle.")) {
            for (Field field : value.getClass().getDeclaredFields()) {
                if (!Modifier.isStatic(field.getModifiers())) {
                    field.setAccessible(true);
                    findDerived(field.get(value));
                }
            }
        }
    }

    private static Message message(int number, boolean isRequest, byte[] bytes, String value)
            throws MalformedException {
        Declared declared = Objects.requireNonNull(DECLARED.get(number), "no RPC has the number " + number);
        int envelope = !declared.isTask ? 0 : isRequest ? TASK_HEAD_BYTES : 1;
        WireFormat<?> format = isRequest ? declared.rpc.request() : declared.rpc.response();
        if (!isRequest) {
            Message request = MESSAGES.get(MESSAGES.size() - 1);
            format = request.format.decode(request.bytes) instanceof LeaderTask<?> task ? resultOf(task) : format;
        }
        return new Message(number, isRequest, format, Arrays.copyOfRange(bytes, envelope, bytes.length), value);
    }

    private static <T> WireFormat<T> resultOf(LeaderTask<T> task) {
        return new WireFormat<>(task::writeResult, in -> task.readResult(in, null));
    }

    @Test
    void everyRpcKeepsItsNumberAndItsProperties() {
        assertThat(DECLARED.values())
                .map(declared -> properties(declared.rpc))
                .containsExactlyInAnyOrderElementsOf(PROPERTIES);
        assertThat(DECLARED).doesNotContainKey(76);
    }

    private static String properties(Rpc<?, ?> rpc) {
        return rpc.number() + " " + rpc.role().name().toLowerCase(Locale.ROOT)
                + (rpc.isEssential() ? " essential" : "")
                + (rpc.isCommand() ? " command" : "")
                + (rpc.changesMembers() ? " members" : "")
                + (rpc.isClientAccessToState() ? " state" : "")
                + (rpc.needsSettledReplica() ? " settled" : "")
                + (rpc.retry() == Rpc.Retry.NEVER ? "" : " " + rpc.retry());
    }

    @Test
    void everyRpcHasARecordedRequestAndResponse() {
        for (boolean isRequest : List.of(true, false)) {
            assertThat(MESSAGES)
                    .filteredOn(message -> message.isRequest == isRequest)
                    .map(Message::number)
                    .containsAll(DECLARED.keySet());
        }
    }

    @Test
    void recordedMessagesKeepTheirValuesAndTheirBytes() throws Exception {
        for (Message message : MESSAGES) {
            int length = message.bytes.length - (message.isRequest ? 0 : UNREAD_BYTES.getOrDefault(message.number, 0));
            assertThat(describe(message.format.decode(message.bytes)))
                    .as("RPC %d", message.number)
                    .isEqualTo(message.value);
            assertThat(HEX.formatHex(reencode(message.format, message.bytes)))
                    .as("RPC %d", message.number)
                    .isEqualTo(HEX.formatHex(message.bytes, 0, length));
        }
    }

    @Test
    void everyRecordAndConstantOfADerivedFormatOccursInARecordedMessage() throws Exception {
        for (Message message : MESSAGES) {
            describe(message.format.decode(message.bytes));
        }
        assertThat(DERIVED)
                .contains(MemberRpcs.Timeout.class)
                .filteredOn(each -> !DESCRIBED.contains(each))
                .isEmpty();
    }

    private static <T> byte[] reencode(WireFormat<T> format, byte[] bytes) throws MalformedException {
        return format.encode(format.decode(bytes));
    }

    /** Names each field with its value, so that swapping two fields of the same type is noticed. */
    private static String describe(Object value) {
        if (value instanceof Enum) {
            DESCRIBED.add(value);
        } else if (value instanceof Record) {
            DESCRIBED.add(value.getClass());
            return Stream.of(value.getClass().getRecordComponents())
                    .map(field -> field.getName() + "=" + describe(valueOf(field, value)))
                    .collect(Collectors.joining(" ", "(", ")"));
        } else if (value instanceof Map<?, ?> map) {
            return map.entrySet().stream()
                    .map(entry -> entry.getKey() + ":" + describe(entry.getValue()))
                    .sorted()
                    .toList()
                    .toString();
        } else if (value instanceof Collection<?> elements) {
            Stream<String> all = elements.stream().map(RpcTest::describe);
            return (value instanceof List ? all : all.sorted()).toList().toString();
        } else if (value instanceof byte[] bytes) {
            return bytes.length + " bytes";
        }
        return value == null || value instanceof Comparable ? String.valueOf(value) : "...";
    }

    private static Object valueOf(RecordComponent field, Object value) {
        try {

            var accessor = field.getAccessor();
            accessor.setAccessible(true);
            return accessor.invoke(value);
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void truncatedMessagesGiveAValueOrARefusal() {

        for (Message message : MESSAGES) {
            for (int length = 0; length < message.bytes.length; length++) {
                isReadable(message.format, Arrays.copyOf(message.bytes, length));
            }
        }
    }

    private static boolean isReadable(WireFormat<?> format, byte[] bytes) {
        try {
            return format.decode(bytes) != null;
        } catch (MalformedException e) {
            return false;
        }
    }

    @Test
    void aTableRefusesUnknownNumbersAndRequestsForAnotherMember() {
        RpcTable table = new RpcTable(1);
        table.on(MemberRpcs.SNAPSHOT, (request, responder) -> responder.answer(request.leftNanos()));
        assertThatThrownBy(() -> table.on(MemberRpcs.SNAPSHOT, (request, responder) -> {}))
                .hasMessageContaining("already");
        assertThat(Stream.of(-1, 0, 22, 76, Integer.MAX_VALUE))
                .allMatch(number -> table.find(number).role() == Rpc.Role.MEMBER);

        assertThat(call(table, 23, "0000000000000005" + "0000000000000001")).isEqualTo("0000000000000005");
        assertThat(call(table, 23, "0000000000000005" + "0000000000000000")).isEqualTo("0000000000000005");
        assertThat(call(table, 23, "0000000000000005")).isEqualTo("0000000000000005");
        assertThat(call(table, 23, "0000000000000005" + "0000000000000002"))
                .isEqualTo("unknown: member 1 listens there");
        assertThat(call(table, 23, "00")).isEqualTo("refused: request of kind 23: leftNanos: unexpected end of input");
        assertThat(call(table, 76, "")).startsWith("refused: request of kind 76: ");
    }

    private static String call(RpcTable table, int number, String request) {
        StringBuilder outcome = new StringBuilder();
        table.handle(0, number, HEX.parseHex(request), new Responder() {
            @Override
            public void answer(byte[] response) {
                outcome.append(HEX.formatHex(response));
            }

            @Override
            public void refuse(String text) {
                outcome.append("refused: ").append(text);
            }

            @Override
            public void unknown(String text) {
                outcome.append("unknown: ").append(text);
            }
        });
        return outcome.toString();
    }
}
