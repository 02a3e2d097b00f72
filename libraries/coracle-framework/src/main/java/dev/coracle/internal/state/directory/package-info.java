/** A member's data directory and the files in it. */
@NullMarked
package dev.coracle.internal.state.directory;

import org.jspecify.annotations.NullMarked;
