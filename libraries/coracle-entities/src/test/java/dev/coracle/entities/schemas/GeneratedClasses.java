package dev.coracle.entities.schemas;

import static net.bytebuddy.jar.asm.Opcodes.AASTORE;
import static net.bytebuddy.jar.asm.Opcodes.ACC_ABSTRACT;
import static net.bytebuddy.jar.asm.Opcodes.ACC_ENUM;
import static net.bytebuddy.jar.asm.Opcodes.ACC_FINAL;
import static net.bytebuddy.jar.asm.Opcodes.ACC_INTERFACE;
import static net.bytebuddy.jar.asm.Opcodes.ACC_PRIVATE;
import static net.bytebuddy.jar.asm.Opcodes.ACC_PUBLIC;
import static net.bytebuddy.jar.asm.Opcodes.ACC_RECORD;
import static net.bytebuddy.jar.asm.Opcodes.ACC_STATIC;
import static net.bytebuddy.jar.asm.Opcodes.ALOAD;
import static net.bytebuddy.jar.asm.Opcodes.ANEWARRAY;
import static net.bytebuddy.jar.asm.Opcodes.ARETURN;
import static net.bytebuddy.jar.asm.Opcodes.DUP;
import static net.bytebuddy.jar.asm.Opcodes.GETFIELD;
import static net.bytebuddy.jar.asm.Opcodes.ILOAD;
import static net.bytebuddy.jar.asm.Opcodes.INVOKESPECIAL;
import static net.bytebuddy.jar.asm.Opcodes.IRETURN;
import static net.bytebuddy.jar.asm.Opcodes.NEW;
import static net.bytebuddy.jar.asm.Opcodes.PUTFIELD;
import static net.bytebuddy.jar.asm.Opcodes.RETURN;
import static net.bytebuddy.jar.asm.Opcodes.V17;

import dev.coracle.entities.SchemaRevision;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import net.bytebuddy.jar.asm.ClassWriter;
import net.bytebuddy.jar.asm.MethodVisitor;
import net.bytebuddy.jar.asm.Type;

/** Defines records, enums and sealed interfaces without a compiler. Types are given as JVM signatures. */
class GeneratedClasses extends ClassLoader {
    private final Map<String, ClassWriter> classes = new HashMap<>();

    GeneratedClasses() {
        super(GeneratedClasses.class.getClassLoader());
    }

    @SuppressWarnings("unchecked")
    <T> Class<T> get(String name) {
        try {
            return (Class<T>) loadClass(name);
        } catch (ClassNotFoundException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        ClassWriter writer = classes.remove(name);
        if (writer == null) {
            return super.loadClass(name, resolve);
        }
        byte[] bytes = writer.toByteArray();
        return defineClass(name, bytes, 0, bytes.length);
    }

    void addSealedInterface(String name, List<String> permitted) {
        permitted.forEach(
                add(name, ACC_INTERFACE | ACC_ABSTRACT, "java/lang/Object", List.of())::visitPermittedSubclass);
    }

    void addRecord(String name, Map<String, String> fields, String... interfaces) {
        ClassWriter writer = add(name, ACC_FINAL | ACC_RECORD, "java/lang/Record", List.of(interfaces));
        MethodVisitor constructor = writer.visitMethod(
                ACC_PUBLIC, "<init>", "(" + erase(String.join("", fields.values())) + ")V", null, null);
        constructor.visitVarInsn(ALOAD, 0);
        constructor.visitMethodInsn(INVOKESPECIAL, "java/lang/Record", "<init>", "()V", false);
        int slot = 1;
        for (Map.Entry<String, String> field : fields.entrySet()) {
            String erased = erase(field.getValue());
            Type type = Type.getType(erased);
            writer.visitRecordComponent(
                    field.getKey(), erased, erased.equals(field.getValue()) ? null : field.getValue());
            writer.visitField(ACC_PRIVATE | ACC_FINAL, field.getKey(), erased, null, null);
            constructor.visitVarInsn(ALOAD, 0);
            constructor.visitVarInsn(type.getOpcode(ILOAD), slot);
            constructor.visitFieldInsn(PUTFIELD, name, field.getKey(), erased);
            slot += type.getSize();
            MethodVisitor accessor = writer.visitMethod(ACC_PUBLIC, field.getKey(), "()" + erased, null, null);
            accessor.visitVarInsn(ALOAD, 0);
            accessor.visitFieldInsn(GETFIELD, name, field.getKey(), erased);
            finish(accessor, type.getOpcode(IRETURN));
        }
        finish(constructor, RETURN);
    }

    /** Adds an enum for use by reflection, which calls {@code values()} only once. */
    void addEnum(String name, List<String> constants) {
        String parameters = "(Ljava/lang/String;I)V";
        ClassWriter writer = add(name, ACC_FINAL | ACC_ENUM, "java/lang/Enum", List.of());
        MethodVisitor constructor = writer.visitMethod(ACC_PRIVATE, "<init>", parameters, null, null);
        constructor.visitVarInsn(ALOAD, 0);
        constructor.visitVarInsn(ALOAD, 1);
        constructor.visitVarInsn(ILOAD, 2);
        constructor.visitMethodInsn(INVOKESPECIAL, "java/lang/Enum", "<init>", parameters, false);
        finish(constructor, RETURN);
        MethodVisitor values = writer.visitMethod(ACC_PUBLIC | ACC_STATIC, "values", "()[L" + name + ";", null, null);
        values.visitLdcInsn(constants.size());
        values.visitTypeInsn(ANEWARRAY, name);
        for (int i = 0; i < constants.size(); i++) {
            values.visitInsn(DUP);
            values.visitLdcInsn(i);
            values.visitTypeInsn(NEW, name);
            values.visitInsn(DUP);
            values.visitLdcInsn(constants.get(i));
            values.visitLdcInsn(i);
            values.visitMethodInsn(INVOKESPECIAL, name, "<init>", parameters, false);
            values.visitInsn(AASTORE);
        }
        finish(values, ARETURN);
    }

    void setRevision(String name, int revision) {
        var annotation = classes.get(name).visitAnnotation(Type.getDescriptor(SchemaRevision.class), true);
        annotation.visit("value", revision);
        annotation.visitEnd();
    }

    private ClassWriter add(String name, int flags, String parent, List<String> interfaces) {
        ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
        writer.visit(
                V17,
                ACC_PUBLIC | flags,
                name,
                "L" + parent + ";" + String.join("", interfaces),
                parent,
                interfaces.stream()
                        .map(each -> Type.getType(erase(each)).getInternalName())
                        .toArray(String[]::new));
        classes.put(name, writer);
        return writer;
    }

    private static void finish(MethodVisitor method, int returnOpcode) {
        method.visitInsn(returnOpcode);
        method.visitMaxs(0, 0);
    }

    private static String erase(String signature) {
        return signature.replaceAll("<[^>]*>", "");
    }
}
