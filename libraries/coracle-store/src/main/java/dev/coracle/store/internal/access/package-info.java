/** Lets the testkit reach the settings of a store that applications do not see. */
@NullMarked
package dev.coracle.store.internal.access;

import org.jspecify.annotations.NullMarked;
