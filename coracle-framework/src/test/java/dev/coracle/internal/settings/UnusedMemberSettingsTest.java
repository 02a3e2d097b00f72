package dev.coracle.internal.settings;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.internal.base.Kinds;
import java.util.List;
import org.junit.jupiter.api.Test;

class UnusedMemberSettingsTest {
    @Test
    void aJoinersIdAndAStoresEffectsAreNamed() {
        Settings<Long, Long, ?> settings = new Settings<>(Codec.int64(), Codec.int64());
        settings.id = 7;
        settings.keepKeysGiven = true;
        settings.maxEffectBytes = 1;
        assertThat(UnusedSettings.ofMember(settings)).isEmpty();

        settings.kind = Kinds.STORE;
        settings.mode = new Settings.Mode.Join(List.of("127.0.0.1:9"));
        assertThat(UnusedSettings.ofMember(settings))
                .map(text -> text.substring(0, text.indexOf(" has no effect")))
                .containsExactly("id", "keepKeys", "maxEffectBytes");
    }
}
