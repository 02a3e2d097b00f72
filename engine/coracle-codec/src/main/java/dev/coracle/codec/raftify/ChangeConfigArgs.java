package dev.coracle.codec.raftify;

import dev.coracle.codec.Codec;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.Presence;
import dev.coracle.codec.ProtobufReader;
import dev.coracle.codec.ProtobufWriter;
import dev.coracle.codec.RaftRsConfChangeCodec;
import dev.coracle.raft.ConfChangeSingle;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A request to change the membership of a raftify (Rust) cluster. A request with several changes creates a joint
 * configuration, which the caller must leave with a separate request.
 *
 * @param addrs one address for each change, including removals, because raftify panics if an address is missing
 * @param changes the changes, encoded with the type numbers of raft-rs
 */
public record ChangeConfigArgs(List<String> addrs, List<ConfChangeSingle> changes) {
    /** The protobuf (proto3) codec for this message. */
    public static final Codec<ChangeConfigArgs> CODEC = new Codec<>(Presence.IMPLICIT) {
        @Override
        protected void write(ChangeConfigArgs args, ProtobufWriter out) throws IOException {
            out.strings(1, args.addrs());
            for (ConfChangeSingle change : args.changes()) {
                out.message(2, RaftRsConfChangeCodec.INSTANCE.singles(), change);
            }
        }

        @Override
        protected ChangeConfigArgs read(ProtobufReader in) throws CodecException {
            List<String> addrs = new ArrayList<>();
            List<ConfChangeSingle> changes = new ArrayList<>();
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> addrs.add(in.string("ChangeConfigArgs.addrs"));
                    case 2 ->
                        changes.add(in.message(RaftRsConfChangeCodec.INSTANCE.singles(), "ChangeConfigArgs.changes"));
                    default -> in.skip();
                }
            }
            return new ChangeConfigArgs(addrs, changes);
        }
    };

    /** Creates a request with unmodifiable copies of the lists. */
    public ChangeConfigArgs {
        addrs = List.copyOf(addrs);
        changes = List.copyOf(changes);
    }
}
