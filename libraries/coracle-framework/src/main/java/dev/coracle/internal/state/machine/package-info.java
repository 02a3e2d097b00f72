/** The replicated state, its entries and snapshots, and the check that all members agree. */
@NullMarked
package dev.coracle.internal.state.machine;

import org.jspecify.annotations.NullMarked;
