package dev.coracle.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Member;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MemberObserverTest {
    @Test
    void theFlightRecorderGetsElectionsAndWhatWasSlow(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("recording.jfr");
        MemberObserver observer = new MemberObserver();
        try (Recording recording = new Recording()) {
            recording.start();
            observer.onLeaderChanged(Optional.of(new Member(1, "127.0.0.1:1", Member.Role.LEADER)));
            observer.onLeaderChanged(Optional.empty());
            observer.onLeaderChanged(Optional.of(new Member(2, "127.0.0.1:2", Member.Role.LEADER)));
            observer.onSync(99_999_999, 7, 1);
            observer.onSync(100_000_000, 8, 1);
            observer.onApplied(99_999_999, 5);
            observer.onApplied(250_000_000, 6);
            recording.stop();
            recording.dump(file);
        }
        List<RecordedEvent> events = RecordingFile.readAllEvents(file).stream()
                .filter(event -> event.getEventType().getName().startsWith("dev.coracle."))
                .toList();
        assertThat(events).hasSize(4);
        assertThat(events.get(0).getString("leader")).isEqualTo("1");
        assertThat(events.get(1).getString("leader")).isEqualTo("2");
        assertThat(events.get(1).getDuration()).isPositive();
        assertThat(events.get(2).getEventType().getName()).isEqualTo("dev.coracle.SlowSync");
        assertThat(events.get(2).getDuration("taken")).isEqualTo(Duration.ofMillis(100));
        assertThat(events.get(2).getLong("written")).isEqualTo(8);
        assertThat(events.get(3).getEventType().getName()).isEqualTo("dev.coracle.SlowApply");
        assertThat(events.get(3).getDuration("taken")).isEqualTo(Duration.ofMillis(250));
        assertThat(events.get(3).getInt("entries")).isEqualTo(6);
    }
}
