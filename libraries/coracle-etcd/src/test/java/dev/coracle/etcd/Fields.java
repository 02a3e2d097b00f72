package dev.coracle.etcd;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import java.util.List;

/** A protobuf message without a schema, read and written by protobuf's own library and not by the code under test. */
record Fields(UnknownFieldSet set) {
    /** From pairs of a field's number and its value: a number, a truth value, a text or another message. */
    static Fields of(Object... pairs) {
        UnknownFieldSet.Builder set = UnknownFieldSet.newBuilder();
        for (int i = 0; i < pairs.length; i += 2) {
            UnknownFieldSet.Field.Builder field = UnknownFieldSet.Field.newBuilder();
            Object value = pairs[i + 1];
            if (value instanceof Number number) {
                field.addVarint(number.longValue());
            } else if (value instanceof Boolean flag) {
                field.addVarint(flag ? 1 : 0);
            } else if (value instanceof Fields inner) {
                field.addLengthDelimited(inner.set.toByteString());
            } else {
                field.addLengthDelimited(ByteString.copyFromUtf8((String) value));
            }
            set.mergeField((Integer) pairs[i], field.build());
        }
        return new Fields(set.build());
    }

    static Fields parse(byte[] bytes) {
        try {
            return new Fields(UnknownFieldSet.parseFrom(bytes));
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    byte[] bytes() {
        return set.toByteArray();
    }

    long number(int field) {
        List<Long> values = set.getField(field).getVarintList();
        return values.isEmpty() ? 0 : values.get(0);
    }

    boolean flag(int field) {
        return number(field) != 0;
    }

    String text(int field) {
        return set.getField(field).getLengthDelimitedList().get(0).toStringUtf8();
    }

    List<Fields> messages(int field) {
        return set.getField(field).getLengthDelimitedList().stream()
                .map(bytes -> parse(bytes.toByteArray()))
                .toList();
    }

    Fields message(int field) {
        return messages(field).get(0);
    }

    /** The revision in the header of a response. */
    long revision() {
        return message(1).number(3);
    }
}
