/** A demo that runs three memstore processes and kills the leader. */
@NullMarked
package dev.coracle.examples.demo;

import org.jspecify.annotations.NullMarked;
