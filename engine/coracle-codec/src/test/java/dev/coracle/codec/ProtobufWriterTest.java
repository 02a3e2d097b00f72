package dev.coracle.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.google.protobuf.CodedOutputStream;
import dev.coracle.codec.internal.Presence;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.ProtobufOutput;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.codec.internal.ProtobufWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares Coracle's protobuf writer with Google's. */
class ProtobufWriterTest {
    private static final long SEED = Long.getLong("coracle.seed", 20_270_108);

    /** Characters of one to three bytes in UTF-8, and surrogates, which may or may not form pairs. */
    private static final String CHARACTERS = "a\0é€\ud83d\ude00";

    private final Random random = new Random(SEED);

    private interface Writes<T> {
        void to(T out) throws IOException;
    }

    /** One field, as each of the two writers writes it. */
    private record Field(Writes<ProtobufWriter> ours, Writes<CodedOutputStream> reference) {}

    private static final class FieldsCodec extends ProtobufCodec<List<Field>> {
        FieldsCodec(Presence presence) {
            super(presence);
        }

        @Override
        protected void write(List<Field> fields, ProtobufWriter out) throws IOException {
            for (Field field : fields) {
                field.ours.to(out);
            }
        }

        @Override
        protected List<Field> read(ProtobufReader in) {
            throw new UnsupportedOperationException();
        }
    }

    @ParameterizedTest
    @EnumSource
    void writesTheSameBytesToArraysAndStreams(Presence presence) throws IOException {
        System.out.println("seed " + SEED);
        FieldsCodec codec = new FieldsCodec(presence);
        for (int round = 0; round < 500; round++) {
            List<Field> fields = fields(presence, 2);
            byte[] expected = reference(fields);
            assertThat(codec.encode(fields)).as("round %d", round).isEqualTo(expected);

            ByteArrayOutputStream stream = new ByteArrayOutputStream();
            ProtobufOutput out = ProtobufOutput.of(stream, (int) bits(10));
            codec.measure(fields).writeTo(out);
            assertThat(out.writtenBytes()).isEqualTo(expected.length);
            out.flush();
            assertThat(stream.toByteArray()).as("round %d", round).isEqualTo(expected);
        }
    }

    @Test
    void measuresVarintsAtEveryPowerOfTwo() {
        for (int shift = 0; shift < Long.SIZE; shift++) {
            for (long value : new long[] {(1L << shift) - 1, 1L << shift, -1L << shift}) {
                assertThat(ProtobufOutput.varintSize(value)).isEqualTo(CodedOutputStream.computeUInt64SizeNoTag(value));
            }
        }
    }

    @Test
    void failsInsteadOfWritingBeyondTheGivenLength() {
        byte[] array = new byte[2];
        assertThatIOException().isThrownBy(() -> ProtobufOutput.of(array, 1).varint(128));
        assertThatIOException().isThrownBy(() -> ProtobufOutput.of(array, 1).write(new byte[] {1, 1}));
        assertThat(array[1]).isZero();
    }

    private static byte[] reference(List<Field> fields) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        for (Field field : fields) {
            field.reference.to(out);
        }
        out.flush();
        return bytes.toByteArray();
    }

    private List<Field> fields(Presence presence, int depth) {
        return Stream.generate(() -> field(presence, depth))
                .limit(random.nextInt(8))
                .toList();
    }

    private Field field(Presence presence, int depth) {
        int number = (int) Math.max(1, bits(29));
        long value = bits(64);
        byte[] bytes = new byte[(int) bits(15)];
        random.nextBytes(bytes);
        int length = bytes.length;
        int from = random.nextInt(length + 1);
        return switch (random.nextInt(depth == 0 ? 6 : 7)) {
            case 0 ->
                scalar(presence, value == 0, out -> out.int64(number, value), out -> out.writeInt64(number, value));
            case 1 ->
                scalar(
                        presence,
                        length == 0,
                        out -> out.bytes(number, bytes),
                        out -> out.writeByteArray(number, bytes));
            case 2 ->
                scalar(
                        presence,
                        from == length,
                        out -> out.bytes(number, bytes, from, length - from),
                        out -> out.writeByteArray(number, bytes, from, length - from));
            case 3 ->
                scalar(
                        presence,
                        length == 0,
                        out -> out.bytes(number, bytes, length, ProtobufWriterTest::copy),
                        out -> out.writeByteArray(number, bytes));
            case 4 -> {
                String text = text();
                yield scalar(
                        presence,
                        text.isEmpty(),
                        out -> out.string(number, text),
                        out -> out.writeString(number, text));
            }
            case 5 -> repeated(presence, number, List.of(value, bits(64), bits(64)));
            default -> {
                Presence inner = random.nextBoolean() ? Presence.EXPLICIT : Presence.IMPLICIT;
                List<Field> nested = fields(inner, depth - 1);
                yield new Field(
                        out -> out.message(number, new FieldsCodec(inner), nested),
                        out -> out.writeByteArray(number, reference(nested)));
            }
        };
    }

    private static Field scalar(
            Presence presence, boolean isDefault, Writes<ProtobufWriter> ours, Writes<CodedOutputStream> reference) {
        return new Field(ours, isDefault && presence == Presence.IMPLICIT ? out -> {} : reference);
    }

    private static Field repeated(Presence presence, int number, List<Long> values) {
        return new Field(out -> out.uint64s(number, values), out -> {
            if (presence == Presence.IMPLICIT) {
                out.writeTag(number, 2);
                out.writeUInt32NoTag(values.stream()
                        .mapToInt(CodedOutputStream::computeUInt64SizeNoTag)
                        .sum());
            }
            for (long value : values) {
                if (presence == Presence.EXPLICIT) {
                    out.writeTag(number, 0);
                }
                out.writeUInt64NoTag(value);
            }
        });
    }

    private static void copy(byte[] value, int offset, int length, byte[] target, int targetOffset) {
        System.arraycopy(value, offset, target, targetOffset, length);
    }

    private String text() {
        StringBuilder text = new StringBuilder();
        random.ints(bits(7), 0, CHARACTERS.length()).forEach(index -> text.append(CHARACTERS.charAt(index)));
        return text.toString();
    }

    /** Returns a number of up to {@code most} bits, so that short and long varints are equally likely. */
    private long bits(int most) {
        int count = random.nextInt(most + 1);
        return count == 0 ? 0 : random.nextLong() >>> (Long.SIZE - count);
    }
}
