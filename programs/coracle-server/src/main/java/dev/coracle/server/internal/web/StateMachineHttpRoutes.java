package dev.coracle.server.internal.web;

import io.javalin.config.RoutesConfig;

/** The HTTP routes that a server command provides for its own state machine. */
public interface StateMachineHttpRoutes {
    /** An empty set of routes, for a command that serves only the common member routes. */
    StateMachineHttpRoutes NONE = routes -> {};

    /** Registers the state machine's HTTP routes with the web server. */
    void addTo(RoutesConfig routes);

    /**
     * Returns a list of the routes, for the bodies of 404 and 405 responses. Unless it is empty, it ends with a
     * semicolon and a space.
     */
    default String usage() {
        return "";
    }

    /** Returns the maximum size in bytes of a request body that any of these routes reads. */
    default int maxBodyBytes() {
        return 0;
    }
}
