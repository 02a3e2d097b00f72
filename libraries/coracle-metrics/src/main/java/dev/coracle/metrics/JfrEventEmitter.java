package dev.coracle.metrics;

import dev.coracle.Member;
import java.util.Optional;
import jdk.jfr.Category;
import jdk.jfr.DataAmount;
import jdk.jfr.Description;
import jdk.jfr.Event;
import jdk.jfr.Label;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;
import jdk.jfr.Timespan;

/**
 * Emits events for the JDK's Flight Recorder. This is a separate class because some runtimes lack the {@code jdk.jfr}
 * module.
 */
final class JfrEventEmitter {
    /**
     * A Flight Recorder event for a leader election. It ends when this member learns of the new leader. Its duration
     * covers the time without a leader, if this member noticed the loss of the previous leader.
     */
    @Name("dev.coracle.Election")
    @Label("Election")
    @Description("The time without a leader, as this member has seen it")
    @Category({"Coracle", "Raft"})
    @StackTrace(false)
    static final class Election extends Event {
        @Label("Leader")
        String leader = "";
    }

    /** An event for a slow sync of the log. */
    @Name("dev.coracle.SlowSync")
    @Label("Slow Sync")
    @Description("A sync of the log that took 100 ms or longer, during which this member acknowledged nothing")
    @Category({"Coracle", "Raft"})
    @StackTrace(false)
    static final class SlowSync extends Event {
        @Label("Time Taken")
        @Timespan(Timespan.NANOSECONDS)
        long taken;

        @Label("Written")
        @DataAmount
        long written;
    }

    /** An event for a batch of commands that was slow to apply. */
    @Name("dev.coracle.SlowApply")
    @Label("Slow Apply")
    @Description("Commands for which the state machine took 100 ms or longer, while others and reads waited")
    @Category({"Coracle", "Raft"})
    @StackTrace(false)
    static final class SlowApply extends Event {
        @Label("Time Taken")
        @Timespan(Timespan.NANOSECONDS)
        long taken;

        @Label("Entries")
        int entries;

        @Label("Group")
        String group = "";
    }

    /** The event for the current or the next election. Used only on the listener thread. */
    private Election election = new Election();

    void leaderChanged(Optional<Member> leader) {
        if (leader.isEmpty()) {
            election.begin();
            return;
        }
        election.leader = Long.toUnsignedString(leader.get().id());
        election.commit();
        election = new Election();
    }

    void slowSync(long nanos, long bytes) {
        SlowSync event = new SlowSync();
        event.taken = nanos;
        event.written = bytes;
        event.commit();
    }

    void slowApply(String group, long nanos, int entries) {
        SlowApply event = new SlowApply();
        event.taken = nanos;
        event.entries = entries;
        event.group = group;
        event.commit();
    }
}
