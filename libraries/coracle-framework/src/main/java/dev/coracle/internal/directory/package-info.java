/** A member's data directory and the files in it. */
@NullMarked
package dev.coracle.internal.directory;

import org.jspecify.annotations.NullMarked;
