/** The key-value application that most scenarios run: its state machine, its clients and its model. */
@NullMarked
package dev.coracle.scenarios.registers;

import org.jspecify.annotations.NullMarked;
