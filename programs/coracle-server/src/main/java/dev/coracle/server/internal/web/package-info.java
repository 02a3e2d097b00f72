/** The web server, and the routes that every member has: operations, metrics, health checks and the status page. */
@NullMarked
package dev.coracle.server.internal.web;

import org.jspecify.annotations.NullMarked;
