/** Settings from TOML files and environment variables, and the errors for invalid ones. */
@NullMarked
package dev.coracle.server.internal.settings;

import org.jspecify.annotations.NullMarked;
