package dev.coracle.etcd;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import dev.coracle.etcd.internal.json.EtcdMessageSchemas;
import dev.coracle.etcd.internal.json.JsonToProtobufTranslator;
import dev.coracle.store.Store;
import io.etcd.jetcd.api.CampaignRequest;
import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Compares the gateway with gRPC. The names and types of all fields come from jetcd's copy of etcd's protocol. */
@Timeout(120)
@Tag("slow")
class JsonAndGrpcTest {
    private static final long SEED = Long.getLong("seed", 1);

    /** Methods and their paths. Those that are named twice are called more often. */
    private static final List<String> CALLS = List.of(
            "Range kv/range",
            "Put kv/put",
            "Put kv/put",
            "DeleteRange kv/deleterange",
            "Txn kv/txn",
            "Txn kv/txn",
            "LeaseGrant lease/grant",
            "LeaseGrant lease/grant",
            "LeaseRevoke lease/revoke",
            "LeaseTimeToLive lease/timetolive",
            "Campaign election/campaign",
            "Proclaim election/proclaim",
            "Leader election/leader",
            "Resign election/resign",
            "Alarm maintenance/alarm",
            "Defragment maintenance/defragment");

    private final Random random = new Random(SEED);

    @Test
    void twoStoresGiveTheSameAnswers() throws Exception {
        System.out.println("seed " + SEED);
        try (Store first = Members.found();
                Store second = Members.found();
                EtcdServer byGrpc = EtcdServer.builder(Members.ANY_PORT).start(first);
                EtcdServer byJson = EtcdServer.builder(Members.ANY_PORT).start(second);
                RawClient grpc = new RawClient(byGrpc);
                RawHttp http = new RawHttp(byJson)) {
            for (int i = 0; i < 500; i++) {
                String[] call = CALLS.get(random.nextInt(CALLS.size())).split(" ", 2);
                MethodDescriptor method = method(call[0]);
                compare(method, "/v3/" + call[1], request(method, i), grpc, http);
            }
            compareHistories(grpc, http);
        }
    }

    private static MethodDescriptor method(String name) {
        return Stream.of(TxnRequest.getDescriptor(), CampaignRequest.getDescriptor())
                .flatMap(message -> message.getFile().getServices().stream())
                .flatMap(service -> service.getMethods().stream())
                .filter(method -> method.getName().equals(name))
                .findFirst()
                .orElseThrow();
    }

    /** No lease expires or gets a random id, and no campaign waits. */
    private Message request(MethodDescriptor method, int number) {
        return switch (method.getName()) {
            case "LeaseGrant" ->
                LeaseGrantRequest.newBuilder()
                        .setID(1 + random.nextInt(3))
                        .setTTL(600)
                        .build();
            case "Campaign" ->
                CampaignRequest.newBuilder()
                        .setName(ByteString.copyFromUtf8("e" + number))
                        .setLease(1 + random.nextInt(3))
                        .setValue(bytes())
                        .build();
            default -> message(method.getInputType(), 0);
        };
    }

    private void compare(MethodDescriptor method, String path, Message request, RawClient grpc, RawHttp http)
            throws IOException {
        String body = json(request, true).toString();
        RawHttp.Answer answer = http.post(path, body);
        Object expected = grpc.open(method.getService().getFullName() + "/" + method.getName())
                .sendBytes(request.toByteArray())
                .halfClose()
                .take();
        Object actual = answer.status() == 200
                ? comparable(answer.json())
                : Status.fromCodeValue(answer.json().get("code").getAsInt()).getCode() + ": "
                        + answer.json().get("message").getAsString();
        assertThat(actual)
                .as("seed %d: %s %s", SEED, path, body)
                .isEqualTo(expected instanceof Fields fields ? comparable(method.getOutputType(), fields) : expected);
    }

    private void compareHistories(RawClient grpc, RawHttp http) throws IOException {
        ByteString all = ByteString.copyFrom(new byte[1]);
        Message request = WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(all)
                        .setRangeEnd(all)
                        .setStartRevision(1)
                        .setPrevKv(true))
                .build();
        RawClient.Exchange watch = grpc.open(RawClient.WATCH).sendBytes(request.toByteArray());
        http.post("/v3/watch", json(request, true).toString());
        for (String part : List.of("created", "DELETE")) {
            assertThat(comparable(http.result()))
                    .isEqualTo(comparable(WatchResponse.getDescriptor(), watch.next()))
                    .contains(part);
        }
    }

    private String comparable(Descriptor type, Fields response) throws IOException {
        return comparable(json(DynamicMessage.parseFrom(type, response.bytes()), false));
    }

    /** Leaves out the digits in which two stores differ. */
    private static String comparable(JsonElement response) {
        return response.toString().replaceAll("(\"(?:cluster_id|member_id|raft_term|TTL)\":\")\\d+", "$1");
    }

    @Test
    void aDamagedRequestIsRefusedOrBecomesAValidMessage() throws IOException {
        System.out.println("seed " + SEED);
        List<String> splinters = List.of(
                "{", "}", "[", "]", "\"", "\\", "\\u", ",", ":", "-", "e9", "null", "\0", "\377", "{}", "9".repeat(20));
        for (int i = 0; i < 3_000; i++) {
            Message request = message(TxnRequest.getDescriptor(), 0);
            StringBuilder text = new StringBuilder(json(request, true).toString());
            assertThat(parse(text)).as("seed %d: %s", SEED, text).isEqualTo(request);
            int at = random.nextInt(text.length());
            text.replace(
                    at,
                    at + random.nextInt(8),
                    random.nextBoolean() ? "" : splinters.get(random.nextInt(splinters.size())));
            try {
                parse(text);
            } catch (StatusRuntimeException e) {
                assertThat(e).as("seed %d: %s", SEED, text).hasMessageStartingWith("INVALID_ARGUMENT");
            }
        }
    }

    private static Message parse(CharSequence text) throws IOException {
        byte[] body = text.toString().getBytes(ISO_8859_1);
        return DynamicMessage.parseFrom(
                TxnRequest.getDescriptor(),
                new JsonToProtobufTranslator(EtcdMessageSchemas.TXN, body, body.length).next());
    }

    private Message message(Descriptor type, int depth) {
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        for (FieldDescriptor field : type.getFields()) {
            if (field.isRepeated()) {
                for (int left = depth < 4 ? random.nextInt(3) : 0; left > 0; left--) {
                    message.addRepeatedField(field, value(field, depth));
                }
            } else if (field.getName().equals("key")
                    || random.nextInt(field.getContainingOneof() == null ? 4 : 2) == 0) {
                message.setField(field, value(field, depth));
            }
        }
        return message.build();
    }

    private Object value(FieldDescriptor field, int depth) {
        return switch (field.getJavaType()) {
            case MESSAGE -> message(field.getMessageType(), depth + 1);
            case BYTE_STRING -> bytes();
            case BOOLEAN -> random.nextBoolean();
            case ENUM ->
                field.getEnumType()
                        .getValues()
                        .get(random.nextInt(field.getEnumType().getValues().size()));
            default -> random.nextInt(10) == 0 ? random.nextLong() : (long) random.nextInt(4);
        };
    }

    /** One of a few keys, which use the last digits of base64 and each length of its padding. */
    private ByteString bytes() {
        return ByteString.copyFrom("\373\377\376".repeat(2).substring(random.nextInt(7)), ISO_8859_1);
    }

    /** @param varied whether it chooses among the forms that a client may send, or writes as a server does */
    private JsonElement json(Object value, boolean varied) {
        boolean other = varied && random.nextBoolean();
        if (value instanceof Message message) {
            JsonObject object = new JsonObject();
            message.getAllFields()
                    .forEach((field, inner) -> object.add(
                            other ? field.getJsonName() : field.getName(),
                            field.getType() == FieldDescriptor.Type.UINT64
                                    ? new JsonPrimitive(Long.toUnsignedString((Long) inner))
                                    : json(inner, varied)));
            return object;
        } else if (value instanceof List<?> list) {
            JsonArray array = new JsonArray();
            list.forEach(element -> array.add(json(element, varied)));
            return array;
        } else if (value instanceof ByteString bytes) {
            return new JsonPrimitive((other ? Base64.getUrlEncoder().withoutPadding() : Base64.getEncoder())
                    .encodeToString(bytes.toByteArray()));
        } else if (value instanceof EnumValueDescriptor constant) {
            return other ? new JsonPrimitive(constant.getNumber()) : new JsonPrimitive(constant.getName());
        } else if (value instanceof Boolean flag) {
            return new JsonPrimitive(flag);
        }
        return other ? new JsonPrimitive((Long) value) : new JsonPrimitive(value.toString());
    }
}
