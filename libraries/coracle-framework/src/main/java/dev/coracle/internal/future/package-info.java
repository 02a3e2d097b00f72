/** The futures that are returned to applications, and the dispatch of their callbacks. */
@NullMarked
package dev.coracle.internal.future;

import org.jspecify.annotations.NullMarked;
