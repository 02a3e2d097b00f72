package dev.coracle.internal.inspect;

import static dev.coracle.internal.management.status.JsonFields.unsigned;

import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.management.status.JsonFields;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.internal.state.machine.LogFormat;
import dev.coracle.node.StorageException;
import dev.coracle.node.text.TerminalText;
import dev.coracle.raft.ConfChangeCodec;
import dev.coracle.raft.Describe;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Prints the entries of a log, one per line.
 *
 * @param decoders the command decoders, which are tried in order; each returns a command's string form, or empty if it
 *     does not recognize the bytes
 */
public record EntryPrinter(
        InspectedLog found, List<Function<byte[], Optional<String>>> decoders, boolean raw, boolean asJson) {
    private static final int MAX_BYTES_SHOWN = 64;

    public void print(long from, long to, PrintWriter out) throws StorageException, IOException {
        LogFormat logFormat = found.format();
        if (!asJson) {
            out.print(row("index", "type", "data", "term"));
        }
        found.log().entries().read(from, to, entry -> {
            String data = raw ? hex(bytes(entry)) : text(entry, logFormat);
            out.print(
                    asJson
                            ? json(entry, data)
                            : row(
                                    Long.toUnsignedString(entry.index()),
                                    entry.type().etcdName(),
                                    TerminalText.escape(data),
                                    Long.toUnsignedString(entry.term())));
        });
        out.flush();
    }

    private static String row(String index, String type, String data, String term) {
        return String.format("%12s | %-17s | %-40s | %s%n", index, type, data, term);
    }

    private static String json(Entry entry, String data) {
        return new JsonFields()
                        .with("index", unsigned(entry.index()))
                        .with("type", entry.type().etcdName())
                        .with("term", unsigned(entry.term()))
                        .with("data", data)
                + "\n";
    }

    private String text(Entry entry, @Nullable LogFormat logFormat) {
        byte[] data = bytes(entry);
        if (entry.type() != EntryType.NORMAL) {
            try {
                return Describe.confChange(found.changes().decode(entry));
            } catch (ConfChangeCodec.MalformedException e) {
                return undecoded(data);
            }
        }
        if (data.length == 0) {
            return "";
        }
        if (logFormat == null) {
            return command(data);
        }
        try {
            EntryEnvelope envelope = logFormat.decode(data);
            if (envelope instanceof EntryEnvelope.OfEffects) {
                EffectLogEntry effect = EffectLogEntry.decode(data);
                return effect instanceof EffectLogEntry.Keyed keyed
                        ? keyed + ": " + command(keyed.command())
                        : effect.toString();
            }
            if (envelope instanceof EntryEnvelope.InSession command) {
                return command + ": " + command(command.payload());
            }
            return envelope instanceof EntryEnvelope.Command command ? command(command.payload()) : envelope.toString();
        } catch (MalformedException e) {
            return undecoded(data);
        }
    }

    private String command(byte[] data) {
        return decoders.stream()
                .flatMap(decoder -> decoder.apply(data).stream())
                .findFirst()
                .orElseGet(() -> undecoded(data));
    }

    private static byte[] bytes(Entry entry) {
        byte[] data = entry.data();
        return data == null ? new byte[0] : data;
    }

    /** Formats bytes that no decoder recognizes, as their length and a hexadecimal prefix. */
    private static String undecoded(byte[] data) {
        return data.length + " bytes " + hex(Arrays.copyOf(data, Math.min(data.length, MAX_BYTES_SHOWN)))
                + (data.length > MAX_BYTES_SHOWN ? "..." : "");
    }

    private static String hex(byte[] data) {
        return HexFormat.of().formatHex(data);
    }
}
