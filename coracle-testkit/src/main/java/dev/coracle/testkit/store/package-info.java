/** The users of a simulated store, and the checks of what they see. Begin with {@link dev.coracle.testkit.store.Users}. */
@NullMarked
package dev.coracle.testkit.store;

import org.jspecify.annotations.NullMarked;
