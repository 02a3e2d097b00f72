package dev.coracle.server.internal.settings;

import dev.coracle.Member;
import dev.coracle.node.transport.HostPort;
import dev.coracle.server.internal.base.NetworkAddressParser;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/** Parses {@code cluster_config.toml}, the file that lists the initial members of a static cluster. */
public final class ClusterConfigParser {
    /**
     * The pattern of a host name. A name that ends with a numeric label is rejected, because it is probably a mistyped
     * IP address.
     */
    private static final Pattern HOST_NAME =
            Pattern.compile("(?=.{1,254}$)(\\w[\\w-]*\\.)*(?![0-9]+\\.?$)\\w[\\w-]*\\.?");

    private ClusterConfigParser() {}

    /**
     * Reads the members in file order. Checks that IDs and addresses are unique, that at least one member is a voter,
     * and that at most one is the leader.
     */
    public static List<Member> read(Path file) throws ConfigException {
        TomlTable raft = TomlTable.read(file, List.of("raft")).table("raft", List.of("peers"));
        List<TomlTable> peers =
                raft == null ? List.of() : raft.tables("peers", List.of("ip", "host", "port", "node_id", "role"));
        if (peers.isEmpty()) {
            throw new ConfigException(
                    file + ": raft.peers: is missing, there must be a [[raft.peers]] for each member");
        }
        List<Member> members = new ArrayList<>();
        Set<Long> ids = new HashSet<>();
        Set<String> addresses = new HashSet<>();
        boolean led = false;
        for (TomlTable peer : peers) {
            Member member = member(peer);
            if (!ids.add(member.id())) {
                throw peer.bad("node_id", "is a duplicate, the ids of members must differ");
            }
            if (!addresses.add(member.address().toLowerCase(Locale.ROOT))) {
                throw peer.bad("port", "makes " + member.address() + ", which is a duplicate, addresses must differ");
            }
            if (led && member.role() == Member.Role.LEADER) {
                throw peer.bad("role", "is a duplicate, at most one member may have it");
            }
            led |= member.role() == Member.Role.LEADER;
            members.add(member);
        }
        if (members.stream().allMatch(member -> member.role() == Member.Role.LEARNER)) {
            throw new ConfigException(file + ": raft.peers: all are learners, at least one must be a voter or leader");
        }
        return List.copyOf(members);
    }

    private static Member member(TomlTable peer) throws ConfigException {
        if (peer.has("host") && peer.has("ip")) {
            throw peer.bad("host", "cannot be combined with ip; keep one");
        }
        String key = peer.has("host") ? "host" : "ip";
        String host = peer.text(key);
        if (!NetworkAddressParser.isIp(host) && !HOST_NAME.matcher(host).matches()) {
            throw peer.bad(key, "must be an IPv4 or IPv6 address or a host name, without a port");
        }
        int port = (int) peer.integer("port", 1, 65_535);
        long id = peer.integer("node_id", 1, Long.MAX_VALUE);
        Member.Role role = switch (peer.text("role").toLowerCase(Locale.ROOT)) {
            case "leader" -> Member.Role.LEADER;
            case "voter" -> Member.Role.VOTER;
            case "learner" -> Member.Role.LEARNER;
            default -> throw peer.bad("role", "must be leader, voter or learner");
        };
        return new Member(id, new HostPort(host, port).toString(), role);
    }
}
