package dev.coracle.internal.hosts.catalogue;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The hosts on which a group should run. The group's replicas on all other hosts are to be removed.
 *
 * @param hosts the host IDs in ascending order. They include the host that should lead the group, and the target host
 *     of any replica move in progress
 */
public record DesiredGroupHosts(List<Long> hosts, ReplicaAssignment assignment) {
    public DesiredGroupHosts {
        hosts = hosts.stream().distinct().sorted().toList();
        if (!hosts.contains(assignment.leader())
                || (assignment.target() != 0 && !hosts.contains(assignment.target()))) {
            throw new IllegalArgumentException("hosts: " + hosts + " must include those of " + assignment);
        }
    }

    void write(ByteWriter out) {
        assignment.write(out.ids(hosts));
    }

    static DesiredGroupHosts read(ByteReader in) throws MalformedException {
        return new DesiredGroupHosts(in.ids("hosts"), ReplicaAssignment.read(in));
    }

    static void writeAll(Map<String, DesiredGroupHosts> byGroup, ByteWriter out) {
        out.int32(byGroup.size());
        new TreeMap<>(byGroup).forEach((name, layout) -> layout.write(out.text(name)));
    }

    static Map<String, DesiredGroupHosts> readAll(ByteReader in) throws MalformedException {
        Map<String, DesiredGroupHosts> byGroup = new TreeMap<>();
        for (int i = in.count("layouts", 1); i > 0; i--) {
            byGroup.put(in.text("group"), read(in));
        }
        return byGroup;
    }
}
