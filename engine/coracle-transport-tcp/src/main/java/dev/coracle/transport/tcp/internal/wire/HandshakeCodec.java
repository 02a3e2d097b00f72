package dev.coracle.transport.tcp.internal.wire;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.Presence;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.codec.internal.ProtobufWriter;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The wire format of a {@link Handshake}. */
public final class HandshakeCodec extends ProtobufCodec<Handshake> {
    public static final ProtobufCodec<Handshake> INSTANCE = new HandshakeCodec();

    /**
     * The magic number that identifies a handshake: "Coracle" and a zero byte. Any other value indicates a different
     * protocol.
     */
    private static final long MAGIC = 0x43_6f_72_61_63_6c_65_00L;

    private HandshakeCodec() {
        super(Presence.IMPLICIT);
    }

    @Override
    protected void write(Handshake handshake, ProtobufWriter out) throws IOException {
        out.uint64(1, MAGIC);
        out.uint64(2, handshake.version());
        out.uint64(3, handshake.clusterId());
        out.uint64(4, handshake.group());
        out.uint64(5, handshake.node());
        out.uint64(6, handshake.incarnation());
        out.uint64(7, handshake.receiver());
        out.string(8, handshake.address());
        out.uint64s(9, handshake.starts());
        out.string(11, handshake.clusterName());
        out.string(12, handshake.clusterKind());
        out.uint64(13, Handshake.LEVEL);
    }

    @Override
    protected Handshake read(ProtobufReader in) throws CodecException {
        long magic = 0;
        long level = 0;
        long version = 0;
        long clusterId = 0;
        long group = 0;
        long node = 0;
        long incarnation = 0;
        long receiver = 0;
        String address = "";
        String clusterName = "";
        String clusterKind = "";
        List<Long> starts = new ArrayList<>();
        for (int number = in.next(); number != 0; number = in.next()) {
            switch (number) {
                case 1 -> magic = in.uint64("Handshake.magic");
                case 2 -> version = in.counter("Handshake.version");
                case 3 -> clusterId = in.uint64("Handshake.cluster_id");
                case 4 -> group = in.uint64("Handshake.group");
                case 5 -> node = in.uint64("Handshake.node");
                case 6 -> incarnation = in.uint64("Handshake.incarnation");
                case 7 -> receiver = in.uint64("Handshake.receiver");
                case 8 -> address = in.string("Handshake.address");
                case 9 -> in.uint64s(starts, "Handshake.starts");
                case 11 -> clusterName = in.string("Handshake.cluster_name");
                case 12 -> clusterKind = in.string("Handshake.cluster_kind");
                case 13 -> level = in.uint64("Handshake.level");
                default -> in.skip();
            }
        }
        if (magic != MAGIC) {
            throw in.malformed("Handshake.magic", Long.toHexString(magic) + " is not " + Long.toHexString(MAGIC));
        }
        SenderLevel.require(level, "Handshake.level", in);
        return new Handshake(
                (int) Math.min(version, Integer.MAX_VALUE),
                clusterId,
                group,
                node,
                incarnation,
                receiver,
                address,
                List.copyOf(starts),
                clusterName,
                clusterKind);
    }
}
