/** The command-line tool. Each command is one class, and {@link dev.coracle.cli.Main} is the entry point. */
@NullMarked
package dev.coracle.cli;

import org.jspecify.annotations.NullMarked;
