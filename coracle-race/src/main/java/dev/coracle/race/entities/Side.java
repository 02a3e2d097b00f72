package dev.coracle.race.entities;

import dev.coracle.race.TrialException;
import java.io.IOException;
import java.time.Duration;

/** One of the loads that a comparison measures alternately. */
interface Side {
    /** Runs the load for the given time, waits for and checks all responses, and returns the requests per second. */
    double rate(Duration time) throws IOException, InterruptedException, TrialException;
}
