package dev.coracle.store.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.EntryInfo;
import dev.coracle.Heap;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.store.JavaProcess;
import dev.coracle.store.Op;
import dev.coracle.store.Shape;
import dev.coracle.store.Span;
import dev.coracle.store.StoreLimits;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.RevisionHistory;
import dev.coracle.store.internal.model.StoreState;
import dev.coracle.store.internal.wire.Wire;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Holds the estimate against what a member's machine really keeps, in virtual machines of two kinds. */
@Timeout(300)
class FootprintTest {
    private static final String MEASURED = "measured ";
    private static final long NOISE_BYTES = 64 << 10;

    /**
     * Without these options, garbage, empty buffers and the JDK's softly referenced caches count as used. The caches expire after
     * some seconds, which would lower the measurement during which that happens.
     */
    private static final String ONLY_LIVE_OBJECTS =
            "-XX:MarkSweepDeadRatio=0 -XX:-UseTLAB -XX:SoftRefLRUPolicyMSPerMB=0";

    @Tag("long")
    @ParameterizedTest
    @ValueSource(strings = {"-XX:+UseSerialGC", "-XX:+UseG1GC -XX:-UseCompressedOops"})
    void theEstimateIsAboveTheMeasuredSizeButNotFar(String options) throws Exception {
        Process process = JavaProcess.start(options + " -Xmx128m " + ONLY_LIVE_OBJECTS, Scale.class);
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        System.out.print(output);
        assertThat(process.waitFor()).isZero();
        List<String> lines =
                output.lines().filter(line -> line.startsWith(MEASURED)).toList();
        assertThat(lines).isNotEmpty().allSatisfy(line -> {
            String[] words = line.split(" ", -1);
            long measured = Long.parseLong(words[1]);
            assertThat(Long.parseLong(words[3])).isBetween(measured - NOISE_BYTES, measured * 8 / 5 + NOISE_BYTES);
        });
    }

    /** Builds states, and prints their sizes. */
    static final class Scale {
        private static final long LEASE = 0x1234_5678_9abcL;
        private static final long STEP_BYTES = 2 << 20;
        private static final Heap HEAP = World.real().threads().heap();

        private StoreStateMachine machine = new StoreStateMachine(() -> 0);
        private long index;
        private long emptyBytes;

        public static void main(String[] arguments) throws IOException {
            // The first round loads the classes.
            Scale scale = new Scale();
            scale.apply(new Request.Write(Shape.WITH_TTL.batch(0, LEASE)));
            scale.compact();
            scale.restore();
            scale.apply(new Request.Write(Op.all(Op.delete(Span.all()))));
            for (Shape shape : Shape.values()) {
                scale.weigh(shape);
            }
            scale.weighLeases();
        }

        private void weighLeases() {
            begin();
            while (estimate() < STEP_BYTES) {
                apply(new Request.Grant(0, 60_000));
            }
            print("leases");
        }

        private void weigh(Shape shape) throws IOException {
            begin();
            int keys = 0;
            while (machine.state().live().on(HEAP) < STEP_BYTES) {
                apply(new Request.Write(Op.all(shape.put(keys++, LEASE))));
            }
            print(shape + " with their history");
            compact();
            print(shape + " compacted");
            for (int i = 0; i < keys; i++) {
                apply(new Request.Write(Op.all(shape.put(i, LEASE))));
            }
            print(shape + " overwritten");
            restore();
            print(shape + " restored");
            compact();
            for (int i = 0; i < keys / 4; i++) {
                apply(new Request.Write(
                        Op.all(Op.delete(Span.of(shape.put(i, LEASE).key())))));
            }
            print(shape + " deleted one by one");
            apply(new Request.Write(Op.all(Op.delete(Span.all()))));
            print(shape + " deleted at once");
        }

        private void begin() {
            machine = new StoreStateMachine(() -> 0);
            emptyBytes = usedBytes();
            apply(new Request.SetLimits(new StoreLimits(Long.MAX_VALUE, Long.MAX_VALUE)));
            apply(new Request.Grant(LEASE, 60_000));
        }

        private void apply(Request request) {
            machine.apply(Wire.REQUESTS.decode(Wire.REQUESTS.encode(request)), EntryInfo.of(++index, null));
        }

        private void compact() {
            apply(new Request.Compact(machine.state().revision()));
            // Watches keep the earlier state for two sweeps.
            machine.feed().sweep(++index * 1_000_000_000L);
            machine.feed().sweep(++index * 1_000_000_000L);
        }

        private void restore() throws IOException {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            try (var pinned = machine.snapshot()) {
                pinned.writeTo(out);
            }
            machine.restore(new ByteArrayInputStream(out.toByteArray()));
        }

        private long estimate() {
            StoreState state = machine.state();
            return state.live().plus(state.history().footprint()).on(HEAP);
        }

        private void print(String what) {
            // The history is largest once readers have derived its trees.
            RevisionHistory history = machine.state().history();
            for (long revision = history.oldest(); revision <= history.newest(); revision++) {
                var unused = history.keysAt(revision);
            }
            long measured = usedBytes() - emptyBytes;
            System.out.println(MEASURED + measured + " estimated " + estimate() + " " + what);
        }

        /** Collects until that frees no more, since what a cleaner or a reference holds outlives one collection. */
        private static long usedBytes() {
            long least = Long.MAX_VALUE;
            while (true) {
                System.gc();
                long used = Runtime.getRuntime().totalMemory()
                        - Runtime.getRuntime().freeMemory();
                if (used >= least) {
                    return least;
                }
                least = used;
            }
        }
    }
}
