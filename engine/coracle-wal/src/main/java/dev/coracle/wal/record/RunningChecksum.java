package dev.coracle.wal.record;

import java.util.zip.CRC32C;

/**
 * A CRC-32C checksum that can be resumed from any value. Each log record stores the checksum of all data up to and
 * including that record, so a reader that starts in the middle of the log must resume from a stored value.
 *
 * <p>{@link CRC32C} cannot be set to a value directly. This class therefore resets it, and feeds it four bytes that are
 * computed to produce the desired value.
 */
public final class RunningChecksum {
    /** The Castagnoli polynomial, bits reversed: bit 31 is the coefficient of x^0. */
    private static final int POLYNOMIAL = 0x82f63b78;

    /**
     * The constant polynomial 1 in the bit-reversed representation of the CRC, where bit 31 is the coefficient of x^0.
     */
    private static final int ONE = 0x80000000;

    /** The polynomial x^8. Appending a byte multiplies the earlier data by it. */
    private static final int ONE_BYTE = ONE >>> Byte.SIZE;

    private final CRC32C crc = new CRC32C();
    private final byte[] seed = new byte[Integer.BYTES];

    /** Returns the current checksum, which is 0 before any data. */
    public int value() {
        return (int) crc.getValue();
    }

    /** Sets the checksum to the given value, so that later updates continue from it. */
    public void start(int value) {
        // Find four input bytes that make the CRC produce this value. To do so, run the CRC backward for 32 bits from
        // the desired internal state, which is ~value. In each step, a set top bit means that the forward step XORed in
        // the polynomial.
        int state = ~value;
        for (int bit = 0; bit < Integer.SIZE; bit++) {
            state = state < 0 ? ((state ^ POLYNOMIAL) << 1) | 1 : state << 1;
        }
        // A reset CRC has a state of all ones, and XORs its first four input bytes into that state. The input must
        // therefore be the complement of the state computed above.
        int bytes = ~state;
        for (int i = 0; i < Integer.BYTES; i++) {
            seed[i] = (byte) (bytes >>> (i * Byte.SIZE));
        }
        crc.reset();
        crc.update(seed, 0, seed.length);
    }

    /** Updates the checksum with the given bytes. */
    public void update(byte[] bytes, int offset, int length) {
        crc.update(bytes, offset, length);
    }

    /**
     * Returns the checksum of two concatenated byte sequences, given their individual checksums and the second one's
     * length.
     */
    public static int combine(int first, int second, long secondLength) {
        int shift = ONE;
        int power = ONE_BYTE;
        for (long length = secondLength; length != 0; length >>>= 1) {
            if ((length & 1) != 0) {
                shift = multiply(shift, power);
            }
            power = multiply(power, power);
        }
        return multiply(first, shift) ^ second;
    }

    /** Returns the product of two polynomials modulo the Castagnoli polynomial. */
    private static int multiply(int a, int b) {
        int product = 0;
        int shifted = b;
        for (int bit = Integer.SIZE - 1; bit >= 0; bit--) {
            if ((a >>> bit & 1) != 0) {
                product ^= shifted;
            }
            shifted = (shifted & 1) != 0 ? shifted >>> 1 ^ POLYNOMIAL : shifted >>> 1;
        }
        return product;
    }
}
