package dev.coracle.entities.internal.conversion;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;

/**
 * Lists the types of a conversion for which the two schemas alone do not show whether the right functions were selected.
 * Each user of the conversion refuses the kinds that it cannot settle from a shard's history.
 */
public final class MigrationAmbiguities {
    /** One message per type that may have passed a function which the reader lacks. Only a shard's history can tell. */
    public final Set<String> possiblyNewer = new LinkedHashSet<>();

    /** One message per type that passes a narrowing function, but may instead be a widened copy of its result. */
    public final Set<String> possiblyWidened = new LinkedHashSet<>();

    /** One message per type that is converted by name, but also fits a function's input. */
    public final Set<String> possiblyOlder = new LinkedHashSet<>();

    /** One message per type that may precede functions which have led back to its fields, and which are not applied. */
    public final Set<String> skippedCycles = new LinkedHashSet<>();

    /** One message per function that seems to be meant for a written type, but is not applied because of its revision. */
    public final Set<String> forgottenRevisions = new LinkedHashSet<>();

    /** Like {@link #forgottenRevisions}, for the functions that may only have been restored. */
    public final Set<String> possiblyRestored = new LinkedHashSet<>();

    /** The candidates of each type that fits several direct functions, by the type's name. */
    public final Map<String, FunctionCandidates> candidates = new HashMap<>();

    /** Tests whether all fields of one type have a declared place in another type. */
    private final BiPredicate<SchemaTypeNode, SchemaTypeNode> fits;

    MigrationAmbiguities(BiPredicate<SchemaTypeNode, SchemaTypeNode> fits) {
        this.fits = fits;
    }

    /**
     * Notes a function that takes the written fields, although the revision is unchanged.
     *
     * @param isRepeated whether other functions already lead from the revision of its input to its result
     */
    void noteUnchangedRevision(SchemaTypeNode from, SchemaTypeNode to, ValueMigration function, boolean isRepeated) {
        boolean mayBeRestored = !isRepeated
                && !from.hasFunctionUnknownTo(to)
                && ValueMigration.layoutOf(from).equals(ValueMigration.layoutOf(to));
        (mayBeRestored ? possiblyRestored : forgottenRevisions)
                .add(DeclarationAdvice.forgottenRevision(function.input(), to));
    }

    void noteIfPossiblyNewer(SchemaTypeNode from, SchemaTypeNode to) {
        boolean mayBeInput = from.mayBeMigratedFrom(to);
        boolean mayBeNextOutput = from.hasFunctions()
                && from.migratedFrom.contains(to.signature())
                && (!from.fieldNames().equals(to.fieldNames())
                        || !ValueMigration.keyOf(from).equals(ValueMigration.keyOf(to))
                        || (to.hasAmbiguousSignature() && !fits.test(from, to)));
        if (!to.isRevised()
                && from.kind.equals(to.kind)
                && (mayBeInput || mayBeNextOutput)
                && !from.hasSameStructure(to)) {
            possiblyNewer.add(from.describe()
                    + " may have been migrated by a newer version. Finish the upgrade, or restore the migrate declaration for "
                    + to.name);
        }
    }

    void noteIfAmbiguous(SchemaTypeNode from, SchemaTypeNode to, SchemaTypeNode input) {
        boolean isExact = from.isDescribedBy(input, to);
        if (!isExact && !from.isScalar() && fits.test(from, to) && fits.test(to, from)) {
            possiblyNewer.add(DeclarationAdvice.beforeOrAfterFunction(from, to));
        } else if (!isExact && from.hasFunctionUnknownTo(input)) {
            noteIfPossiblyNewer(from, to);
        }
        if (!to.isRevised()
                && to.fieldNames().stream().anyMatch(name -> input.field(name) == null && from.hadField(name))) {
            // A newer version may have dropped or renamed the field that the function has added.
            possiblyNewer.add(DeclarationAdvice.beforeOrAfterFunction(from, to));
        }
        if (!to.isRevised()
                && from.fieldNames().equals(to.fieldNames())
                && !from.fieldNames().equals(input.fieldNames())
                && from.signature().equals(input.signature())) {
            // A newer version may have widened the field that the function has narrowed.
            possiblyNewer.add(DeclarationAdvice.beforeOrAfterFunction(from, to));
        }
        boolean resemblesResult = from.signature().equals(to.signature())
                || (!isExact && from.fieldNames().equals(to.fieldNames()));
        if (!from.isScalar() && resemblesResult && fits.test(to, from)) {
            possiblyWidened.add(DeclarationAdvice.beforeOrAfterFunction(from, to));
        }
        if (from.migratedFrom.contains(to.signature())) {
            // A newer version may have converted the reader's type back to the layout of this function's input.
            noteIfPossiblyNewer(from, to);
        }
    }
}
