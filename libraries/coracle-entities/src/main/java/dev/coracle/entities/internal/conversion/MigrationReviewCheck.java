package dev.coracle.entities.internal.conversion;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Finds functions that may have been written for an earlier revision of a class. If a new revision keeps the names or types of
 * fields, such a function still compiles, and would create or read the class with its former meaning.
 */
public final class MigrationReviewCheck {
    private MigrationReviewCheck() {}

    /** Throws unless the application has declared each such function as reviewed. */
    public static void requireReviewed(List<ValueMigration> functions) {
        List<String> problems = new ArrayList<>();
        for (ValueMigration change : functions) {
            SchemaTypeNode revised = change.target().type;
            if (!revised.isRevised() || change.isReviewed()) {
                continue;
            }
            List<String> others = functions.stream()
                    .filter(other -> !other.equals(change) && usesResultOf(change, other))
                    .map(other -> other.input().name)
                    .toList();
            if (!others.isEmpty()) {
                problems.add(DeclarationAdvice.review(others, change.input(), revised));
            }
        }
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException(String.join(".\n", problems));
        }
    }

    /** Returns true if code that creates the former type also compiles for the revised one. */
    private static boolean isSourceCompatible(SchemaTypeNode former, SchemaTypeNode revised) {
        if (former.isChoice() || revised.isChoice()) {
            return former.kind.equals(revised.kind) && revised.fieldNames().containsAll(former.fieldNames());
        }
        return former.fields.size() == revised.fields.size()
                && IntStream.range(0, former.fields.size())
                        .allMatch(i -> mayBeAssignable(
                                former.fields.get(i).type(),
                                revised.fields.get(i).type()));
    }

    private static boolean mayBeAssignable(SchemaTypeNode from, SchemaTypeNode to) {
        return ValueMigration.outline(from).equals(ValueMigration.outline(to))
                || (from.isPrimitive() && to.isPrimitive())
                || NumberConversion.widens(from, to);
    }

    private static boolean usesResultOf(ValueMigration change, ValueMigration other) {
        SchemaTypeNode revised = change.target().type;
        boolean canCreate = isSourceCompatible(change.input(), revised);
        if (other.produces(revised)) {
            return canCreate && other.input().revision <= change.input().revision;
        }
        boolean canRead = !Collections.disjoint(change.input().fieldNames(), revised.fieldNames());
        // If the result is the other function's input, it is a copy that was made for that function.
        return !change.produces(other.input())
                && ((canRead && other.input().reachableTypes().stream().anyMatch(change::produces))
                        || (canCreate
                                && other.target().type.reachableTypes().stream().anyMatch(change::produces)));
    }
}
