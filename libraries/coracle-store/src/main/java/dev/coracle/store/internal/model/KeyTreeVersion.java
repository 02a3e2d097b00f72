package dev.coracle.store.internal.model;

import dev.coracle.store.KeyValue;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One version of a {@link KeyTree}. Thread-safe, and immutable as far as callers can tell.
 *
 * <p>Consecutive overwrites of existing keys form a <em>run</em>, which copies each node once and then changes it in
 * place. The run's tree never leaves this class while it can change. Each earlier version of the run records the entry
 * that its successor replaced. Any use other than a lookup or an overwrite in the latest version ends the run, and
 * an earlier version then rebuilds its own tree by undoing the later overwrites.
 */
final class KeyTreeVersion {
    /** The state of a run, and the lock that guards it and the links between its versions. */
    private static final class Run {
        /** The tree from before the run, whose nodes must not change. */
        KeyTree base;

        KeyTree latest;

        /** The path of the entry that was found last, which the next overwrite is likely to replace. */
        long path;

        Run(KeyTree base, KeyTree latest) {
            this.base = base;
            this.latest = latest;
        }
    }

    private static final Run NO_RUN = new Run(KeyTree.EMPTY, KeyTree.EMPTY);

    private final Run run;
    private final int size;

    /** This version's immutable tree, or null if it has not been needed yet. */
    private volatile @Nullable KeyTree tree;

    private @Nullable KeyTreeVersion next;
    private @Nullable KeyValue replacedByNext;

    KeyTreeVersion(KeyTree tree) {
        this(NO_RUN, tree.size());
        this.tree = tree;
    }

    private KeyTreeVersion(Run run, int size) {
        this.run = run;
        this.size = size;
    }

    int size() {
        return size;
    }

    @Nullable
    KeyValue get(byte[] key) {
        if (tree == null) {
            synchronized (run) {
                if (isLatest()) {
                    long path = run.latest.pathOf(key);
                    run.path = Math.max(0, path);
                    return run.latest.at(path);
                }
            }
        }
        return tree().get(key);
    }

    /** Returns the version in which {@code entry} replaces {@code old}, which must be its key's entry in this version. */
    @SuppressWarnings("ReferenceEquality")
    KeyTreeVersion overwrite(KeyValue old, KeyValue entry) {
        if (tree == null) {
            synchronized (run) {
                if (isLatest()) {
                    // Allocate first, so that an OutOfMemoryError leaves this version intact.
                    KeyTreeVersion successor = new KeyTreeVersion(run, size);
                    long path = run.latest.at(run.path) == old ? run.path : pathOf(old, run.latest);
                    var unused = run.latest.overwrite(run.base, path, entry);
                    replacedByNext = old;
                    next = successor;
                    return successor;
                }
            }
        }
        KeyTree base = tree();
        return new KeyTreeVersion(new Run(base, base.overwrite(base, pathOf(old, base), entry)), size);
    }

    private boolean isLatest() {
        return tree == null && next == null;
    }

    private static long pathOf(KeyValue entry, KeyTree tree) {
        long path = tree.pathOf(KeyBackingArrayAccessor.of(entry.key()));
        Objects.requireNonNull(tree.at(path), "an overwritten key is absent");
        return path;
    }

    /** Returns this version's immutable tree. Ends the run, after which this version retains no other one. */
    KeyTree tree() {
        KeyTree known = tree;
        return known != null ? known : rebuild();
    }

    private KeyTree rebuild() {
        synchronized (run) {
            Deque<KeyTreeVersion> earlier = new ArrayDeque<>(0);
            KeyTreeVersion last = this;
            for (; last.next != null; last = last.next) {
                earlier.push(last);
            }
            KeyTree rebuilt = Objects.requireNonNullElse(last.tree, run.latest);
            last.tree = rebuilt;
            run.base = KeyTree.EMPTY;
            run.latest = KeyTree.EMPTY;
            // Give each version on the way its tree, so that no overwrite is undone twice.
            while (!earlier.isEmpty()) {
                KeyTreeVersion version = earlier.pop();
                KeyValue old = Objects.requireNonNull(version.replacedByNext);
                rebuilt = rebuilt.overwrite(rebuilt, pathOf(old, rebuilt), old);
                version.tree = rebuilt;
                version.next = null;
                version.replacedByNext = null;
            }
            return rebuilt;
        }
    }
}
