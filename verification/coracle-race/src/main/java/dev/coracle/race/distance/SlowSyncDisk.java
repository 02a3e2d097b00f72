package dev.coracle.race.distance;

import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.concurrent.locks.LockSupport;

/** Wraps a disk so that each sync of a file takes a minimum time. */
final class SlowSyncDisk {
    private SlowSyncDisk() {}

    static Disk wrap(Disk disk, long syncNanos) {
        return wrap(Disk.class, disk, syncNanos);
    }

    private static <T> T wrap(Class<T> type, T target, long syncNanos) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    long beginNanos = System.nanoTime();
                    Object result;
                    try {
                        result = method.invoke(target, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getTargetException();
                    }
                    if (method.getName().equals("sync")) {
                        parkUntil(beginNanos + syncNanos);
                    }
                    return result instanceof DiskFile file ? wrap(DiskFile.class, file, syncNanos) : result;
                }));
    }

    private static void parkUntil(long nanos) {
        for (long left; (left = nanos - System.nanoTime()) > 0; ) {
            LockSupport.parkNanos(left);
        }
    }
}
