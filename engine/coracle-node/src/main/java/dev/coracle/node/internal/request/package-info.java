/** Callers' requests, their queue and their deadlines. */
@NullMarked
package dev.coracle.node.internal.request;

import org.jspecify.annotations.NullMarked;
