package dev.coracle.entities.internal.format;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The ID of a parked timer or message. Its string form is {@code NUMBER@KEY}. */
public record ParkedJobId(String key, long number) {
    private static final Pattern TEXT = Pattern.compile("(\\d{1,18})@(.+)", Pattern.DOTALL);

    public ParkedJobId {
        EntityStringValidator.entityKey(key);
    }

    public static ParkedJobId parse(String text) {
        Matcher parts = TEXT.matcher(text);
        if (!parts.matches()) {
            throw new IllegalArgumentException("id: " + EntityStringValidator.quoted(text)
                    + " must be NUMBER@KEY; take it from the list of parked work");
        }
        return new ParkedJobId(parts.group(2), Long.parseLong(parts.group(1)));
    }

    @Override
    public String toString() {
        return number + "@" + key;
    }
}
