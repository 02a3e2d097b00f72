package dev.coracle.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class RangeStreamTest extends Served {
    private static final String STREAM = "etcdserverpb.KV/RangeStream";
    private static final int KEYS = 30;

    private long revision;

    /** The keys take more than the connection buffers, so a client that does not read stops the stream. */
    @BeforeEach
    void fill() {
        for (int i = 0; i < KEYS; i++) {
            revision = put("r/" + i, "v".repeat(400_000));
        }
    }

    /** Merges the chunks, as etcd's API describes it. Only the last may have more than entries. */
    private static Fields merged(Fields first, RawClient.Exchange stream) {
        List<Fields> chunks = new ArrayList<>(List.of(first.message(1)));
        for (Object next = stream.take(); next instanceof Fields chunk; next = stream.take()) {
            assertThat(chunks.get(chunks.size() - 1).set().asMap()).containsOnlyKeys(2);
            chunks.add(chunk.message(1));
        }
        assertThat(stream.ended.join()).isEqualTo(RawClient.OK);
        return chunks.stream()
                .reduce((one, other) ->
                        new Fields(one.set().toBuilder().mergeFrom(other.set()).build()))
                .orElseThrow();
    }

    @Test
    void theChunksTogetherAreTheResponseOfRange() {
        for (Object[] request : new Object[][] {
            {1, "r/", 2, "r0"},
            {1, "r/", 2, "r0", 3, 3},
            {1, "r/", 2, "r0", 3, 7},
            {1, "r/", 2, "r0", 3, 7, 6, 2},
            {1, "r/", 2, "r0", 3, KEYS},
            {1, "r/", 2, "r0", 4, revision - 5, 7, true},
            {1, "r/", 2, "r0", 8, true},
            {1, "r/", 2, "r0", 9, true, 3, 1},
            {1, "r/1"},
            {1, "absent"}
        }) {
            RawClient.Exchange stream = client.begin(STREAM, request);
            assertThat(merged(stream.next(), stream).equals(client.call(RawClient.RANGE, request)))
                    .as(List.of(request).toString())
                    .isTrue();
        }
    }

    @Test
    void aSlowClientGetsOneRevisionOrLearnsOfItsCompaction() {
        Fields expected = client.call(RawClient.RANGE, 1, "r/", 2, "r0");
        RawClient.Exchange patient = client.begin(STREAM, 1, "r/", 2, "r0");
        Fields first = patient.next();
        try (RawClient other = new RawClient(server)) {
            RawClient.Exchange late = other.begin(STREAM, 1, "r/", 2, "r0");
            late.next();
            long deleted = client.call(RawClient.DELETE, 1, "r/", 2, "r0").revision();
            assertThat(merged(first, patient).equals(expected)).isTrue();

            client.call(RawClient.COMPACT, 1, deleted);
            assertThat(late.end()).isEqualTo("OUT_OF_RANGE: etcdserver: mvcc: required revision has been compacted");
        }
    }

    @Test
    void refusesWhatEtcdRefuses() {
        assertThat(client.failure(STREAM)).isEqualTo("INVALID_ARGUMENT: etcdserver: key is not provided");
        assertThat(client.failure(STREAM, 1, "r/", 4, revision + 1)).endsWith("future revision");
        assertThat(client.failure(STREAM, 1, "r/", 5, 2))
                .isEqualTo("UNIMPLEMENTED: RangeStream does not support custom sort orders");
        assertThat(client.failure(STREAM, 1, "r/", 10, 1))
                .isEqualTo("UNIMPLEMENTED: RangeStream does not support revision filters");
        assertThat(client.open(STREAM).halfClose().end()).startsWith("INVALID_ARGUMENT: request: it is missing");
    }
}
