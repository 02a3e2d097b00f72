package dev.coracle.store.internal.wire;

import com.google.protobuf.ByteString;
import dev.coracle.store.Compare;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.Request;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Formats the store's commands as text for operators who inspect a log. Lease IDs are in hex, as in lock keys and in
 * etcdctl.
 */
public final class RequestFormatter {
    private static final int MAX_BYTES_SHOWN = 128;

    private RequestFormatter() {}

    public static String of(Request request) {
        if (request instanceof Request.Write write) {
            return of(write.txn());
        } else if (request instanceof Request.Grant grant) {
            return "grant " + (grant.id() == 0 ? "a lease" : lease(grant.id())) + " for " + grant.ttlMillis() + " ms";
        } else if (request instanceof Request.Renew renew) {
            return "renew " + lease(renew.id());
        } else if (request instanceof Request.Revoke revoke) {
            return "revoke " + lease(revoke.id());
        } else if (request instanceof Request.Age age) {
            return "age " + joined(age.leases(), ", ", each -> lease(each.id()) + " by " + each.passedMillis() + " ms");
        } else if (request instanceof Request.Compact compact) {
            return "compact at revision " + compact.revision();
        } else if (request instanceof Request.Begin begin) {
            return "begin the store of cluster " + Long.toHexString(begin.clusterId());
        } else if (request instanceof Request.SetLimits change) {
            return "limit keys and leases to " + change.limits().liveBytes() + " bytes, and the history to "
                    + change.limits().historyBytes();
        } else if (request instanceof Request.Advertise advertise) {
            return "advertise " + of(ByteString.copyFromUtf8(advertise.text())) + " for member "
                    + Long.toUnsignedString(advertise.member());
        } else if (request instanceof Request.Partial partial) {
            return "a command of a later version, with " + partial.unknown();
        }
        return request.toString();
    }

    private static String of(Op.Txn txn) {
        String success = joined(txn.success(), "; ", RequestFormatter::of);
        if (txn.conditions().isEmpty()) {
            return success;
        }
        return "if " + joined(txn.conditions(), " and ", RequestFormatter::of) + " then {" + success + "}"
                + (txn.failure().isEmpty() ? "" : " else {" + joined(txn.failure(), "; ", RequestFormatter::of) + "}");
    }

    private static String of(Op op) {
        if (op instanceof Op.Put put) {
            return "put " + of(put.key()) + (put.keepValue() ? "" : " = " + of(put.value()))
                    + (put.lease() == 0 ? "" : " on " + lease(put.lease()))
                    + (put.keepLease() ? " on its lease" : "")
                    + (put.ttlMillis() == 0 ? "" : " for " + put.ttlMillis() + " ms");
        } else if (op instanceof Op.Delete delete) {
            return "delete " + of(delete.span());
        } else if (op instanceof Op.Add add) {
            return "add " + add.delta() + " to " + of(add.key());
        } else if (op instanceof Op.Get get) {
            return "get " + of(get.span());
        }
        return of((Op.Txn) op);
    }

    private static String of(Compare compare) {
        String relation = switch (compare.relation()) {
            case EQUAL -> " = ";
            case GREATER -> " > ";
            case LESS -> " < ";
            case NOT_EQUAL -> " != ";
        };
        String operand = switch (compare.target()) {
            case VALUE -> of(compare.value());
            case LEASE -> Long.toHexString(compare.number());
            case VERSION, CREATE_REVISION, MOD_REVISION -> Long.toString(compare.number());
        };
        return compare.target().name().toLowerCase(Locale.ROOT) + "(" + of(compare.span()) + ")" + relation + operand;
    }

    private static String of(Span span) {
        if (span.isSingle()) {
            return of(span.key());
        } else if (span.equals(Span.all())) {
            return "all keys";
        } else if (span.equals(Span.prefix(span.key()))) {
            return "prefix " + of(span.key());
        }
        return "from " + of(span.key()) + (span.isUnbounded() ? "" : " until " + of(span.end()));
    }

    /** Formats bytes as a quoted string if they are valid UTF-8, and otherwise in hex. */
    private static String of(ByteString bytes) {
        ByteString shown = bytes.substring(0, Math.min(bytes.size(), MAX_BYTES_SHOWN));
        String text = bytes.isValidUtf8()
                ? '"' + shown.toStringUtf8().replace("\\", "\\\\").replace("\"", "\\\"") + '"'
                : "0x" + HexFormat.of().formatHex(shown.toByteArray());
        return shown.size() == bytes.size() ? text : text + "... (" + bytes.size() + " bytes)";
    }

    private static String lease(long id) {
        return "lease " + Long.toHexString(id);
    }

    private static <T> String joined(List<T> items, String separator, Function<T, String> text) {
        return items.stream().map(text).collect(Collectors.joining(separator));
    }
}
