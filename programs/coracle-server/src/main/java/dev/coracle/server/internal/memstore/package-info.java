/** The map behind {@code memstore}: its commands, its state machines on the heap and on disk, its options and its routes. */
@NullMarked
package dev.coracle.server.internal.memstore;

import org.jspecify.annotations.NullMarked;
