package dev.coracle.store.internal.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.coracle.store.Compare;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.StoreLimits;
import dev.coracle.store.internal.wire.StoreSnapshotFormat;
import dev.coracle.store.internal.wire.Wire;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs random requests, and compares a checksum of all encoded requests, replies, events and snapshots with that of
 * release 68db01a5. To record a checksum, run {@link #main} with that release's jars on the class path.
 */
@Tag("slow")
class ReleasedBehaviorTest {
    private static final int STEPS = 12_000;

    /** The percentage is that of plain puts. The rest are commands of all kinds, reads, held states and restores. */
    @ParameterizedTest(name = "seed {0}")
    @CsvSource({
        "1, 30, 20, 20000, 3388712590",
        "2, 3000, 50, 3000000, 127605859",
        "3, 1500, 99, 6000000, 808228800",
        "4, 200, 90, 1, 585025869"
    })
    void behavesLikeTheRelease(long seed, int keys, int putPercent, long historyBytes, long checksum)
            throws IOException {
        assertThat(new Run(seed, keys, putPercent, historyBytes).checksum()).isEqualTo(checksum);
    }

    public static void main(String[] row) throws IOException {
        long[] numbers = Arrays.stream(row).mapToLong(Long::parseLong).toArray();
        System.out.println(new Run(numbers[0], (int) numbers[1], (int) numbers[2], numbers[3]).checksum());
    }

    private static final class Run {
        private final CRC32 checksum = new CRC32();
        private final Applying store = new Applying();
        private final List<StoreState> held = new ArrayList<>();
        private final Random random;
        private final int keys;
        private final int putPercent;

        Run(long seed, int keys, int putPercent, long historyBytes) {
            random = new Random(seed);
            this.keys = keys;
            this.putPercent = putPercent;
            apply(new Request.SetLimits(new StoreLimits(keys * 700L, historyBytes)));
        }

        long checksum() throws IOException {
            for (int step = 0; step < STEPS; step++) {
                if (random.nextInt(100) < putPercent) {
                    apply(new Request.Write(Op.all(Op.put(key(), value()))));
                } else {
                    step();
                }
                if (random.nextInt(200) == 0) {
                    held.add(store.state);
                }
            }
            for (StoreState state : held) {
                snapshot(state);
            }
            return checksum.getValue();
        }

        private void step() throws IOException {
            StoreState state = store.state;
            StoreState any = held.isEmpty() || random.nextBoolean() ? state : held.get(random.nextInt(held.size()));
            int choice = random.nextInt(200);
            try {
                if (choice == 0) {
                    store.state = StoreSnapshotFormat.read(new ByteArrayInputStream(snapshot(state)));
                } else if (choice == 1) {
                    apply(new Request.Compact(revision(state)));
                } else if (choice < 8) {
                    apply(new Request.Grant(random.nextInt(6), 1000));
                } else if (choice < 10) {
                    apply(new Request.Revoke(random.nextInt(6)));
                } else if (choice < 12) {
                    apply(new Request.Renew(random.nextInt(6)));
                } else if (choice < 14) {
                    apply(new Request.Age(state.leases().values().stream()
                            .map(lease -> new Request.Aging(lease.id(), lease.stamp(), random.nextInt(900)))
                            .toList()));
                } else if (choice < 24) {
                    note(any.growthBy(txn(1)).name());
                } else if (choice < 30) {
                    Request.Cursor from = new Request.Cursor(0, revision(any), 0);
                    reply(WatchEventPageReader.read(any, span(), from, random.nextBoolean()));
                } else if (choice < 80) {
                    Request.Page page = (Request.Page) transmit(new Request.Page(get(any)));
                    reply(new StoreResponse.Ran(
                            random.nextLong(), ReadAndConditionExecutor.paged().read(any, Op.all(page.get()))));
                } else {
                    apply(new Request.Write(choice < 140 ? Op.all(operation(0)) : txn(1)));
                }
            } catch (StoreException refusal) {
                reply(StoreResponse.Refused.of(refusal));
            }
        }

        private void apply(Request request) {
            reply(store.apply(transmit(request)));
            reply(new StoreResponse.Changes(store.last.events(), new Request.Cursor(0, 0, 0)));
            reply(new StoreResponse.Status(store.state.status()));
        }

        /** Encodes and decodes a request. Sometimes also decodes a damaged copy. */
        private Request transmit(Request request) {
            byte[] bytes = Wire.REQUESTS.encode(request);
            checksum.update(bytes);
            if (random.nextInt(4) == 0) {
                try {
                    Request other = Wire.REQUESTS.decode(damaged(bytes));
                    if (other instanceof Request.Partial partial) {
                        note(partial.unknown());
                        other = partial.known();
                    }
                    checksum.update(Wire.REQUESTS.encode(other));
                } catch (IllegalArgumentException e) {
                    note("unreadable");
                }
            }
            Request decoded = Wire.REQUESTS.decode(bytes);
            assertThat(decoded).isEqualTo(request);
            return decoded;
        }

        private void reply(StoreResponse reply) {
            byte[] bytes = Wire.REPLIES.encode(reply);
            checksum.update(bytes);
            assertThat(Wire.REPLIES.decode(bytes)).isEqualTo(reply);
            if (reply instanceof StoreResponse.Ran && random.nextInt(4) == 0) {
                try {
                    checksum.update(Wire.REPLIES.encode(Wire.REPLIES.decode(damaged(bytes))));
                } catch (IllegalArgumentException e) {
                    note("unreadable");
                }
            }
        }

        private byte[] damaged(byte[] bytes) {
            byte[] copy = Arrays.copyOf(bytes, bytes.length + (random.nextInt(4) == 0 ? random.nextInt(4) - 1 : 0));
            int place = random.nextInt(random.nextBoolean() ? copy.length : Math.min(copy.length, 40));
            copy[place] ^= (byte) (1 << random.nextInt(8));
            return copy;
        }

        private void note(String text) {
            checksum.update(text.getBytes(StandardCharsets.UTF_8));
        }

        private byte[] snapshot(StoreState state) throws IOException {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            StoreSnapshotFormat.write(state, out);
            byte[] bytes = out.toByteArray();
            checksum.update(bytes);
            return bytes;
        }

        private Op.Txn txn(int depth) {
            List<Compare> conditions = random.nextBoolean()
                    ? List.of()
                    : List.of(new Compare(
                            span(),
                            Compare.Target.VERSION,
                            Compare.Relation.LESS,
                            random.nextInt(5),
                            ByteString.EMPTY));
            return new Op.Txn(conditions, operations(depth), operations(depth));
        }

        private List<Op> operations(int depth) {
            return IntStream.range(0, random.nextInt(5))
                    .mapToObj(unused -> operation(depth))
                    .toList();
        }

        private Op operation(int depth) {
            return switch (random.nextInt(depth == 0 ? 13 : 14)) {
                case 0 -> new Op.Delete(random.nextInt(8) == 0 ? span() : Span.of(key()), random.nextBoolean());
                case 1 -> new Op.Add(key(), random.nextInt());
                case 2, 3 -> get(store.state);
                case 4 -> Op.put(key(), value()).withLease(random.nextInt(6));
                case 5 -> new Op.Put(key(), value(), 0, 1000, false, false, false);
                case 6 -> new Op.Put(key(), ByteString.EMPTY, 0, 0, true, random.nextBoolean(), false);
                case 7 -> Op.put(key(), value()).withPrevious();
                case 13 -> txn(depth - 1);
                default -> Op.put(key(), value());
            };
        }

        private Op.Get get(StoreState state) {
            Op.Get get = Op.get(span()).atRevision(random.nextBoolean() ? 0 : revision(state));
            return random.nextInt(4) > 0
                    ? get
                    : get.withLimit(random.nextInt(4))
                            .sortedBy(Op.Get.Sort.values()[random.nextInt(5)], random.nextBoolean())
                            .withContent(Op.Get.Content.values()[random.nextInt(3)]);
        }

        /** Returns a revision of the history, or one just outside it. */
        private long revision(StoreState state) {
            int length = (int) (state.revision() - state.history().oldest());
            return state.revision() + 1 - random.nextInt(3 + (random.nextBoolean() ? length : Math.min(length, 40)));
        }

        private Span span() {
            ByteString key = key();
            return random.nextInt(3) > 0 ? Span.of(key) : Span.prefix(key.substring(0, key.size() - 1));
        }

        private ByteString key() {
            int number = random.nextInt(keys);
            return ByteString.copyFromUtf8("k" + "/".repeat(number % 7 == 0 ? 130 : number % 3 * 5) + number);
        }

        private ByteString value() {
            byte[] value = new byte[random.nextInt(1000) == 0 ? 70_000 : random.nextInt(1 << random.nextInt(10))];
            random.nextBytes(value);
            return ByteString.copyFrom(value);
        }
    }
}
