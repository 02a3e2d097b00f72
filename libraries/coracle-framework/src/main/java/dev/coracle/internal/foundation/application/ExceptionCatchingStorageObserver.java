package dev.coracle.internal.foundation.application;

import dev.coracle.node.StorageObserver;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Catches exceptions from the application's {@link StorageObserver}, which would otherwise stop the node. */
public final class ExceptionCatchingStorageObserver implements StorageObserver {
    private final StorageObserver target;

    /**
     * Whether a failure has been logged. Only the first one is logged, because the observer is called for every disk
     * sync.
     */
    private final AtomicBoolean logged;

    /** Whether this observer belongs to the root group, the Raft group whose members are the cluster's hosts. */
    private final boolean ofRootGroup;

    /** The name of the hosted group that this observer belongs to, or empty. */
    private final String group;

    public ExceptionCatchingStorageObserver(StorageObserver target) {
        this(target, new AtomicBoolean(), false, "");
    }

    private ExceptionCatchingStorageObserver(
            StorageObserver target, AtomicBoolean logged, boolean ofRootGroup, String group) {
        this.logged = logged;
        this.group = group;
        this.target = target;
        this.ofRootGroup = ofRootGroup;
    }

    /**
     * Returns a variant of this observer for the root group, the Raft group whose members are the cluster's hosts. The
     * variant also reports each unresponsive peer as an unresponsive host.
     */
    public ExceptionCatchingStorageObserver forRootGroup() {
        return new ExceptionCatchingStorageObserver(target, logged, true, "");
    }

    /**
     * Returns a copy of this observer for a replica of the named group on a multi-group host. The copy additionally
     * reports applied entries together with the group's name.
     */
    public ExceptionCatchingStorageObserver forGroup(String name) {
        return new ExceptionCatchingStorageObserver(target, logged, false, name);
    }

    @Override
    public void onSync(long nanos, long bytes, long records) {
        report(observer -> observer.onSync(nanos, bytes, records));
    }

    @Override
    public void onSegmentCut(long nanos, int segments) {
        report(observer -> observer.onSegmentCut(nanos, segments));
    }

    @Override
    public void onSegmentPrepared() {
        report(StorageObserver::onSegmentPrepared);
    }

    @Override
    public void onSegmentPurged() {
        report(StorageObserver::onSegmentPurged);
    }

    @Override
    public void onCacheHit(int entries) {
        report(observer -> observer.onCacheHit(entries));
    }

    @Override
    public void onCacheMiss() {
        report(StorageObserver::onCacheMiss);
    }

    @Override
    public void onRead(long nanos, long bytes, int entries) {
        report(observer -> observer.onRead(nanos, bytes, entries));
    }

    @Override
    public void onSnapshotWritten(long nanos, long bytes, boolean failed) {
        report(observer -> observer.onSnapshotWritten(nanos, bytes, failed));
    }

    @Override
    public void onSnapshotRestored(long nanos, long bytes) {
        report(observer -> observer.onSnapshotRestored(nanos, bytes));
    }

    @Override
    public void onSnapshotsPurged(long nanos) {
        report(observer -> observer.onSnapshotsPurged(nanos));
    }

    @Override
    public void onCommitted(long nanos) {
        report(observer -> observer.onCommitted(nanos));
    }

    @Override
    public void onApplied(long nanos, int entries) {
        if (!group.isEmpty()) {
            onGroupApplied(group, nanos, entries);
        }
        report(observer -> observer.onApplied(nanos, entries));
    }

    @Override
    public void onGroupApplied(String name, long nanos, int entries) {
        report(observer -> observer.onGroupApplied(name, nanos, entries));
    }

    @Override
    public void onSnapshotSent(long to, boolean failed) {
        report(observer -> observer.onSnapshotSent(to, failed));
    }

    @Override
    public void onSnapshotReceived(long from) {
        report(observer -> observer.onSnapshotReceived(from));
    }

    @Override
    public void onReplicated(long to, long nanos) {
        report(observer -> observer.onReplicated(to, nanos));
    }

    @Override
    public void onSendFailed(long to) {
        report(observer -> observer.onSendFailed(to));
    }

    @Override
    public void onPeerSilent(long peer, boolean silent) {
        report(observer -> observer.onPeerSilent(peer, silent));
        if (ofRootGroup) {
            onHostSilent(peer, silent);
        }
    }

    @Override
    public void onHostSilent(long host, boolean silent) {
        report(observer -> observer.onHostSilent(host, silent));
    }

    @Override
    public void onPeerConnection(long peer, boolean connected) {
        report(observer -> observer.onPeerConnection(peer, connected));
    }

    private void report(Consumer<StorageObserver> event) {
        try {
            ApplicationCodeInvoker.run(event, target);
        } catch (ApplicationCodeInvoker.FailedException e) {
            if (logged.compareAndSet(false, true)) {
                e.log("the storage observer threw; the member continues, and logs no further failures of it");
            }
        }
    }
}
