/** The implementation of {@code Codec.records}. */
@NullMarked
package dev.coracle.internal.records;

import org.jspecify.annotations.NullMarked;
