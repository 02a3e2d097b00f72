package dev.coracle.internal.hosts.client;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.requests.rpc.CallKind;
import java.util.ArrayList;
import java.util.List;

/**
 * The response to {@link CallKind#LOCATE}, which lists the requested groups that the host found in its copy of the
 * cluster's metadata (the catalogue).
 *
 * @param complete whether the host's catalogue was up to date. If so, a requested group that is missing from
 *     {@code found} did not exist when the request arrived
 */
public record GroupLocations(List<Location> found, boolean complete) {
    /** The maximum number of group names in one request. */
    public static final int MAX_NAMES = 1024;

    private static final int MIN_LOCATION_BYTES = Integer.BYTES + Long.BYTES + Integer.BYTES;

    /**
     * The replicas and the leader of one group.
     *
     * @param leaderHost the ID of the leader's host, or 0 if the responding host knows no leader
     * @param shards the number of shards in the group's shard set, or 0 if the group is not a shard
     */
    public record Location(GroupMetadata metadata, long leaderHost, int shards) {}

    public static byte[] request(List<String> names) {
        ByteWriter out = new ByteWriter().int32(names.size());
        names.forEach(out::text);
        return out.toByteArray();
    }

    public static List<String> readRequest(ByteReader in) throws MalformedException {
        int count = in.count("names", Integer.BYTES);
        ByteReader.require(count <= MAX_NAMES, "names", count + " must not be more than " + MAX_NAMES);
        List<String> names = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            names.add(in.text("name"));
        }
        return names;
    }

    public byte[] encode() {
        ByteWriter out = new ByteWriter().bool(complete).int32(found.size());
        for (Location location : found) {
            ByteWriter entry = new ByteWriter().int64(location.leaderHost).int32(location.shards);
            location.metadata.forClients().write(entry);
            out.bytes(entry.toByteArray());
        }
        return out.toByteArray();
    }

    /**
     * Decodes a response. Extra bytes after each location and at the end are ignored, so that later versions can add
     * fields.
     */
    public static GroupLocations decode(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        boolean complete = in.bool("complete");
        List<Location> found = new ArrayList<>();
        for (int i = in.count("locations", MIN_LOCATION_BYTES); i > 0; i--) {
            ByteReader entry = new ByteReader(in.bytes("location"));
            long leaderHost = entry.int64("leaderHost");
            int shards = entry.int32("shards");
            found.add(new Location(GroupMetadata.read(entry), leaderHost, shards));
        }
        return new GroupLocations(List.copyOf(found), complete);
    }
}
