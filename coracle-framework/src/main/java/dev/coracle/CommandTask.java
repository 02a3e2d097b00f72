package dev.coracle;

import dev.coracle.ByteReader.MalformedException;
import org.jspecify.annotations.Nullable;

/** One that replicates a command of the application, and has the state machine's result. */
abstract class CommandTask<R extends @Nullable Object> implements LeaderTask<R> {
    /** The command in its envelope. */
    final byte[] data;

    final Codec<R> results;

    CommandTask(byte[] data, Codec<R> results) {
        this.data = data;
        this.results = results;
    }

    @Override
    public final void write(ByteWriter out) {
        out.rest(data);
    }

    @Override
    public final void writeResult(R result, ByteWriter out) {
        out.rest(results.encode(result));
    }

    @Override
    public final R readResult(ByteReader in) {
        return results.decode(in.rest());
    }

    /** The data of an entry that came over the network, if every member will be able to apply it. */
    static <C> byte[] checked(byte[] data, LogFormat format, Settings<C, ?, ?> settings) throws MalformedException {
        if (!(format.decode(data) instanceof Envelope.Command command)) {
            throw new MalformedException("command", "it must be one of the application");
        }
        ApplicationCode.check(command.payload(), settings.commands, settings.commandCheck);
        return data;
    }
}
