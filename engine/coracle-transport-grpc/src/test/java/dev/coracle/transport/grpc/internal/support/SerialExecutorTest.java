package dev.coracle.transport.grpc.internal.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SerialExecutorTest {
    @Test
    void whateverATaskThrowsTheNextOnesRunInTheirOrder() {
        List<String> ran = new ArrayList<>();
        SerialExecutor executor = new SerialExecutor(Runnable::run);
        executor.execute(() -> {
            executor.execute(() -> ran.add("second"));
            ran.add("first");
            throw new OutOfMemoryError("made by a test");
        });
        executor.execute(() -> ran.add("third"));
        assertThat(ran).containsExactly("first", "second", "third");
    }
}
