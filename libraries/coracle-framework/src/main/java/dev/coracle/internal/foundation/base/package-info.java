/** Small helpers for member IDs, addresses, reply callbacks and logging. */
@NullMarked
package dev.coracle.internal.foundation.base;

import org.jspecify.annotations.NullMarked;
