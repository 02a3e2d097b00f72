/** The definitions of the application's entity types and tables, and their codecs. */
@NullMarked
package dev.coracle.entities.internal.schema;

import org.jspecify.annotations.NullMarked;
