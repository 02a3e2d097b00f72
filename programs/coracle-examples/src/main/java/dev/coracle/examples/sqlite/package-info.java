/** A replicated SQLite database. It needs {@code org.xerial:sqlite-jdbc} on the class path. */
@NullMarked
package dev.coracle.examples.sqlite;

import org.jspecify.annotations.NullMarked;
