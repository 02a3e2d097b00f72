package dev.coracle.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The members' request timeout is longer than a client waits here, so a step that stays with the old leader fails the test. */
@Tag("long")
@Timeout(180)
@DisabledOnOs(OS.WINDOWS)
class HungLeaderTest {
    @Test
    void everyStepOfALockFollowsTheChangeOfLeader(@TempDir Path folder) throws Exception {
        List<MemberProcess> members = MemberProcess.start(folder, 3);
        try {
            int leader;
            try (RawClient first = members.get(0).connect()) {
                leader = (int) first.call(RawClient.STATUS).number(4) - 1;
            }
            try (RawClient client = members.get((leader + 1) % 3).connect()) {
                long lease = client.call(RawClient.GRANT, 1, 600).number(2);
                long doomed = client.call(RawClient.GRANT, 1, 600).number(2);
                String held = client.call(RawClient.LOCK, 1, "held", 2, lease).text(2);
                String pid = Long.toString(members.get(leader).process().pid());
                assertThat(new ProcessBuilder("sh", "-c", "kill -STOP " + pid)
                                .start()
                                .waitFor())
                        .isZero();

                Fields put = Fields.of(2, Fields.of(1, "mutex/1", 3, lease));
                Fields owner = Fields.of(1, Fields.of(1, "mutex/", 2, "mutex0", 3, 1, 6, 2));
                List<RawClient.Exchange> steps = List.of(
                        client.begin(RawClient.KEEP_ALIVE, 1, lease),
                        client.begin(RawClient.GRANT, 1, 600),
                        client.begin(RawClient.REVOKE, 1, doomed),
                        client.begin(RawClient.LOCK, 1, "free"),
                        client.begin(RawClient.UNLOCK, 1, held),
                        client.begin(RawClient.TXN, 2, put, 2, owner),
                        client.begin(RawClient.DELETE, 1, "mutex/2"));
                assertThat(steps).map(RawClient.Exchange::end).containsOnly(RawClient.OK);
            }
        } finally {
            for (MemberProcess member : members) {
                member.kill();
            }
        }
    }
}
