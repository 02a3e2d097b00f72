package dev.coracle.race.entities;

import dev.coracle.race.TrialException;
import java.io.IOException;
import java.time.Duration;

/** One of the loads that take turns. */
interface Side {
    /** Runs for a time, checks the answers, and gives the requests a second. Leaves nothing in flight. */
    double rate(Duration time) throws IOException, InterruptedException, TrialException;
}
