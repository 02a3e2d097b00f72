package dev.coracle.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.etcd.internal.wire.KvRequest;
import dev.coracle.store.Op;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.wire.Wire;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The fields of a later etcd are skipped, as etcd skips them, although the store's own requests must have none. */
@Tag("slow")
class UnknownFieldsTest extends Served {
    @Test
    void areSkippedBeforeTheCommandIsWritten() throws Exception {
        Fields put = Fields.of(1, "newer/a", 2, "b", 99, 1);
        Fields operation = Fields.of(2, put, 99, 1);
        client.call(RawClient.TXN, 2, operation, 99, 1);
        client.call(RawClient.PUT, 1, "newer/c", 99, 1);
        assertThat(client.call(RawClient.RANGE, 1, "newer/", 2, "newer0", 99, 1).number(4))
                .isEqualTo(2);

        Op.Txn parsed =
                KvRequest.parseTxn(Fields.of(2, operation, 99, 1).bytes()).txn();
        assertThat(Wire.REQUESTS.encode(new Request.Write(parsed)))
                .isEqualTo(Wire.REQUESTS.encode(new Request.Write(Op.all(Op.put("newer/a", "b")))));
    }
}
