/** The implementation of {@code Codec.records}. */
@NullMarked
package dev.coracle.internal.foundation.records;

import org.jspecify.annotations.NullMarked;
