package dev.coracle.internal.catalogue;

import dev.coracle.Codec;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import java.util.ArrayList;
import java.util.List;

/** A command of the {@link Catalogue}. Each may be applied any number of times. The first byte of its encoding is its tag. */
public sealed interface CatalogueCommand {
    Codec<CatalogueCommand> CODEC = new Codec.Plain<>() {
        @Override
        public byte[] encode(CatalogueCommand command) {
            ByteWriter out = new ByteWriter();
            command.write(out);
            return out.toByteArray();
        }

        @Override
        public CatalogueCommand decode(byte[] bytes) {
            try {
                ByteReader in = new ByteReader(bytes);
                int tag = in.int8("tag");
                CatalogueCommand command = switch (tag) {
                    case Declare.TAG -> Declare.read(in);
                    case Forget.TAG -> new Forget(in.ids("keys"));
                    default -> throw new MalformedException("tag", tag + " is not known here, update this node");
                };
                in.end("command");
                return command;
            } catch (MalformedException e) {
                throw new IllegalArgumentException(e.getMessage(), e);
            }
        }
    };

    void write(ByteWriter out);

    /** The application's version that every host needs before the command is proposed; 0 for any. */
    default int applicationVersion() {
        return 0;
    }

    /**
     * Creates those of the declared groups that do not exist: all of them, or none.
     *
     * @param seed a random number, from which the groups' cluster ids are derived
     */
    record Declare(List<Declaration> declarations, long seed) implements CatalogueCommand {
        private static final int TAG = 1;

        public Declare {
            declarations = List.copyOf(declarations);
        }

        @Override
        public int applicationVersion() {
            return declarations.stream().mapToInt(Declaration::since).max().orElse(0);
        }

        @Override
        public void write(ByteWriter out) {
            out.int8(TAG).int64(seed).int32(declarations.size());
            declarations.forEach(declaration -> declaration.write(out));
        }

        private static Declare read(ByteReader in) throws MalformedException {
            long seed = in.int64("seed");
            List<Declaration> declarations = new ArrayList<>();
            for (int i = in.count("declarations", 1); i > 0; i--) {
                declarations.add(Declaration.read(in));
            }
            return new Declare(declarations, seed);
        }
    }

    /** Reports that their groups have removed the replicas with these keys, and will never add them again. */
    record Forget(List<Long> keys) implements CatalogueCommand {
        private static final int TAG = 2;

        public Forget {
            keys = List.copyOf(keys);
        }

        @Override
        public void write(ByteWriter out) {
            out.int8(TAG).ids(keys);
        }
    }
}
