package dev.coracle.entities.internal.format;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The ID of a parked timer or message. Its string form is {@code NUMBER@KEY}. */
public record WorkId(String key, long number) {
    private static final Pattern TEXT = Pattern.compile("(\\d{1,18})@(.+)", Pattern.DOTALL);

    public WorkId {
        EntityStringValidator.entityKey(key);
    }

    public static WorkId parse(String text) {
        Matcher parts = TEXT.matcher(text);
        if (!parts.matches()) {
            throw new IllegalArgumentException("id: " + EntityStringValidator.quoted(text)
                    + " must be NUMBER@KEY; take it from the list of parked work");
        }
        return new WorkId(parts.group(2), Long.parseLong(parts.group(1)));
    }

    @Override
    public String toString() {
        return number + "@" + key;
    }
}
