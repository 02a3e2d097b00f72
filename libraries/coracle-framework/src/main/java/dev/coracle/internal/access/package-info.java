/** Lets Coracle's own modules reach the parts of the entry points that applications do not see. */
@NullMarked
package dev.coracle.internal.access;

import org.jspecify.annotations.NullMarked;
