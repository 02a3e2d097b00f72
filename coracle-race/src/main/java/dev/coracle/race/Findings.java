package dev.coracle.race;

import java.util.List;

/** What a race has measured, as the parts of a {@link Report}. */
interface Findings {
    /** In place of the figures of a cell that does not exist. */
    String NO_SUCH_CELL = "no such cell";

    /** In place of those of a cell whose contestant failed in every round. */
    String FAILED = "failed";

    /** How it was measured, a sentence a line. */
    List<String> method();

    /** The figures. */
    MarkdownTable table();

    /** What makes the figures of a contestant worth less, each as a clause. */
    List<String> troubles(Contestant contestant);
}
