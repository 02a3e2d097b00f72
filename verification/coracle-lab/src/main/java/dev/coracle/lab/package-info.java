/** The commands that test Coracle itself. {@link dev.coracle.lab.Lab} is the entry point. */
@NullMarked
package dev.coracle.lab;

import org.jspecify.annotations.NullMarked;
