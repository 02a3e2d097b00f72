/** Describes the schemas of encoded values, and converts values from one schema to another. */
@NullMarked
package dev.coracle.entities.internal.conversion;

import org.jspecify.annotations.NullMarked;
