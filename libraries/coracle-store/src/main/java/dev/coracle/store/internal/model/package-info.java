/** The store's replicated state, and the deterministic rules that change it. This package uses no clocks or threads. */
@NullMarked
package dev.coracle.store.internal.model;

import org.jspecify.annotations.NullMarked;
