/**
 * The torture test, which injects real faults into real processes and checks that their clients saw consistent data.
 */
@NullMarked
package dev.coracle.lab.torture;

import org.jspecify.annotations.NullMarked;
