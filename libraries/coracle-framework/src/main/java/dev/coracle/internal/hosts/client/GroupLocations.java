package dev.coracle.internal.hosts.client;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import java.util.ArrayList;
import java.util.List;

/**
 * The response to {@code LOCATE}, which lists the requested groups that the host found in its copy of the
 * cluster's metadata (the catalogue).
 *
 * @param complete whether the host's catalogue was up to date. If so, a requested group that is missing from
 *     {@code found} did not exist when the request arrived
 */
public record GroupLocations(List<Location> found, boolean complete) {
    /** The maximum number of group names in one request. */
    public static final int MAX_NAMES = 1024;

    static final WireFormat<List<String>> NAMES =
            new WireFormat<>((names, out) -> out.list(names, (name, each) -> each.text(name)), in -> {
                int count = in.count("names", Integer.BYTES);
                ByteReader.require(count <= MAX_NAMES, "names", count + " must not be more than " + MAX_NAMES);
                List<String> names = new ArrayList<>();
                while (names.size() < count) {
                    names.add(in.text("name"));
                }
                return names;
            });

    private static final WireFormat<List<Location>> LOCATIONS =
            WireFormat.listOf("locations", new WireFormat<>(Location::write, Location::read).delimited("location"));

    static final WireFormat<GroupLocations> FORMAT =
            new WireFormat<>((all, out) -> LOCATIONS.write(all.found, out.bool(all.complete)), in -> {
                boolean complete = in.bool("complete");
                return new GroupLocations(LOCATIONS.read(in), complete);
            });

    /**
     * The replicas and the leader of one group.
     *
     * @param leaderHost the ID of the leader's host, or 0 if the responding host knows no leader
     * @param shards the number of shards in the group's shard set, or 0 if the group is not a shard
     */
    public record Location(GroupMetadata metadata, long leaderHost, int shards) {
        private void write(ByteWriter out) {
            metadata.forClients().write(out.int64(leaderHost).int32(shards));
        }

        private static Location read(ByteReader in) throws MalformedException {
            long leaderHost = in.int64("leaderHost");
            int shards = in.int32("shards");
            return new Location(GroupMetadata.read(in), leaderHost, shards);
        }
    }
}
