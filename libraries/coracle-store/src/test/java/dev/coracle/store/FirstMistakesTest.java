package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Member;
import dev.coracle.RaftException;
import dev.coracle.testsupport.Ports;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a new user gets wrong is answered with its remedy. */
@Timeout(60)
@Tag("slow")
class FirstMistakesTest {
    @Test
    void aMemberWithoutADirectory() {
        assertThatThrownBy(() -> Store.start(member -> member.raftAddress("127.0.0.1:0")))
                .hasMessage("dataDirectory: is missing; set it, or set inMemory for a member that persists nothing");
    }

    @Test
    void severalAddressesInOneText() {
        for (String list : List.of("127.0.0.1:1,127.0.0.1:2", "[::1]:1,[::1]:2")) {
            assertThatThrownBy(() -> Store.connect(list))
                    .hasMessageEndingWith(list + " must be one host:port; give each address as a separate argument");
        }
    }

    @Test
    void aFirstMemberThatDoesNotRunIsNamed() throws Exception {
        String absent = Ports.address();
        // Nobody calls this member, so the address by which it is listed does not matter.
        List<Member> members = List.of(Member.voter(1, "127.0.0.1:1"), Member.voter(2, absent));
        try (Store store = Store.builder()
                .requestTimeout(Duration.ofMillis(400))
                .start(member -> member.raftAddress("127.0.0.1:0")
                        .advertiseAddress("127.0.0.1:1")
                        .inMemory()
                        .members(members))) {
            String text = "a new cluster needs all 2 initial members to start; waiting for member 2 at " + absent;
            assertThatThrownBy(() -> store.counter("visits").add(1))
                    .isInstanceOf(RaftException.class)
                    .hasMessageContaining(text);
            // A renewal needs no session, so the store itself holds it back.
            assertThatThrownBy(() -> store.keys().renew(1).join())
                    .hasCauseInstanceOf(RaftException.class)
                    .hasMessageContaining(text);
        }
    }

    @Test
    void aLimitThatIsTooSmallForALock() throws Exception {
        try (Store store = Store.builder()
                .requestTimeout(Duration.ofSeconds(30))
                .start(member -> member.raftAddress("127.0.0.1:0").inMemory())) {
            store.setLimits(new StoreLimits(256, StoreLimits.DEFAULTS.historyBytes()));
            assertThatThrownBy(() -> store.lock("billing").acquire())
                    .hasMessageContaining("its limit is 256; delete keys, or raise the limit")
                    .isInstanceOfSatisfying(
                            StoreException.class,
                            full -> assertThat(full.kind()).isEqualTo(StoreException.Kind.FULL));
        }
    }
}
