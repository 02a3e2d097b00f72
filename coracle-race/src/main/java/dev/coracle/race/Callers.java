package dev.coracle.race;

/** Where the callers are. */
public enum Callers {
    /** In the leader's process, and they call its node. */
    LEADER("at the leader"),
    /** In a follower's process, and they call its node, which forwards. */
    FOLLOWER("at a follower"),
    /** In the process of all nodes, and they call each in turn, as a load balancer before the members would. */
    ALL("at all members"),
    /** They call the implementation's client, which reaches the nodes over loopback. */
    CLIENT("in a client");

    private final String text;

    Callers(String text) {
        this.text = text;
    }

    /** The words for it in tables and sentences. */
    String text() {
        return text;
    }
}
