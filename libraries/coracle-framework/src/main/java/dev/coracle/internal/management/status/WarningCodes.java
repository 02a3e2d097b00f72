package dev.coracle.internal.management.status;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.node.text.Reason;
import dev.coracle.node.text.Warnings;
import java.util.ArrayList;
import java.util.List;

/**
 * Appends the codes of a status report's warnings to the report, where release 10 ignores them. A report without warnings
 * has no such field.
 */
public final class WarningCodes {
    private WarningCodes() {}

    public static void write(List<String> warnings, ByteWriter out) {
        if (!warnings.isEmpty()) {
            out.list(
                    Warnings.from(warnings).entries(),
                    (warning, each) -> each.int8(warning.reason().code()));
        }
    }

    /** Returns the warnings with the codes that follow in the report, or else with the reasons of their phrases. */
    public static Warnings read(List<String> texts, ByteReader in) throws MalformedException {
        if (texts.isEmpty() || !in.hasMore()) {
            return Warnings.from(texts);
        }
        ByteReader.require(in.int32("codes") == texts.size(), "codes", "there must be one for each warning");
        List<Warnings.Warning> entries = new ArrayList<>();
        for (String text : texts) {
            entries.add(new Warnings.Warning(Reason.of(in.int8("code")), text));
        }
        return new Warnings(entries);
    }
}
