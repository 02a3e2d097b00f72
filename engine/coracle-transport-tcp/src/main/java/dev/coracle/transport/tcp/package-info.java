/** The types of Coracle's transport that applications see: its TLS credentials, and the failure of a request. */
@NullMarked
package dev.coracle.transport.tcp;

import org.jspecify.annotations.NullMarked;
