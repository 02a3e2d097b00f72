package dev.coracle.race;

/**
 * One benchmark configuration, which is one row of the results. It is measured once in each turn (repetition) of each
 * round.
 *
 * @param afterSeconds the minimum time that the implementation has been under load before the measurement
 * @param load the concurrency or rate of the requests
 * @param request the kind of request
 * @param contestant the implementation under test
 * @param callers where the callers run
 */
record Cell(int afterSeconds, Load load, Request request, Contestant contestant, Callers callers) {
    /** Checks whether the implementation under test supports this configuration. */
    boolean exists() {
        return contestant.callers().contains(callers)
                && contestant.takes(request)
                && (contestant != Contestant.DISK || load.arrival() == Load.Arrival.IN_FLIGHT);
    }

    /** Returns a copy of this configuration in which the callers run in the leader's process. */
    Cell atLeader() {
        return new Cell(afterSeconds, load, request, contestant, Callers.LEADER);
    }

    /** Returns a copy of this configuration with Coracle as the implementation under test. */
    Cell ofCoracle() {
        return new Cell(afterSeconds, load, request, Contestant.CORACLE, callers);
    }
}
