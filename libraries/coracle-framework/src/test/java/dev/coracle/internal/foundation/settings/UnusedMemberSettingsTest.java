package dev.coracle.internal.foundation.settings;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import java.util.List;
import org.junit.jupiter.api.Test;

class UnusedMemberSettingsTest {
    @Test
    void aJoinersIdAndAStoresEffectsAreNamed() {
        MemberConfiguration<Long, Long, ?> settings = new MemberConfiguration<>(Codec.int64(), Codec.int64());
        settings.id = 7;
        settings.keepKeysGiven = true;
        settings.maxEffectBytes = 1;
        assertThat(UnusedSettingsDetector.ofMember(settings)).isEmpty();

        settings.kind = ApplicationKindCompatibility.STORE;
        settings.mode = new MemberConfiguration.Mode.Join(List.of("127.0.0.1:9"));
        assertThat(UnusedSettingsDetector.ofMember(settings))
                .map(text -> text.substring(0, text.indexOf(" has no effect")))
                .containsExactly("id", "keepKeys", "maxEffectBytes");
    }
}
