/** The simulations with which Coracle tests itself. Begin reading at {@link dev.coracle.scenarios.Scenarios}. */
@NullMarked
package dev.coracle.scenarios;

import org.jspecify.annotations.NullMarked;
