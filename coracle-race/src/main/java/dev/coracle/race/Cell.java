package dev.coracle.race;

/**
 * One row of the results, which is measured once in each turn of each round.
 *
 * @param afterSeconds how long the contestant has been under load before, at least
 * @param load how many requests the callers make
 * @param request what they ask for
 * @param contestant whom they ask
 * @param callers where they are
 */
record Cell(int afterSeconds, Load load, Request request, Contestant contestant, Callers callers) {
    /** Tells whether the contestant can be measured in this way. */
    boolean exists() {
        return contestant.callers().contains(callers)
                && contestant.takes(request)
                && (contestant != Contestant.DISK || load.arrival() == Load.Arrival.IN_FLIGHT);
    }

    /** The same with callers at the leader. */
    Cell atLeader() {
        return new Cell(afterSeconds, load, request, contestant, Callers.LEADER);
    }

    /** The same for Coracle. */
    Cell ofCoracle() {
        return new Cell(afterSeconds, load, request, Contestant.CORACLE, callers);
    }
}
