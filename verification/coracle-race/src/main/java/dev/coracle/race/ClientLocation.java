package dev.coracle.race;

/** The place from which the benchmark's callers send their requests. */
public enum ClientLocation {
    /** The callers run in the leader's process, and call the leader directly. */
    LEADER("at the leader"),
    /** The callers run in a follower's process, and call that follower, which forwards to the leader. */
    FOLLOWER("at a follower"),
    /** The callers run in the process that holds all nodes, and call the nodes round-robin, like a load balancer. */
    ALL("at all members"),
    /** The callers use the implementation's remote client, which reaches the nodes over loopback. */
    CLIENT("in a client");

    private final String text;

    ClientLocation(String text) {
        this.text = text;
    }

    /** Returns a description for use in the report. */
    String text() {
        return text;
    }
}
