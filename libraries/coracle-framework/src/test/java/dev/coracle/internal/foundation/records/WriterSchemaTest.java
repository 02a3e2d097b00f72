package dev.coracle.internal.foundation.records;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class WriterSchemaTest {
    private static final String STORED =
            "01ae64f06d0303020f73746f726564206170702e526f77030a636f6d706c65746520060504077265636f726404526f7703030663"
                    + "656e747302030a2d637573746f6d65720403056c6f6e67056c6f6e6703056c6f6e67056c6f6e670305566f696405566f6964";

    interface First {
        record Row(long cents, long customer) {}
    }

    interface Shortened {
        record Row(long cents) {}
    }

    interface Reused {
        record Row(long cents, long refund) {}
    }

    private static CodecSchema row(Class<?> type) {
        return ClassSchemas.of(List.of(type)).withNames(name -> "app.Row");
    }

    private static WriterSchema shortened() {
        return WriterSchema.UNKNOWN
                .withComplete(true)
                .plusStored(row(First.Row.class))
                .plusStored(row(Shortened.Row.class));
    }

    @Test
    void storedClassesKeepTheirBytes() {
        assertThat(HexFormat.of().formatHex(shortened().encode())).isEqualTo(STORED);
    }

    @Test
    void aRemovedFieldKeepsItsPosition() {
        WriterSchema decoded = WriterSchema.decode(HexFormat.of().parseHex(STORED));

        assertThat(decoded.isComplete()).isTrue();
        assertThat(SchemaChanges.of(decoded.stored(), row(First.Row.class)).list())
                .isEmpty();
        assertThat(SchemaChanges.of(decoded.stored(), row(Reused.Row.class)).text())
                .isEqualTo("Row.refund is in the place of the removed customer");
    }

    @Test
    void mergingTheSameClassesAgainChangesNothing() {
        WriterSchema schema = shortened();

        assertThat(schema.plusStored(schema.stored())).isEqualTo(schema);
    }
}
