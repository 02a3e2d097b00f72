package dev.coracle.entities.internal.rule;

import dev.coracle.entities.Entities;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.StoredTask;

/** Checks the keys and names that the application passes to the API, and throws {@link Entities.InvalidKeyException}. */
public final class KeyArguments {
    private KeyArguments() {}

    public static String entityKey(String key) {
        return check("key", key, 1);
    }

    public static String cursor(String after) {
        return check("after", after, 0);
    }

    static String check(String field, String key, int minBytes) {
        try {
            EntityStringValidator.checkKey(field, key, minBytes);
            return key;
        } catch (IllegalArgumentException e) {
            throw new Entities.InvalidKeyException(String.valueOf(e.getMessage()));
        }
    }

    static void checkTaskName(String name) {
        try {
            StoredTask.checkName(name);
        } catch (IllegalArgumentException e) {
            throw new Entities.InvalidKeyException(String.valueOf(e.getMessage()));
        }
    }
}
