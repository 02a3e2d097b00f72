/** The futures that are returned to applications, and the dispatch of their callbacks. */
@NullMarked
package dev.coracle.internal.foundation.future;

import org.jspecify.annotations.NullMarked;
