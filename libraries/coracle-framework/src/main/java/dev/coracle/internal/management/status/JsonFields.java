package dev.coracle.internal.management.status;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonObject;
import com.google.gson.JsonSerializer;
import java.math.BigInteger;
import org.jspecify.annotations.Nullable;

/** Builds a JSON object with Gson, field by field. {@link #toString} returns the JSON text. */
public final class JsonFields {
    private static final Gson GSON = new GsonBuilder()
            .serializeNulls()
            .registerTypeAdapter(JsonFields.class, (JsonSerializer<JsonFields>) (value, type, context) -> value.object)
            .create();

    private final JsonObject object = new JsonObject();

    /** Adds a string, number, boolean, null or {@code JsonFields}, or an array, collection or map of those. */
    public JsonFields with(String name, @Nullable Object value) {
        object.add(name, GSON.toJsonTree(value));
        return this;
    }

    /** Returns the number that an unsigned ID or term stands for. */
    public static BigInteger unsigned(long value) {
        return new BigInteger(Long.toUnsignedString(value));
    }

    @Override
    public String toString() {
        return object.toString();
    }
}
