/** Serialization of commands, results and states with Jackson; see {@link dev.coracle.jackson.JacksonCodec}. */
@NullMarked
package dev.coracle.jackson;

import org.jspecify.annotations.NullMarked;
