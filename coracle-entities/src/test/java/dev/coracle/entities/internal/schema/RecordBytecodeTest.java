package dev.coracle.entities.internal.schema;

import static org.assertj.core.api.Assertions.assertThat;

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

    @Test
    void validationLeavesAFieldUnchangedAndOtherAssignmentsDoNot() throws IOException {
        assertThat(RecordBytecode.unchangedFields(Compact.class, classFile(Compact.class)))
                .containsOnly("checked", "plain", "required");
        assertThat(RecordBytecode.unchangedFields(Explicit.class, classFile(Explicit.class)))
                .containsOnly("kept");
    }

    @Test
    void eachRecordOnAPathIsChecked() {
        for (String prefix : List.of("optional.", "box.content.content.")) {
            assertThat(RecordBytecode.recordThatMayChange(State.class, prefix + "kept"))
                    .isEmpty();
            assertThat(RecordBytecode.recordThatMayChange(State.class, prefix + "first"))
                    .contains(Explicit.class);
        }
        assertThat(RecordBytecode.recordThatMayChange(State.class, "replaced.kept"))
                .contains(State.class);
    }

    @Test
    void aCorruptClassFileCausesNoException() throws IOException {
        byte[] file = classFile(Compact.class);
        assertThat(RecordBytecode.unchangedFields(Compact.class, Arrays.copyOf(file, 100)))
                .isEmpty();
        for (int seed = 0; seed < file.length; seed++) {
            byte[] corrupt = file.clone();
            corrupt[seed] = (byte) new Random(seed).nextInt();
            Set<String> unchanged = RecordBytecode.unchangedFields(Compact.class, corrupt);
            assertThat(unchanged).as("seed %d", seed).hasSizeLessThan(8);
        }
    }
}
