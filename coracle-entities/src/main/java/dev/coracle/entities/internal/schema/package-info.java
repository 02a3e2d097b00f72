/** The application's types and their codecs. */
@NullMarked
package dev.coracle.entities.internal.schema;

import org.jspecify.annotations.NullMarked;
