/** The replicated state of the store and the rules that change it. Nothing here has a clock or a thread. */
@NullMarked
package dev.coracle.store.internal.model;

import org.jspecify.annotations.NullMarked;
