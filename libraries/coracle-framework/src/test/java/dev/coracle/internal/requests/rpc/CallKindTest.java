package dev.coracle.internal.requests.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CallKindTest {
    /** Released members and clients rely on these rows. Add one for a new kind, and change none. */
    private static final String TABLE = """
            0 UNKNOWN member essential
            1 IDENTIFY member essential
            2 CONFIRM_IDENTITY member essential
            3 JOIN_TICKET member essential
            4 JOIN member essential members
            5 PROPOSE client command state settled
            6 ANNOUNCE member essential members
            7 REMOVE administrator essential members
            8 LEAVE_JOINT administrator essential
            9 TRANSFER administrator essential
            10 CHANGE_MEMBERS member essential members
            11 OPEN_SESSION client state settled
            12 PROPOSE_IN_SESSION client command state settled
            13 CLOSE_SESSION client state
            14 DIALECT client essential
            15 IDENTIFY_JOINER member essential
            16 CHANGE_ROLES administrator essential members
            17 BACKUP administrator essential
            18 PROPOSE_WITH_INDEX client command state settled
            19 AWAIT_APPLIED client
            20 QUERY client state settled
            21 MEMBERS client essential
            22 STATUS administrator essential
            23 SNAPSHOT administrator essential
            24 RESULT_SHAPE client
            25 LEASE_QUERY client state settled
            26 FOLLOWER_QUERY member state settled
            27 EXCHANGE_SCHEMA member essential
            28 DEBUG_STATE administrator essential
            40 DIGEST administrator essential
            41 TRY_PIN administrator essential
            50 VERSION member essential
            51 REQUIRE_VERSION client
            60 PRESENCE member essential
            61 PROBE_MEMBERS member essential
            70 LOCATE client essential
            71 HOST_STATUS administrator essential
            72 BALANCE_LEADERS administrator essential
            73 RESTART_REPLICA administrator essential
            74 REMOVE_LOST administrator essential members
            75 CATALOGUE administrator essential
            77 GROUP_CUT administrator essential
            127 LAST_BACKUP administrator essential
            80 PROPOSE_WITH_KEY client command state settled
            81 DELIVER member command settled
            82 EFFECTS administrator essential
            83 TIME member essential
            84 CALL_MACHINE client state settled
            85 ADMINISTER_MACHINE administrator essential
            86 AGREEMENT member essential
            90 HOST_PROFILE member essential
            91 PLACEMENT administrator essential
            92 MOVE_REPLICA administrator essential
            93 PAUSE_MOVES administrator essential
            94 CREATE_GROUP administrator essential
            95 DELETE_GROUP administrator essential
            96 REPAIR_REPLICA administrator essential
            97 RECOVER_GROUP administrator essential
            98 REPLICA_FACTS member essential
            99 RESTORE administrator essential
            100 AWAIT_LEADER member essential
            110 INQUIRE_EFFECTS administrator essential
            111 GAPS administrator essential
            112 CANCEL_MOVE administrator essential
            120 KNOWN_CATALOGUE administrator essential
            """;

    @Test
    void everyKindKeepsItsNumberAndItsProperties() {
        assertThat(Stream.of(CallKind.values()).map(CallKindTest::row))
                .containsExactlyInAnyOrderElementsOf(TABLE.lines().toList());
    }

    @Test
    void aNumberNamesOneKind() {
        for (CallKind kind : CallKind.values()) {
            assertThat(CallKind.of(kind.number())).isSameAs(kind);
        }
        assertThat(Stream.of(Integer.MIN_VALUE, -1, 39, 76, Integer.MAX_VALUE).map(CallKind::of))
                .containsOnly(CallKind.UNKNOWN);
    }

    private static String row(CallKind kind) {
        return kind.number() + " " + kind + " " + kind.role().name().toLowerCase(Locale.ROOT)
                + (kind.isEssential() ? " essential" : "")
                + (kind.isCommand() ? " command" : "")
                + (kind.changesMembers() ? " members" : "")
                + (kind.isClientAccessToState() ? " state" : "")
                + (kind.needsSettledReplica() ? " settled" : "");
    }
}
