package dev.coracle.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.cli.manual.DocumentedApi.Break;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the checks that {@link ReleasedManualTest} relies on. */
class BreakDetectionTest {
    public interface Released {
        void kept(String name);

        void removed();

        List<String> retyped();

        default void optional() {}
    }

    public interface Current {
        void kept(String name);

        List<Long> retyped();

        void optional();

        void required();

        default void added() {}
    }

    @Test
    void removedRetypedAndNewlyAbstractMethodsAreBreaks() {
        assertThat(DocumentedApi.breaks("Type", Released.class, Current.class))
                .extracting(Break::name)
                .containsOnly("Type.removed", "Type.retyped", "Type.optional", "Type.required");
    }

    @Test
    void onlyTheFirstColumnOfTheNextReleaseListsABreak() {
        ListedBreaks listed = ListedBreaks.of(new Page("CHANGELOG.md", """
                ## Next release
                | removed or changed | upgrade step |
                | --- | --- |
                | `Builder.old(int)`, `--old` | Use `Builder.current`. |
                ## Earlier
                | removed or changed | upgrade step |
                | --- | --- |
                | `Builder.older` | Remove it. |
                """));

        assertThat(listed.names()).containsExactly("Builder.old", "--old");
        assertThat(listed.explains("cannot find symbol", "builder.old(1);")).isTrue();
        assertThat(listed.explains("cannot find symbol", "builder.older().current();"))
                .isFalse();
    }
}
