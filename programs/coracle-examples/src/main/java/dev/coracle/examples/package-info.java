/** Helpers shared by the example programs. */
@NullMarked
package dev.coracle.examples;

import org.jspecify.annotations.NullMarked;
