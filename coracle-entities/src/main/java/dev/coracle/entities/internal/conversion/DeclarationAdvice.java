package dev.coracle.entities.internal.conversion;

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
        String name = (owner == null ? to : owner).name;
        return "Keep the old class as " + name + "V1, and add .migrate(" + name + "V1.class, " + name
                + ".class, old -> ...)";
    }

    /** Recommends a function whose input has exactly the written fields. */
    static String directFunction(SchemaTypeNode from, SchemaTypeNode to) {
        return (from.hasSameStructure(to) ? "Rename a field of " + to.name + ", keep" : "Keep") + " the class "
                + from.describe() + " as Old" + from.name + ", and add .migrate(Old" + from.name + ".class, " + to.name
                + ".class, old -> ...)";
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
