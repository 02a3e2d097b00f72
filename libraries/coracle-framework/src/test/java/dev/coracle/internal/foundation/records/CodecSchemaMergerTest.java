package dev.coracle.internal.foundation.records;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class CodecSchemaMergerTest {
    enum Color {
        RED
    }

    record First(List<First> children, Color color) {}

    record Second(List<Second> children, Color color, String note) {}

    record Third(List<Third> children, Color color, String email) {}

    sealed interface Both {
        record Keep() implements Both {}

        record Fee(long cents) implements Both {}
    }

    sealed interface One {
        record Keep() implements One {}
    }

    sealed interface Further {
        record Keep() implements Further {}

        record Close() implements Further {}
    }

    sealed interface Reused {
        record Keep() implements Reused {}

        record Fee(String name) implements Reused {}
    }

    private static CodecSchema shape(Class<?> type) {
        return new CodecSchemaBuilder()
                .add("rows", type == null ? null : new GenericTypeValueCodec(type))
                .build();
    }

    private static List<String> changes(Class<?> first, Class<?> second, Class<?> third) {
        CodecSchema union = CodecSchemaMerger.of(shape(first), shape(second));
        assertThat(CodecSchemaMerger.of(union, shape(second))).isEqualTo(union);
        assertThat(SchemaCompatibilityChecker.forbidden(union, shape(first))).isEmpty();
        assertThat(SchemaCompatibilityChecker.forbidden(union, shape(second))).isEmpty();
        return SchemaCompatibilityChecker.forbidden(union, shape(third)).stream()
                .map(SchemaCompatibilityChecker.Change::text)
                .toList();
    }

    @Test
    void aRemovedFieldMayReturnOnlyUnchanged() {
        assertThat(changes(Second.class, First.class, Third.class))
                .containsExactly("Third.email is in the place of the removed note");
        assertThat(changes(Second.class, null, Long.class)).containsExactly("rows changed from record Second to Long");
        assertThat(changes(Both.class, One.class, Reused.class))
                .containsExactly("Fee.name changed from long to String");
    }

    @Test
    void otherChangesStayAllowed() {
        assertThat(changes(First.class, First.class, Third.class)).isEmpty();
        assertThat(changes(Both.class, One.class, Further.class)).isEmpty();
    }

    /** The fixture has a removed component, a removed case and a removed codec. */
    @Test
    void removedPartsKeepTheirBytes() throws IOException {
        CodecSchema union = CodecSchemaMerger.of(
                new CodecSchemaBuilder()
                        .add("rows", new GenericTypeValueCodec(Second.class))
                        .add("requests", new GenericTypeValueCodec(Both.class))
                        .add("table", new GenericTypeValueCodec(Long.class))
                        .build(),
                new CodecSchemaBuilder()
                        .add("rows", new GenericTypeValueCodec(First.class))
                        .add("requests", new GenericTypeValueCodec(One.class))
                        .build());
        byte[] fixture = Files.readAllBytes(Path.of("src/test/resources/shape-removed-1"));

        assertThat(union.encode()).isEqualTo(fixture);
        assertThat(CodecSchema.decode(fixture)).isEqualTo(union);
    }
}
