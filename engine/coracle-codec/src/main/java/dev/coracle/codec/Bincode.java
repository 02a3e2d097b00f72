package dev.coracle.codec;

import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.codec.internal.SocketAddresses;
import java.io.ByteArrayOutputStream;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes Bincode 1.x, a Rust serialization format. The Raft library raftify uses it in its responses, and
 * in the context field of log entries.
 *
 * <p>Numbers, including ports, are fixed-width and little-endian. A length is a u64, an enum variant is a u32, and an
 * option's tag is one byte. A struct is its fields without names or a count, and a map is sorted by key. As in Bincode,
 * bytes after a value are ignored.
 */
public final class Bincode {
    private static final int ADDRESS_LEAST_BYTES = Integer.BYTES + 4 + Short.BYTES;

    private Bincode() {}

    /**
     * Encodes an unsigned 64-bit integer. The raftify library stores such a number in a log entry's context, to match
     * the entry with the caller that proposed it.
     */
    public static byte[] encodeU64(long value) {
        return new Writer().u64(value).toByteArray();
    }

    /**
     * Decodes a single u64.
     *
     * @throws CodecException if there are fewer than eight bytes
     */
    public static long decodeU64(byte[] bytes) throws CodecException {
        return new Reader(bytes).u64("u64");
    }

    /**
     * Encodes a list of socket addresses. The Rust library raftify attaches such a list to a configuration change, with
     * one address for each affected node.
     *
     * @throws IllegalArgumentException if an address is an unresolved host name
     */
    public static byte[] encodeAddresses(List<InetSocketAddress> addresses) {
        Writer out = new Writer().u64(addresses.size());
        for (InetSocketAddress address : addresses) {
            out.address(address);
        }
        return out.toByteArray();
    }

    /**
     * Decodes a list of socket addresses.
     *
     * @throws CodecException if the bytes are not a valid list
     */
    public static List<InetSocketAddress> decodeAddresses(byte[] bytes) throws CodecException {
        Reader in = new Reader(bytes);
        int count = in.count(ADDRESS_LEAST_BYTES, "addresses");
        List<InetSocketAddress> addresses = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            addresses.add(in.address("addresses"));
        }
        return Collections.unmodifiableList(addresses);
    }

    /** Writes a sequence of values in Bincode format to a byte array. */
    public static final class Writer {
        private final ByteArrayOutputStream out = new ByteArrayOutputStream();

        /** Creates an empty writer. */
        public Writer() {}

        /** Writes an 8-byte integer. Bincode also encodes lengths and counts this way. */
        public Writer u64(long value) {
            return littleEndian(value, Long.BYTES);
        }

        /** Writes a 4-byte integer. Bincode also encodes the index of an enum variant this way. */
        public Writer u32(int value) {
            return littleEndian(value, Integer.BYTES);
        }

        /**
         * Writes a 2-byte unsigned integer.
         *
         * @throws IllegalArgumentException if the value is not between 0 and 65535
         */
        public Writer u16(int value) {
            if (value < 0 || value > 0xffff) {
                throw new IllegalArgumentException("u16: " + value + " is not from 0 to 65535");
            }
            return littleEndian(value, Short.BYTES);
        }

        /** Writes a boolean. Bincode also uses a boolean to say whether an optional value is present. */
        public Writer bool(boolean value) {
            return littleEndian(value ? 1 : 0, 1);
        }

        /** Writes a byte array, preceded by its length. */
        public Writer bytes(byte[] value) {
            u64(value.length);
            out.writeBytes(value);
            return this;
        }

        /** Writes a string as UTF-8, preceded by its length in bytes. */
        public Writer string(String value) {
            return bytes(value.getBytes(StandardCharsets.UTF_8));
        }

        /** Writes an optional string, where null means absent. */
        public Writer optionalString(@Nullable String value) {
            bool(value != null);
            return value == null ? this : string(value);
        }

        /**
         * Writes an IP address and port. The flow label and scope of an IPv6 address are omitted.
         *
         * @throws IllegalArgumentException if the host is neither resolved nor an IP literal; host names are not looked
         *     up
         */
        public Writer address(InetSocketAddress value) {
            InetAddress address = SocketAddresses.host(value);
            u32(address instanceof Inet6Address ? 1 : 0);
            out.writeBytes(address.getAddress());
            return u16(value.getPort());
        }

        /** Returns a copy of all bytes written so far. */
        public byte[] toByteArray() {
            return out.toByteArray();
        }

        private Writer littleEndian(long value, int width) {
            for (int i = 0; i < width; i++) {
                out.write((int) (value >>> (i * Byte.SIZE)));
            }
            return this;
        }
    }

    /**
     * Reads a sequence of values in Bincode format from untrusted bytes. Every method throws a {@link CodecException}
     * that names the given field if the input is truncated or invalid.
     */
    public static final class Reader {
        private final ByteBuffer in;

        /** Creates a reader at the start of the given bytes. */
        public Reader(byte[] bytes) {
            this.in = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        }

        /** Reads an 8-byte integer. */
        public long u64(String field) throws CodecException {
            return need(Long.BYTES, field).getLong();
        }

        /** Reads a 4-byte unsigned integer. */
        public long u32(String field) throws CodecException {
            return Integer.toUnsignedLong(need(Integer.BYTES, field).getInt());
        }

        /** Reads a 2-byte unsigned integer. */
        public int u16(String field) throws CodecException {
            return Short.toUnsignedInt(need(Short.BYTES, field).getShort());
        }

        /** Reads a boolean. Bincode also uses a boolean to say whether an optional value is present. */
        public boolean bool(String field) throws CodecException {
            byte value = need(1, field).get();
            if (value != 0 && value != 1) {
                throw malformed(field, Byte.toUnsignedInt(value) + " is not 0 or 1");
            }
            return value == 1;
        }

        /** Reads the index of an enum variant, which must be less than {@code count}. */
        public int variant(int count, String field) throws CodecException {
            long variant = u32(field);
            if (variant >= count) {
                throw malformed(field, "variant " + variant + " is not from 0 to " + (count - 1));
            }
            return (int) variant;
        }

        /**
         * Reads the number of elements in a collection. The count is rejected if the remaining input is too short for
         * that many elements, so the caller can safely allocate a collection of that size.
         *
         * @param leastBytes the minimum encoded size of one element
         */
        public int count(int leastBytes, String field) throws CodecException {
            long count = u64(field);
            int most = in.remaining() / leastBytes;
            if (count < 0 || count > most) {
                throw malformed(
                        field,
                        Long.toUnsignedString(count) + " of at least " + leastBytes + " bytes are more than the "
                                + in.remaining() + " bytes left");
            }
            return (int) count;
        }

        /** Reads a length-prefixed byte array, and returns a copy of it. */
        public byte[] bytes(String field) throws CodecException {
            byte[] bytes = new byte[count(1, field)];
            in.get(bytes);
            return bytes;
        }

        /** Reads a length-prefixed string, which must be valid UTF-8. */
        public String string(String field) throws CodecException {
            return ProtobufReader.utf8(bytes(field), field, in.position());
        }

        /** Reads an optional string, and returns null if it is absent. */
        public @Nullable String optionalString(String field) throws CodecException {
            return bool(field) ? string(field) : null;
        }

        /** Reads an IP address and port. */
        public InetSocketAddress address(String field) throws CodecException {
            boolean version6 = variant(2, field) == 1;
            byte[] octets = new byte[version6 ? 16 : 4];
            need(octets.length, field).get(octets);
            int port = u16(field);
            try {
                // Use Inet6Address directly, because InetAddress.getByAddress would convert an IPv4-mapped address to
                // IPv4.
                InetAddress address =
                        version6 ? Inet6Address.getByAddress(null, octets, -1) : InetAddress.getByAddress(octets);
                return new InetSocketAddress(address, port);
            } catch (UnknownHostException e) {
                throw malformed(field, octets.length + " octets are no address");
            }
        }

        private ByteBuffer need(int bytes, String field) throws CodecException {
            if (in.remaining() < bytes) {
                throw malformed(field, bytes + " bytes are more than the " + in.remaining() + " bytes left");
            }
            return in;
        }

        private CodecException malformed(String field, String complaint) {
            return new CodecException(field, in.position(), complaint);
        }
    }
}
