package dev.coracle.server.internal.web;

import io.javalin.config.RoutesConfig;

/** The requests that a command serves for its own state machine. */
public interface StateRoutes {
    /** For a command that serves only the requests about its member. */
    StateRoutes NONE = routes -> {};

    /** Adds the routes. */
    void addTo(RoutesConfig routes);

    /** Lists the requests for the texts of 404 and 405. Unless it is empty, it ends with a semicolon and a space. */
    default String usage() {
        return "";
    }

    /** The size of the largest body that a route reads. */
    default int maxBodyBytes() {
        return 0;
    }
}
