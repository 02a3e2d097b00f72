/** Helpers that the commands share with Coracle's command line. They are not API. */
@NullMarked
package dev.coracle.commands.internal;

import org.jspecify.annotations.NullMarked;
