/** Writing, reading and recovering the log. */
@NullMarked
package dev.coracle.node.internal.storage;

import org.jspecify.annotations.NullMarked;
