package dev.coracle.entities.internal.conversion;

import dev.coracle.entities.internal.conversion.SchemaTypeNode.Field;
import java.util.Collection;

/** A written field whose position has another field in the reader's record, without a declaration for either. */
public record ReplacedField(String formerType, String formerName, String type, String name) {
    /** Describes the replacement for a version that is known to be the newer one. */
    public String problem() {
        return type + "." + name + " has replaced the field " + formerName + ". If the field was renamed, add "
                + DeclarationAdvice.renamedField(type, formerName, name)
                + ". If its meaning has changed, use migrate. Otherwise add "
                + DeclarationAdvice.droppedField(type, formerName);
    }

    /** Describes the replacement for two versions whose order is unknown. */
    public String refusal() {
        return problem() + ". If " + formerName + " is the newer field, swap the names, and change the newer version";
    }

    /** Tells whether the renames contain this replacement, or its reverse, which a rollback needs. */
    public boolean isAmong(Collection<ReplacedField> renames) {
        return renames.contains(this) || renames.contains(new ReplacedField(type, name, formerType, formerName));
    }

    /** Returns a copy of a schema that declares the given replacements as renames, in both directions. */
    public static ValueSchema declareAsRenames(Collection<ReplacedField> renames, ValueSchema schema) {
        SchemaTypeNode root = SchemaSerializer.decode(schema.bytes);
        for (SchemaTypeNode node : root.reachableTypes()) {
            for (ReplacedField rename : renames) {
                if (node.name.equals(rename.type) || node.name.equals(rename.formerType)) {
                    addAlias(node, rename.name, rename.formerName);
                    addAlias(node, rename.formerName, rename.name);
                }
            }
        }
        return ValueSchema.of(root);
    }

    private static void addAlias(SchemaTypeNode node, String name, String alias) {
        Field field = node.field(name);
        if (field != null && node.field(alias) == null && !node.droppedFields.contains(alias)) {
            node.addFormerName(name, alias);
        }
    }
}
