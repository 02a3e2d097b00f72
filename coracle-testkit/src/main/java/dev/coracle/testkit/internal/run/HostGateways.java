package dev.coracle.testkit.internal.run;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.RaftClient;
import dev.coracle.RaftHost;
import dev.coracle.Shards;
import dev.coracle.testkit.internal.cluster.Gateway;
import dev.coracle.testkit.internal.cluster.HostCluster;
import dev.coracle.testkit.internal.cluster.RaftHostProcess;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Opens the ways to a hosted group that do not begin at one of its replicas. A shard is reached by one of its keys. */
final class HostGateways {
    private final HostCluster cluster;

    /** The number of shards in each set. */
    private final Map<String, Integer> counts = new HashMap<>();

    HostGateways(HostCluster cluster) {
        this.cluster = cluster;
    }

    void onShards(String set, int count) {
        counts.put(set, count);
    }

    <C, R extends @Nullable Object> Gateway.Factory<C, R> of(String group, Codec<C> commands, Codec<R> results) {
        return (host, timeout, random) -> throughHost(group, host, timeout, random);
    }

    @SuppressWarnings("unchecked") // The group's type has these commands and results.
    private <C, R extends @Nullable Object> Gateway<C, R> throughHost(
            String group, int host, Duration timeout, SplittableRandom random) {
        RaftHostProcess process = Objects.requireNonNull(cluster.process(host));
        RaftHost started = Objects.requireNonNull(process.host());
        GroupType<C, R, ?> type = (GroupType<C, R, ?>) process.type(group);
        RaftClient<C, R> client =
                choose("RaftHost", group, random, () -> started.client(group, type), set -> started.shards(set, type));
        return new Gateway.Remote<>(cluster.calls(), process.process(), client, timeout, random);
    }

    private <C, R extends @Nullable Object> RaftClient<C, R> choose(
            String owner,
            String group,
            SplittableRandom random,
            Supplier<RaftClient<C, R>> byName,
            Function<String, Shards<C, R>> sets) {
        int slash = group.indexOf('/');
        if (slash < 0 || random.nextInt(4) == 0) {
            cluster.calls().note(owner + ".client/2");
            return byName.get();
        }
        cluster.calls().note(owner + ".shards/2");
        String set = group.substring(0, slash);
        int count = Objects.requireNonNull(counts.get(set));
        int index = Integer.parseInt(group.substring(slash + 1));
        Shards<C, R> shards = sets.apply(set);
        while (true) {
            long number = random.nextLong();
            String text = "clé " + number;
            int form = random.nextInt(3);
            byte[] bytes = form == 0
                    ? text.getBytes(StandardCharsets.UTF_8)
                    : ByteBuffer.allocate(Long.BYTES).putLong(number).array();
            CRC32C checksum = new CRC32C();
            checksum.update(bytes);
            if (checksum.getValue() % count == index) {
                return form == 0 ? shards.of(text) : form == 1 ? shards.of(number) : shards.of(bytes);
            }
        }
    }
}
