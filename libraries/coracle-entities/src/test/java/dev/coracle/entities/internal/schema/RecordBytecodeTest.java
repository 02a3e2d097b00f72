package dev.coracle.entities.internal.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RecordBytecodeTest {
    @SuppressWarnings("SelfAssignment") // Applications use this idiom.
    record Compact(
            long checked,
            String trimmed,
            double plain,
            String required,
            String defaulted,
            int small,
            int large,
            String masked) {
        Compact {
            Objects.checkIndex(checked, 1L << 40);
            trimmed = switch (trimmed) {
                case "a", "b", "zebra" -> trimmed.trim();
                case "c" -> "d";
                default -> trimmed;
            };
            required = Objects.requireNonNull(required, "required");
            defaulted = defaulted == null ? "none" : defaulted;
            small++;
            large += 1000;
        }

        @Override
        public String masked() {
            return masked.trim();
        }
    }

    record Explicit(String kept, String first, String second, String defaulted) {
        Explicit(String kept, String first, String second, String defaulted) {
            this.kept = Objects.requireNonNull(kept);
            this.first = second;
            this.second = first;
            this.defaulted = Objects.requireNonNull(defaulted == null ? "none" : defaulted);
        }
    }

    record Box<T>(T content) {}

    record State(Optional<? extends Explicit> optional, Box<Box<Explicit>> box, Explicit replaced) {
        State {
            replaced = box.content.content;
        }
    }

    private static byte[] classFile(Class<?> type) throws IOException {
        try (InputStream in = type.getResourceAsStream("RecordBytecodeTest$" + type.getSimpleName() + ".class")) {
            return in.readAllBytes();
        }
    }

    private static Set<String> unchangedFields(Class<?> type, byte[] classFile) {
        return RecordBytecode.inspect(type, new ByteArrayInputStream(classFile)).unchanged();
    }

    @Test
    void aClassFileThatIsMissingOrTooNewIsNamedAsTheReason() throws IOException {
        byte[] future = classFile(Compact.class);
        future[7] = 127;
        RecordBytecode.Finding finding = RecordBytecode.inspect(Compact.class, new ByteArrayInputStream(future));
        assertThat(finding.unchanged()).isEmpty();
        assertThat(finding.reason()).contains("Compact", "version 127", "upgrade org.ow2.asm:asm");
        assertThat(RecordBytecode.inspect(Compact.class, null).reason()).contains("class file cannot be read");
    }

    @Test
    void validationLeavesAFieldUnchangedAndOtherAssignmentsDoNot() throws IOException {
        assertThat(unchangedFields(Compact.class, classFile(Compact.class)))
                .containsOnly("checked", "plain", "required");
        assertThat(unchangedFields(Explicit.class, classFile(Explicit.class))).containsOnly("kept");
    }

    @Test
    void eachRecordOnAPathIsChecked() {
        for (String prefix : List.of("optional.", "box.content.content.")) {
            assertThat(RecordBytecode.whyMayChange(State.class, prefix + "kept"))
                    .isEmpty();
            assertThat(RecordBytecode.whyMayChange(State.class, prefix + "first"))
                    .get(STRING)
                    .contains("accessor of Explicit may change");
        }
        assertThat(RecordBytecode.whyMayChange(State.class, "replaced.kept"))
                .get(STRING)
                .contains("accessor of State may change");
    }

    @Test
    void aCorruptClassFileCausesNoException() throws IOException {
        byte[] file = classFile(Compact.class);
        assertThat(unchangedFields(Compact.class, Arrays.copyOf(file, 100))).isEmpty();
        for (int seed = 0; seed < file.length; seed++) {
            byte[] corrupt = file.clone();
            corrupt[seed] = (byte) new Random(seed).nextInt();
            Set<String> unchanged = unchangedFields(Compact.class, corrupt);
            assertThat(unchanged).as("seed %d", seed).hasSizeLessThan(8);
        }
    }
}
