/** The reader and writer of the framework's binary encodings. */
@NullMarked
package dev.coracle.internal.foundation.bytes;

import org.jspecify.annotations.NullMarked;
