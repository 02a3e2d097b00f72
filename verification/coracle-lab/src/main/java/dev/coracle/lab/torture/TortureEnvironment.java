package dev.coracle.lab.torture;

import dev.coracle.lab.torture.ExternalCommandRunner.ShellException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The environment in which the members of a torture run execute: their file systems and their network. This class also
 * determines which faults can be injected on this machine, by trying out the mechanism that each fault needs.
 */
final class TortureEnvironment {
    private static final int RESET_MILLIS = 2_000;

    private final Path folder;
    private final boolean lying;
    private final Map<FaultType, Means> means = new EnumMap<>(FaultType.class);
    private final List<MemberDiskVolume> volumes = new ArrayList<>();
    private @Nullable VirtualNetwork network;

    /**
     * Whether a fault is available on this machine. {@code text} says how the fault is implemented, or why it is
     * unavailable.
     */
    record Means(boolean isThere, String text) {}

    private TortureEnvironment(Path folder, boolean lying) {
        this.folder = folder;
        this.lying = lying;
    }

    /**
     * Creates the members' file systems and their network, as far as this machine allows.
     *
     * @param folder the directory for disk images and namespace files
     * @param confined null if this process runs in private Linux namespaces, in which its mounts and networks disappear
     *     when it exits; otherwise the reason why it does not
     * @param lying whether the members' syncs will report success without writing anything to disk
     */
    static TortureEnvironment build(Path folder, int members, @Nullable String confined, boolean lying)
            throws IOException, InterruptedException {
        TortureEnvironment lab = new TortureEnvironment(folder, lying);
        for (FaultType fault : List.of(FaultType.KILL, FaultType.KILL_ALL)) {
            lab.means.put(fault, new Means(true, "SIGKILL"));
        }
        lab.means.put(FaultType.PAUSE, new Means(true, "SIGSTOP, SIGCONT"));
        lab.means.put(FaultType.REPLACE, new Means(true, "SIGKILL, and the data directory is deleted"));
        lab.means.put(FaultType.DAMAGE, new Means(true, "SIGKILL, and bytes in one group's files are overwritten"));
        lab.tryStrace();
        Means strace = Objects.requireNonNull(lab.means.get(FaultType.EIO));
        lab.means.put(
                FaultType.SLOW_SYNC,
                strace.isThere
                        ? new Means(true, "strace -e inject=fdatasync,fsync:" + StraceFaultInjector.DELAY)
                        : strace);
        lab.makeVolumes(members, confined);
        lab.makeNetwork(members, confined);
        return lab;
    }

    /** Returns, for each kind of fault, whether it can be injected on this machine, and how or why not. */
    Map<FaultType, Means> means() {
        return means;
    }

    /** Returns the faults that are available on this machine. */
    Set<FaultType> faults() {
        Set<FaultType> there = EnumSet.noneOf(FaultType.class);
        means.forEach((fault, how) -> {
            if (how.isThere) {
                there.add(fault);
            }
        });
        return there;
    }

    MemberDiskVolume volume(int member) {
        return volumes.get(member);
    }

    /** Returns the members' virtual network, or null if all members share the loopback interface. */
    @Nullable
    VirtualNetwork network() {
        return network;
    }

    private void tryStrace() throws IOException, InterruptedException {
        Process victim;
        try {
            victim = new ProcessBuilder("sleep", "60").start();
        } catch (IOException e) {
            means.put(FaultType.EIO, new Means(false, String.valueOf(e.getMessage())));
            return;
        }
        try {
            StraceFaultInjector.attach(victim.pid(), "error=EIO:when=1", folder.resolve("strace"))
                    .detach();
            means.put(FaultType.EIO, new Means(true, "strace -e inject=fdatasync,fsync:error=EIO:when=1"));
        } catch (IOException | ShellException e) {
            means.put(FaultType.EIO, new Means(false, String.valueOf(e.getMessage())));
        } finally {
            victim.destroyForcibly();
        }
    }

    private void makeVolumes(int members, @Nullable String confined) throws IOException, InterruptedException {
        String refusal = confined != null ? confined : makeVolumes(members, MemberDiskVolume.Kind.EXT4);
        if (refusal == null) {
            setFull(tryToFill("each member's own ext4"));
            Means power = tryPower();
            means.put(FaultType.POWER, power);
            means.put(FaultType.POWER_ALL, power);
            return;
        }
        means.put(FaultType.POWER, new Means(false, refusal));
        means.put(FaultType.POWER_ALL, new Means(false, refusal));
        String second = confined != null ? confined : makeVolumes(members, MemberDiskVolume.Kind.TMPFS);
        if (second == null) {
            setFull(tryToFill("each member's own tmpfs"));
        } else {
            setFull(new Means(false, second));
            if (makeVolumes(members, MemberDiskVolume.Kind.FOLDER) != null) {
                throw new IOException(folder + ": no folders can be made there");
            }
        }
    }

    private void setFull(Means full) {
        means.put(FaultType.FULL_DISK, full);
        means.put(FaultType.KILL_FULL, full);
    }

    /** Creates the volumes of all members and returns null, or creates none and returns the reason. */
    private @Nullable String makeVolumes(int members, MemberDiskVolume.Kind kind)
            throws IOException, InterruptedException {
        for (int i = 0; i < members; i++) {
            MemberDiskVolume volume = new MemberDiskVolume(
                    kind, folder, "disk-" + kind.name().toLowerCase(Locale.ROOT) + "-" + (i + 1), lying);
            try {
                volume.create();
                volumes.add(volume);
            } catch (ShellException e) {
                unmount();
                return e.getMessage();
            }
        }
        return null;
    }

    private Means tryToFill(String text) throws IOException, InterruptedException {
        MemberDiskVolume volume = volumes.get(0);
        String refusal = null;
        try {
            volume.fill();
        } catch (ShellException e) {
            refusal = e.getMessage();
        }
        try {
            volume.free();
        } catch (ShellException e) {
            refusal = e.getMessage();
        }
        return refusal == null ? new Means(true, text + ", filled by fallocate") : new Means(false, refusal);
    }

    private Means tryPower() throws IOException, InterruptedException {
        MemberDiskVolume volume = volumes.get(0);
        Path file = volume.root().resolve("unsynced");
        try {
            Files.write(file, new byte[] {1});
            MemberDiskVolume.cutPower(List.of(volume));
            volume.unmount();
            volume.mount();
            if (Files.exists(file)) {
                Files.delete(file);
                return new Means(false, "FS_IOC_SHUTDOWN keeps what was not synced");
            }
            return new Means(true, "FS_IOC_SHUTDOWN of each member's loop-mounted ext4, SIGKILL, mounted again");
        } catch (ShellException e) {
            return new Means(false, String.valueOf(e.getMessage()));
        }
    }

    private void makeNetwork(int members, @Nullable String confined) throws IOException, InterruptedException {
        String refusal = confined;
        if (confined == null) {
            VirtualNetwork made = new VirtualNetwork(folder, members);
            try {
                made.create();
                network = made;
            } catch (ShellException e) {
                refusal = String.valueOf(e.getMessage());
            }
        }
        VirtualNetwork net = network;
        for (FaultType fault : FaultType.values()) {
            if (fault.isOfLinks()) {
                means.put(
                        fault,
                        net == null
                                ? new Means(false, String.valueOf(refusal))
                                : switch (fault) {
                                    case RESET -> tryReset();
                                    case SLOW_LINK -> trySlow(net);
                                    default ->
                                        new Means(
                                                true, "network namespaces; frames go to a hardware address of nobody");
                                });
            }
        }
    }

    private static Means trySlow(VirtualNetwork net) throws InterruptedException {
        try {
            net.slow(0);
            net.hurry(0);
            return new Means(true, "tc qdisc tbf");
        } catch (ShellException e) {
            return new Means(false, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Tests whether this kernel can reset connections. A kernel without that support ignores the request without an
     * error.
     */
    private static Means tryReset() throws IOException, InterruptedException {
        InetAddress loopback = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
        try (ServerSocket server = new ServerSocket(0, 1, loopback);
                Socket socket = new Socket(loopback, server.getLocalPort());
                InputStream in = socket.getInputStream()) {
            ExternalCommandRunner.run(
                    "ss", "-K", "-t", "state", "established", "dport", "=", ":" + server.getLocalPort());
            socket.setSoTimeout(RESET_MILLIS);
            int read = in.read();
            return new Means(false, "ss -K did not break a connection: read " + read);
        } catch (SocketTimeoutException e) {
            return new Means(false, "ss -K did not break a connection; the kernel needs CONFIG_INET_DIAG_DESTROY");
        } catch (SocketException e) {
            return new Means(true, "ss -K");
        } catch (ShellException e) {
            return new Means(false, String.valueOf(e.getMessage()));
        }
    }

    private void unmount() throws InterruptedException {
        for (MemberDiskVolume volume : volumes) {
            try {
                volume.unmount();
            } catch (ShellException e) {
                // Ignore: the mount disappears with this process's namespace.
            }
        }
        volumes.clear();
    }

    /** Unmounts the volumes and deletes the network. They must no longer be in use. */
    void close() throws IOException, InterruptedException {
        unmount();
        if (network != null) {
            try {
                network.delete();
            } catch (ShellException e) {
                // Ignore: the network disappears with this process's namespace.
            }
        }
    }
}
