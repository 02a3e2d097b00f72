package dev.coracle.entities.internal.client;

import dev.coracle.Codec;
import dev.coracle.HostClient;
import dev.coracle.RaftException;
import dev.coracle.entities.internal.format.ExportImportRequest;
import dev.coracle.entities.internal.format.ExportImportRequest.Status;
import dev.coracle.entities.internal.format.ExportImportRequest.Step;
import dev.coracle.entities.internal.format.ShardFence;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.shard.ShardGroupTypeFactory;
import dev.coracle.internal.foundation.extension.DecidingStateMachine.Mode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/** Sends {@link ExportImportRequest}s to the shards of one entity type. */
public record ExportImportRequestSender(String type, EntityShardRouter router) {
    /** Looks up the shards of a type with retries, and throws the same exceptions as {@link HostClient#shards}. */
    public static ExportImportRequestSender of(HostClient client, String type) {
        return new ExportImportRequestSender(
                type,
                EntityShardRouter.to(
                        RetriedRequest.call(() -> client.shards(type, ShardGroupTypeFactory.ofClient(type)))));
    }

    String nameOf(int shard) {
        return type + "/" + shard;
    }

    <T> RetriedRequest<T> send(int shard, ShardRequest request, Function<byte[], T> decoder) {
        return new RetriedRequest<>(
                nameOf(shard),
                () -> router.request(
                        shard, request, Mode.ADMINISTRATION, null, answer -> decoder.apply(answer.orThrow())));
    }

    RetriedRequest<Step> step(int shard, ExportImportRequest request) {
        return send(shard, request, Step.CODEC::decode);
    }

    List<Status> statuses() throws IOException {
        return RetriedRequest.awaitAll(
                router.shards(), shard -> send(shard, new ExportImportRequest.ReadStatus(), Status.CODEC::decode));
    }

    /** Returns whether any shard requires the level, in which case all hosts have it. */
    boolean requiresLevel(int level) throws IOException {
        try {
            return RetriedRequest.awaitAll(
                            router.shards(),
                            shard -> send(shard, new ExportImportRequest.ReadLevel(), Codec.int64()::decode))
                    .stream()
                    .anyMatch(required -> required >= level);
        } catch (IOException e) {
            if (e.getCause() instanceof RaftException failure && failure.kind() == RaftException.Kind.REFUSED) {
                return false;
            }
            throw e;
        }
    }

    /**
     * Applies {@code change} to each shard's fence (its freeze and import state): first to that of shard 0, and then
     * to the others concurrently. Fails if a fence to be changed no longer matches {@code expected}.
     */
    void changeFences(List<Status> expected, UnaryOperator<ShardFence> change) throws IOException {
        changeFences(expected, change, IntStream.of(0));
        changeFences(expected, change, IntStream.range(1, expected.size()));
    }

    private void changeFences(List<Status> expected, UnaryOperator<ShardFence> change, IntStream shards)
            throws IOException {
        List<Supplier<RetriedRequest<byte[]>>> requests = new ArrayList<>();
        shards.forEach(shard -> {
            ShardFence before = expected.get(shard).fence();
            ShardFence after = change.apply(before);
            if (!after.equals(before)) {
                requests.add(() -> send(shard, new ExportImportRequest.SetFence(before, after), empty -> empty));
            }
        });
        var unused =
                RetriedRequest.awaitAll(requests.size(), i -> requests.get(i).get());
    }
}
