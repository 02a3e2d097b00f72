package dev.coracle.lab.torture;

import dev.coracle.lab.torture.ExternalCommandRunner.ShellException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A virtual network with one network namespace per member, joined by a bridge that this process is also attached to. A
 * link is cut by sending its frames to an unused MAC address. The frames are then silently dropped in that direction
 * only, and connections stay open, as with an unplugged cable. Only traffic between members is affected.
 */
final class VirtualNetwork {
    private static final String NOBODY = "02:00:00:00:00:ff";
    private static final String BRIDGE = "torture";
    private static final String HERE = "10.99.0.254/24";

    private final Path folder;
    private final int members;

    /** Describes a network without creating it. The namespace files will be in {@code folder}. */
    VirtualNetwork(Path folder, int members) {
        this.folder = folder;
        this.members = members;
    }

    /**
     * Creates the bridge and the namespaces. This process must run in its own network namespace, so that everything is
     * removed when it exits.
     */
    void create() throws IOException, ShellException, InterruptedException {
        ExternalCommandRunner.run("ip", "link", "set", "lo", "up");
        ExternalCommandRunner.run("ip", "link", "add", BRIDGE, "type", "bridge");
        ExternalCommandRunner.run("ip", "addr", "add", HERE, "dev", BRIDGE);
        ExternalCommandRunner.run("ip", "link", "set", BRIDGE, "up");
        for (int member = 0; member < members; member++) {
            Files.createFile(namespace(member));
            ExternalCommandRunner.run("unshare", "--net=" + namespace(member), "true");
            String cable = "member" + (member + 1);
            ExternalCommandRunner.run(
                    "ip",
                    "link",
                    "add",
                    cable,
                    "type",
                    "veth",
                    "peer",
                    "name",
                    "eth0",
                    "netns",
                    namespace(member).toString());
            ExternalCommandRunner.run("ip", "link", "set", cable, "master", BRIDGE, "up");
            inside(member, "ip", "link", "set", "lo", "up");
            inside(member, "ip", "link", "set", "eth0", "address", hardware(member), "up");
            inside(member, "ip", "addr", "add", address(member) + "/24", "dev", "eth0");
        }
        for (int from = 0; from < members; from++) {
            for (int to = 0; to < members; to++) {
                if (from != to) {
                    join(from, to);
                }
            }
        }
    }

    private Path namespace(int member) {
        return folder.resolve("net-" + (member + 1));
    }

    /** Returns the IP address of the member with the given index. */
    static String address(int member) {
        return "10.99.0." + (member + 1);
    }

    private static String hardware(int member) {
        return "02:00:00:00:00:%02x".formatted(member + 1);
    }

    /**
     * Returns the command prefix that runs a command in a member's network namespace, without forking a new process.
     */
    List<String> prefix(int member) {
        return List.of("nsenter", "--net=" + namespace(member));
    }

    private void inside(int member, String... command) throws ShellException, InterruptedException {
        List<String> whole = new ArrayList<>(prefix(member));
        whole.addAll(List.of(command));
        ExternalCommandRunner.run(whole);
    }

    /** Drops all traffic from one member to another. */
    void cut(int from, int to) throws ShellException, InterruptedException {
        send(from, to, NOBODY);
    }

    /** Restores the traffic from one member to another. */
    void join(int from, int to) throws ShellException, InterruptedException {
        send(from, to, hardware(to));
    }

    private void send(int from, int to, String hardware) throws ShellException, InterruptedException {
        inside(from, "ip", "neigh", "replace", address(to), "lladdr", hardware, "dev", "eth0", "nud", "permanent");
    }

    /** Limits the bandwidth of a member's outgoing traffic. */
    void slow(int member) throws ShellException, InterruptedException {
        inside(
                member, "tc", "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", "512kbit", "burst", "16kb",
                "latency", "400ms");
    }

    /** Removes the bandwidth limit on a member's outgoing traffic. */
    void hurry(int member) throws ShellException, InterruptedException {
        inside(member, "tc", "qdisc", "del", "dev", "eth0", "root");
    }

    /** Resets all TCP connections of a member. Both ends are notified. */
    void reset(int member) throws ShellException, InterruptedException {
        inside(member, "ss", "-K", "-t", "state", "established");
    }

    /** Deletes the members' network namespaces. */
    void delete() throws IOException, ShellException, InterruptedException {
        for (int member = 0; member < members; member++) {
            if (Files.exists(namespace(member))) {
                ExternalCommandRunner.run("umount", namespace(member).toString());
            }
        }
    }
}
