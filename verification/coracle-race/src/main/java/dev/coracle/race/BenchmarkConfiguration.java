package dev.coracle.race;

/**
 * One benchmark configuration, which is one row of the results. It is measured repeatedly in each round of the
 * benchmark.
 *
 * @param afterSeconds the minimum time that the implementation has been under load before the measurement
 * @param load the concurrency or rate of the requests
 * @param request the kind of request
 * @param contestant the implementation under test
 * @param callers where the callers run
 */
record BenchmarkConfiguration(
        int afterSeconds,
        LoadProfile load,
        BenchmarkRequestType request,
        SystemUnderTest contestant,
        ClientLocation callers) {
    /** Checks whether the implementation under test supports this configuration. */
    boolean exists() {
        return contestant.callers().contains(callers)
                && contestant.takes(request)
                && (contestant != SystemUnderTest.DISK || load.arrival() == LoadProfile.Arrival.IN_FLIGHT);
    }

    /** Returns a copy of this configuration in which the callers run in the leader's process. */
    BenchmarkConfiguration atLeader() {
        return new BenchmarkConfiguration(afterSeconds, load, request, contestant, ClientLocation.LEADER);
    }

    /** Returns a copy of this configuration with Coracle as the implementation under test. */
    BenchmarkConfiguration ofCoracle() {
        return new BenchmarkConfiguration(afterSeconds, load, request, SystemUnderTest.CORACLE, callers);
    }
}
