package dev.coracle.entities.internal.schema;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the fields that a record's canonical constructor and accessors pass through unchanged. Code that is not
 * recognized counts as changing the field. Chapters 4 and 6 of the JVM specification define the class file's format.
 */
public final class RecordBytecode {
    private static final int LDC = 18;
    private static final int LDC_W = 19;
    private static final int ILOAD = 21;
    private static final int ISTORE = 54;
    private static final int IINC = 132;
    private static final int GOTO = 167;
    private static final int TABLESWITCH = 170;
    private static final int LOOKUPSWITCH = 171;
    private static final int GETFIELD = 180;
    private static final int PUTFIELD = 181;
    private static final int INVOKESTATIC = 184;
    private static final int CHECKCAST = 192;
    private static final int WIDE = 196;
    private static final int GOTO_W = 200;

    /** The length of each instruction, by opcode, or 0 if the length varies. */
    private static final String LENGTHS = "1".repeat(16) + "2323322222" + "1".repeat(28) + "22222" + "1".repeat(73)
            + "3" + "1".repeat(20) + "3".repeat(16) + "200111111333333355323113311043355";

    private static final ClassValue<Set<String>> UNCHANGED_FIELDS = new ClassValue<>() {
        @Override
        protected Set<String> computeValue(Class<?> type) {
            try (InputStream file =
                    type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
                return file == null ? Set.of() : unchangedFields(type, file.readAllBytes());
            } catch (IOException unreadable) {
                return Set.of();
            }
        }
    };

    /** The constant pool's strings, and its references as arrays of indexes. */
    private final Object[] constants;

    /** The code of each method, by name and descriptor. */
    private final Map<String, ByteBuffer> methods = new HashMap<>();

    /** Returns a record on a path such as {@code customer.id} whose code may change the stored value, if there is one. */
    public static Optional<Class<?>> recordThatMayChange(Class<?> state, String path) {
        List<Class<?>> owners = List.of(state);
        for (String name : path.split("\\.", -1)) {
            List<Class<?>> next = new ArrayList<>();
            for (Class<?> owner : owners) {
                for (RecordComponent field : owner.getRecordComponents()) {
                    if (field.getName().equals(name)) {
                        if (!UNCHANGED_FIELDS.get(owner).contains(name)) {
                            return Optional.of(owner);
                        }
                        recordsIn(field.getGenericType(), owners).forEach(next::add);
                    }
                }
            }
            owners = next.stream().distinct().toList();
        }
        return Optional.empty();
    }

    /** Returns the records that a type mentions. A type variable may stand for any record of the enclosing type. */
    private static Stream<Class<?>> recordsIn(Type type, List<Class<?>> enclosing) {
        if (type instanceof Class<?> plain) {
            return plain.isRecord() ? Stream.of(plain) : Stream.empty();
        }
        if (type instanceof ParameterizedType generic) {
            return Stream.concat(Stream.of(generic.getRawType()), Stream.of(generic.getActualTypeArguments()))
                    .flatMap(part -> recordsIn(part, enclosing));
        }
        return type instanceof WildcardType wildcard
                ? recordsIn(wildcard.getUpperBounds()[0], enclosing)
                : enclosing.stream();
    }

    static Set<String> unchangedFields(Class<?> record, byte[] classFile) {
        try {
            return new RecordBytecode(new DataInputStream(new ByteArrayInputStream(classFile)))
                    .unchangedOf(record.getRecordComponents());
        } catch (IOException | RuntimeException unknownFormat) {
            return Set.of();
        }
    }

    private RecordBytecode(DataInputStream in) throws IOException {
        in.skipNBytes(8); // The magic number and the version.
        constants = new Object[in.readUnsignedShort()];
        for (int i = 1; i < constants.length; i++) {
            switch (in.readUnsignedByte()) {
                case 1 -> constants[i] = in.readUTF();
                case 7, 8, 16, 19, 20 -> constants[i] = new int[] {in.readUnsignedShort()};
                case 9, 10, 11, 12 -> constants[i] = new int[] {in.readUnsignedShort(), in.readUnsignedShort()};
                case 15 -> in.skipNBytes(3);
                case 3, 4, 17, 18 -> in.skipNBytes(4);
                case 5, 6 -> constants[i++] = in.readLong();
                default -> throw new IOException("unknown type of constant");
            }
        }
        in.skipNBytes(6); // The flags, the class and its superclass.
        in.skipNBytes(2L * in.readUnsignedShort()); // The interfaces.
        readMembers(in); // The fields.
        readMembers(in); // The methods.
    }

    private void readMembers(DataInputStream in) throws IOException {
        for (int members = in.readUnsignedShort(); members > 0; members--) {
            in.skipNBytes(2);
            String signature = (String) constants[in.readUnsignedShort()] + constants[in.readUnsignedShort()];
            for (int attributes = in.readUnsignedShort(); attributes > 0; attributes--) {
                boolean isCode = "Code".equals(constants[in.readUnsignedShort()]);
                ByteBuffer attribute = ByteBuffer.wrap(in.readNBytes(in.readInt()));
                if (isCode) {
                    methods.put(signature, attribute.slice(8, attribute.getInt(4)));
                }
            }
        }
    }

    private Set<String> unchangedOf(RecordComponent[] fields) {
        Class<?>[] types = Stream.of(fields).map(RecordComponent::getType).toArray(Class<?>[]::new);
        String constructor = "<init>" + MethodType.methodType(void.class, types).descriptorString();
        Set<String> unchanged = new HashSet<>();
        int slot = 1;
        for (RecordComponent field : fields) {
            String accessor = field.getName() + "()" + field.getType().descriptorString();
            // Remove each assignment of the parameter itself, which may have passed through requireNonNull.
            String rest = outline(constructor, field, slot).replaceAll("L(C?N)?W", ".");
            if (!rest.contains("W") && outline(accessor, field, 0).equals("LG.")) {
                unchanged.add(field.getName());
            }
            slot += field.getType() == long.class || field.getType() == double.class ? 2 : 1;
        }
        return unchanged;
    }

    /**
     * Returns a letter for each instruction of a method, except for casts. L loads the variable in the slot, W writes
     * that variable or the field, G gets the field, C loads a constant, and N calls {@code requireNonNull}. A dot is any
     * other instruction, or a point at which branches merge.
     */
    private String outline(String method, RecordComponent field, int slot) {
        ByteBuffer code = Objects.requireNonNull(methods.get(method));
        String member = field.getDeclaringRecord().getName().replace('.', '/') + "." + field.getName();
        Set<Integer> merges = new HashSet<>();
        StringBuilder outline = new StringBuilder();
        for (int at = 0; at < code.limit(); at += Math.max(1, lengthAt(code, at))) {
            int opcode = code.get(at) & 0xFF;
            if (opcode == GOTO || opcode == GOTO_W) {
                merges.add(at + (opcode == GOTO ? code.getShort(at + 1) : code.getInt(at + 1)));
            }
            String letter = switch (opcode) {
                case CHECKCAST -> "";
                case LDC, LDC_W -> "C";
                case GETFIELD -> memberAt(code, at).equals(member) ? "G" : ".";
                case PUTFIELD -> memberAt(code, at).equals(member) ? "W" : ".";
                case INVOKESTATIC -> memberAt(code, at).equals("java/util/Objects.requireNonNull") ? "N" : ".";
                case IINC -> (code.get(at + 1) & 0xFF) == slot ? ".W" : ".";
                case WIDE -> code.getChar(at + 2) == slot ? ".W" : ".";
                default -> slotAt(code, at, ILOAD) == slot ? "L" : slotAt(code, at, ISTORE) == slot ? "W" : ".";
            };
            outline.append(merges.contains(at) ? "." : "").append(letter);
        }
        return outline.toString();
    }

    /** Returns the slot that a load or store uses, or -1. Each has five opcodes with an operand, and then 20 without. */
    private static int slotAt(ByteBuffer code, int at, int firstOpcode) {
        int variant = (code.get(at) & 0xFF) - firstOpcode;
        if (variant < 0 || variant >= 25) {
            return -1;
        }
        return variant < 5 ? code.get(at + 1) & 0xFF : (variant - 5) % 4;
    }

    private String memberAt(ByteBuffer code, int at) {
        int[] member = (int[]) constants[code.getChar(at + 1)];
        return constants[((int[]) constants[member[0]])[0]] + "." + constants[((int[]) constants[member[1]])[0]];
    }

    private static int lengthAt(ByteBuffer code, int at) {
        int opcode = code.get(at) & 0xFF;
        int aligned = (at + 4) & ~3;
        return switch (opcode) {
            case TABLESWITCH -> aligned - at + 16 + 4 * (code.getInt(aligned + 8) - code.getInt(aligned + 4));
            case LOOKUPSWITCH -> aligned - at + 8 + 8 * code.getInt(aligned + 4);
            case WIDE -> (code.get(at + 1) & 0xFF) == IINC ? 6 : 4;
            default -> LENGTHS.charAt(opcode) - '0';
        };
    }
}
