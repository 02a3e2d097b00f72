/** Reads and writes export files, and the JSON form of the values in them. */
@NullMarked
package dev.coracle.entities.internal.json;

import org.jspecify.annotations.NullMarked;
