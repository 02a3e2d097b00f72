package dev.coracle.testkit.internal.nemesis;

import java.util.SplittableRandom;

/** Clients who come when the nemesis wants them, each for one thing. */
public interface ExtraClients {
    /** So many ask a member for this and that, at once. */
    void ask(int host, int times, SplittableRandom random);

    /** Everything that there is to be read is read from a member. */
    void readAll(int host);
}
