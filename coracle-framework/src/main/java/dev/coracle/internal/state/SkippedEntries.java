package dev.coracle.internal.state;

import dev.coracle.StartException;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.settings.EntryName;
import java.util.List;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The entries that the operator wants skipped and that the applier has not reached yet. Thread-safe. */
public final class SkippedEntries {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private final NavigableSet<Long> pending = new ConcurrentSkipListSet<>();

    /** Tells the groups of a host apart in the log. */
    private volatile long cluster;

    /**
     * Adds an entry before the applier runs. It need not be in the log yet, since this member may be new or behind.
     *
     * @throws StartException if the entry is another cluster's. A recovered cluster has a new id and the old log, so
     *     ignoring the setting could apply a command that was reported as refused
     */
    public void add(String setting, EntryName entry, long clusterId) throws StartException {
        if (entry.clusterId() != clusterId) {
            throw new StartException(
                    StartException.Kind.CONTRADICTION,
                    setting + ": \"" + entry + "\" must name this member's cluster, " + Long.toHexString(clusterId)
                            + ". Remove it; or, if this cluster was restored or recovered from data of that one"
                            + " that includes the entry, change it to \""
                            + new EntryName(clusterId, entry.index()) + "\"");
        }
        cluster = clusterId;
        pending.add(entry.index());
    }

    /** Returns whether to skip the command at an index. Called once for each command. */
    boolean take(long index) {
        boolean skipped = !pending.isEmpty() && pending.remove(index);
        if (skipped) {
            LOG.warn("the command of entry {} is skipped, as configured ({})", index, new EntryName(cluster, index));
        }
        return skipped;
    }

    /** Drops the entries up to an applied index. Skipping anything but a command would break members and sessions. */
    void appliedTo(long index) {
        while (!pending.isEmpty() && pending.first() <= index) {
            LOG.warn("entry {} is not skipped: it holds no new command of the application", pending.pollFirst());
        }
    }

    /** Drops the entries that a snapshot covers. */
    void restoredTo(long index) {
        pending.headSet(index, true).clear();
    }

    /** Makes a mistyped index visible before it hits an unrelated command. */
    public List<String> warnings() {
        return pending.stream()
                .map(index -> "it is configured to skip a command at entry " + index
                        + ", and has not met one there: check the index")
                .toList();
    }
}
