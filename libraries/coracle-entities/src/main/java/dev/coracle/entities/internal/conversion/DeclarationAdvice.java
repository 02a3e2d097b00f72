package dev.coracle.entities.internal.conversion;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Formats the declarations that error messages recommend. */
final class DeclarationAdvice {
    private DeclarationAdvice() {}

    static String migrate(SchemaTypeNode from, SchemaTypeNode to, @Nullable SchemaTypeNode owner) {
        if (owner == null && from.isScalar()) {
            return "Add .migrate(" + from.name + ".class, " + to.name
                    + ".class, old -> ...), or use migrateTable for a table. If a table has " + to.name
                    + " values, that function converts only rows, so convert other values to a record";
        }
        SchemaTypeNode type = owner == null ? to : owner;
        String copy = type.name + "V" + type.revision;
        return "Keep the old class as " + copy + ", and add .migrate(" + copy + ".class, " + type.name
                + ".class, old -> ...)" + (type.canBeRevised() ? ". " + nextRevision(type) : "");
    }

    static String nextRevision(SchemaTypeNode type) {
        return "Annotate " + type.name + " with @SchemaRevision(" + (type.revision + 1)
                + "), and the function's input with @SchemaRevision(" + type.revision + ")";
    }

    static String otherRevision(SchemaTypeNode from, SchemaTypeNode to) {
        return from.revision > to.revision
                ? to.name + " was migrated by a newer version to revision " + from.revision
                        + ". Deploy that version, or restore its @SchemaRevision"
                : "No function converts " + from.name + " from revision " + from.revision + " to " + to.revision + ". "
                        + directFunction(from, to);
    }

    static String forgottenRevision(SchemaTypeNode input, SchemaTypeNode to) {
        return "The function from " + input.name
                + " would not convert the stored values that have its fields, because they"
                + " already have revision " + to.revision + ". " + nextRevision(to)
                + ". If that function is only for revision " + input.revision
                + ", leave " + input.name + " as it is, and add a function from a copy that has revision "
                + to.revision;
    }

    static String review(List<String> otherInputs, SchemaTypeNode former, SchemaTypeNode revised) {
        return "migrate: the functions from " + otherInputs + " create or read " + revised.name
                + ", and may have been written before its revision " + revised.revision + ". Their results do not pass"
                + " the function from " + former.name + ". If several functions return " + revised.name
                + ", give each input its own @SchemaRevision, and let each function return the next input. Otherwise"
                + " make sure that they are correct for the new revision, and add .reviewedMigrations(" + revised.name
                + ".class, " + revised.revision + ")";
    }

    static String cycle(SchemaTypeNode from) {
        return "It is not determined whether " + from.describe() + " was written before or after the functions that"
                + " lead back to its fields. If they are new, give each result a higher @SchemaRevision. Otherwise deploy"
                + " the version that wrote the values, and then each later version in turn. Run"
                + " `coracle entities migrate` before each deployment";
    }

    static String formerLayout(SchemaTypeNode type) {
        return type.describe() + " returns to the fields that it had before a function, so the values in an older"
                + " backup or export file could skip that function. " + nextRevision(type);
    }

    /** Recommends a function whose input has exactly the written fields. */
    static String directFunction(SchemaTypeNode from, SchemaTypeNode to) {
        boolean needsRevision = from.hasSameStructure(to) && to.canBeRevised();
        boolean needsAnnotation = to.isRevised() && from.canBeRevised() && !from.isRevised();
        return (needsRevision ? nextRevision(to) + ". " : "") + "Keep the class "
                + (needsAnnotation ? "@SchemaRevision(1) " : "") + from.describe() + " as Old" + from.name
                + ", and add .migrate(Old" + from.name + ".class, " + to.name
                + ".class, old -> ...)";
    }

    static String merge(SchemaTypeNode from, SchemaTypeNode to) {
        return from.name + " is merged with another class into " + to.name
                + ", and their functions could be confused. Instead of a function for " + from.name
                + ", convert each enclosing record with a function and a higher @SchemaRevision, and keep " + from.name
                + " in that function's input. If there is no enclosing record, keep the classes separate";
    }

    static String earlyMerge(SchemaTypeNode to) {
        return "Classes with separate functions are merged into " + to.name
                + ", so their older values would pass the same function. Run `coracle entities migrate` with the"
                + " previous version and delete both functions, or convert each enclosing record with a function and a higher"
                + " @SchemaRevision, and keep the classes in that function's input";
    }

    static String beforeOrAfterFunction(SchemaTypeNode from, SchemaTypeNode to) {
        return "It is not determined whether " + from.describe() + " was written before or after its function. If"
                + " after, deploy the version that wrote it. If before: " + directFunction(from, to);
    }

    static String removedField(String owner, String name, String newName) {
        return owner + "." + name + " was removed. If the field was renamed, add " + renamedField(owner, name, newName)
                + ". If its type or meaning has changed, use migrate. To discard its data, add "
                + droppedField(owner, name);
    }

    static String removedOption(String name, SchemaTypeNode from, SchemaTypeNode to) {
        return from.kind.equals(SchemaTypeNode.ENUM)
                ? to.name + "." + name + " was removed. If the constant was renamed, add .renamedConstant(" + to.name
                        + ".NEW_NAME, \"" + name + "\"). Otherwise: " + migrate(from, to, to)
                : name + " was removed from " + to.name + ". If the class was renamed, add"
                        + " .renamedClass(NewName.class, \"" + name + "\"). Otherwise keep the class outside of "
                        + to.name + ", and add .migrate(" + name + ".class, " + to.name + ".class, old -> ...)";
    }

    static String renamedField(String owner, String formerName, String name) {
        return ".renamedField(" + owner + ".class, \"" + formerName + "\", \"" + name + "\")";
    }

    static String droppedField(String owner, String name) {
        return ".droppedField(" + owner + ".class, \"" + name + "\")";
    }
}
