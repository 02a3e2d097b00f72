package dev.coracle.scenarios.registers;

import dev.coracle.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.TreeMap;

/**
 * A state machine that maps keys to string values. A value can serve as a register, a counter or an append-only list.
 * The commands are {@code put k v}, {@code cas k old new}, {@code add k n} and {@code append k v}. Each command returns
 * the key's new value, except that a {@code cas} that does not match returns {@code no}. An empty string as a command
 * does nothing. A list is stored with a comma before every element, as in {@code ,a,b}.
 */
public final class RegisterStateMachine implements StateMachine<String, String> {
    private final TreeMap<String, String> values = new TreeMap<>();

    /** Returns the value of a key, or the empty string if it has none. */
    public String get(String key) {
        return values.getOrDefault(key, "");
    }

    @Override
    public String apply(String command) {
        if (command.isEmpty()) {
            return "";
        }
        String[] words = command.split(" ", -1);
        String key = words[1];
        return switch (words[0]) {
            case "put" -> put(key, words[2]);
            case "cas" -> get(key).equals(words[2]) ? put(key, words[3]) : "no";
            case "add" -> put(key, String.valueOf(Long.parseLong("0" + get(key)) + Long.parseLong(words[2])));
            case "append" -> put(key, get(key) + "," + words[2]);
            default -> throw new IllegalArgumentException(command);
        };
    }

    private String put(String key, String value) {
        values.put(key, value);
        return value;
    }

    @Override
    public PinnedState snapshot() {
        StringBuilder text = new StringBuilder();
        values.forEach(
                (key, value) -> text.append(key).append('=').append(value).append('\n'));
        byte[] bytes = text.toString().getBytes(StandardCharsets.UTF_8);
        return out -> out.write(bytes);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        TreeMap<String, String> restored = new TreeMap<>();
        new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().forEach(line -> {
            int at = line.indexOf('=');
            restored.put(line.substring(0, at), line.substring(at + 1));
        });
        values.clear();
        values.putAll(restored);
    }
}
