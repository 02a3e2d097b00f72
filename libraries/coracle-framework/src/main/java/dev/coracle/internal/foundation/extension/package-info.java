/**
 * The optional interfaces of the state machines and codecs in Coracle's own modules, such as the store and entities.
 */
@NullMarked
package dev.coracle.internal.foundation.extension;

import org.jspecify.annotations.NullMarked;
