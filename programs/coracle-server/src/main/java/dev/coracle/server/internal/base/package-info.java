/** The server's loggers, and the parsing of addresses. */
@NullMarked
package dev.coracle.server.internal.base;

import org.jspecify.annotations.NullMarked;
