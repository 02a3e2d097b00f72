package dev.coracle.entities.internal.conversion;

import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter.Route;
import java.util.List;

/** The part of a conversion that concerns one of the application's classes. */
record TypeConversion(SchemaToSchemaValueConverter converter, SchemaTypeNode from, SchemaTypeNode to) {
    Route route() {
        return converter.routeOf(from, to);
    }

    List<ValueMigration> functions() {
        return route().functions();
    }
}
