package dev.coracle.testsupport;

import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * A simple fuzzer for decoders. It changes, removes or inserts bytes in valid input, and checks that the decoder either
 * returns a value or rejects the input in its documented way, without allocating too much memory. The same seed
 * produces the same inputs.
 */
public final class Mutations {
    /** The decoder under test. */
    @FunctionalInterface
    public interface Reader {
        /**
         * Decodes bytes that may be damaged. May be called several times with the same bytes.
         *
         * @return true if the bytes were accepted; false if they were rejected in the documented way
         * @throws Exception if decoding failed in any other way
         */
        boolean read(byte[] bytes) throws Exception;
    }

    private static final com.sun.management.ThreadMXBean THREADS =
            (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();

    private static final int ATTEMPTS = 3;

    private final String what;
    private final long seed;
    private final Random random;

    /** Creates a fuzzer, and prints its seed. */
    public Mutations(String what, long seed) {
        this.what = what;
        this.seed = seed;
        this.random = new Random(seed);
        System.out.println("mutations of " + what + ", seed " + seed);
    }

    /** Returns this fuzzer's random number generator, for generating sample inputs. */
    public Random random() {
        return random;
    }

    /** Returns a copy of the valid input with one to three random changes. */
    public byte[] mutated(byte[] sound) {
        byte[] bytes = sound.clone();
        for (int n = 1 + random.nextInt(3); n > 0; n--) {
            int at = random.nextInt(bytes.length + 1);
            switch (random.nextInt(5)) {
                case 0 -> change(bytes, at, (byte) (1 << random.nextInt(8)));
                case 1 -> change(bytes, at, (byte) random.nextInt());
                case 2 -> bytes = without(bytes, at, 1 + random.nextInt(16));
                case 3 -> bytes = with(bytes, at, more());
                default -> bytes = Arrays.copyOf(bytes, at);
            }
        }
        return bytes;
    }

    /**
     * Passes a valid sample to the reader, followed by random mutations of it, for {@code rounds} inputs in total.
     *
     * @param most the maximum number of bytes that one read may allocate
     * @throws AssertionError if a read allocates more or throws; the message includes the input
     */
    public void read(byte[] sound, int rounds, long most, Reader reader) {
        for (int round = 0; round < rounds; round++) {
            byte[] bytes = round == 0 ? sound : mutated(sound);
            boolean taken;
            long cost;
            int attempts = 0;
            do {
                long before = THREADS.getCurrentThreadAllocatedBytes();
                try {
                    taken = reader.read(bytes);
                } catch (Exception | Error e) {
                    throw failure(round, bytes, e.toString(), e);
                }
                cost = THREADS.getCurrentThreadAllocatedBytes() - before;
                // Retry if too much was allocated, because the first execution of a code path also loads classes.
            } while (cost > most && ++attempts < ATTEMPTS);
            if (cost > most) {
                throw failure(round, bytes, "it cost " + cost + " bytes of memory, more than " + most, null);
            }
            if (round == 0 && !taken) {
                throw failure(round, bytes, "the sound bytes are refused", null);
            }
        }
    }

    private AssertionError failure(int round, byte[] bytes, String text, @Nullable Throwable cause) {
        return new AssertionError(
                what + ", seed " + seed + ", round " + round + ": " + text + ", reading " + Arrays.toString(bytes),
                cause);
    }

    private byte[] more() {
        byte[] more = new byte[1 + random.nextInt(16)];
        if (random.nextBoolean()) {
            random.nextBytes(more);
        } else {
            // Insert bytes that decode as a huge length field.
            Arrays.fill(more, (byte) (random.nextBoolean() ? 0xff : 0x7f));
        }
        return more;
    }

    private static void change(byte[] bytes, int at, byte bits) {
        if (at < bytes.length) {
            bytes[at] ^= bits;
        }
    }

    private static byte[] without(byte[] bytes, int at, int count) {
        int end = Math.min(bytes.length, at + count);
        byte[] shorter = Arrays.copyOf(bytes, bytes.length - (end - at));
        System.arraycopy(bytes, end, shorter, at, bytes.length - end);
        return shorter;
    }

    private static byte[] with(byte[] bytes, int at, byte[] more) {
        byte[] longer = Arrays.copyOf(bytes, bytes.length + more.length);
        System.arraycopy(more, 0, longer, at, more.length);
        System.arraycopy(bytes, at, longer, at + more.length, bytes.length - at);
        return longer;
    }
}
