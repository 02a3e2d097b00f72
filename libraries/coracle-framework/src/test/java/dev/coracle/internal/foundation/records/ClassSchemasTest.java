package dev.coracle.internal.foundation.records;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URL;
import java.net.URLClassLoader;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ClassSchemasTest {
    record Session(long id, long expires) {}

    record Invoice(long cents, long id) {}

    record Swapped(long expires, long id) {}

    record Inserted(long id, long user, long expires) {}

    interface Next {
        record Session(long user, long id, long expires) {}
    }

    private static final CodecSchema EXISTING = ClassSchemas.of(List.of(Session.class));
    private static final CodecSchema DELETED = EXISTING.withNames(name -> "app.Session");

    private static boolean refuses(WriterSchema writer, Class<?> reader, boolean decoding) {
        return !ClassSchemas.compare(writer, List.of(reader), Set.of(), decoding, Map.of(), null)
                .changes()
                .isEmpty();
    }

    private static WriterSchema rows(CodecSchema classes, boolean isComplete) {
        return WriterSchema.UNKNOWN.plusStored(classes).withComplete(isComplete);
    }

    @Test
    void aNewClassMayShareAFieldWithADeletedOne() {
        assertThat(refuses(rows(DELETED, true), Invoice.class, false)).isFalse();
        assertThat(refuses(rows(DELETED, false), Invoice.class, true)).isFalse();
    }

    @Test
    void aRenamedClassIsComparedEvenIfItEncodesFirst() {
        for (Class<?> renamed : List.of(Swapped.class, Inserted.class, Next.Session.class)) {
            assertThat(refuses(rows(DELETED, false), renamed, false)).isTrue();
        }
    }

    @Test
    void aSimilarClassIsComparedIfItDecodesWhatItCannotHaveEncoded() {
        assertThat(refuses(rows(DELETED, true), Invoice.class, true)).isTrue();
        assertThat(refuses(WriterSchema.UNKNOWN.withSnapshots(DELETED), Invoice.class, true))
                .isTrue();
        assertThat(refuses(rows(EXISTING, true), Next.Session.class, true)).isTrue();
    }

    @Test
    void aClassThatOnlyTheStateMachineCanLoadHasNoSuccessor() throws Exception {
        URL classes = getClass().getProtectionDomain().getCodeSource().getLocation();
        ClassLoader library = new URLClassLoader(new URL[] {classes}, null) {
            @Override
            protected Class<?> findClass(String name) throws ClassNotFoundException {
                if (name.equals(Session.class.getName())) {
                    throw new ClassNotFoundException(name);
                }
                return super.findClass(name);
            }
        };
        List<Class<?>> readers = List.of(library.loadClass(Next.Session.class.getName()));

        var comparison = ClassSchemas.compare(
                rows(EXISTING, true),
                readers,
                Set.of(),
                false,
                Map.of(),
                getClass().getClassLoader());

        assertThat(comparison.changes().list()).isEmpty();
        assertThat(comparison.successors()).isEmpty();
    }

    @Test
    void unrecordedRowsMayHaveSeveralVersionsOfAClass() {
        assertThat(refuses(rows(EXISTING, false), Next.Session.class, true)).isFalse();
    }
}
