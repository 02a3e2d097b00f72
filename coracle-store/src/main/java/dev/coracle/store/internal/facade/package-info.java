/** The assembled store, and the structures that are only a few requests each. */
@NullMarked
package dev.coracle.store.internal.facade;

import org.jspecify.annotations.NullMarked;
