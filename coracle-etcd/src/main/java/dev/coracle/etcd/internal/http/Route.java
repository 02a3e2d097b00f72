package dev.coracle.etcd.internal.http;

import dev.coracle.etcd.internal.json.Message;
import dev.coracle.etcd.internal.json.Messages;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The target of a path in the JSON gateway: a gRPC method's full name, and its request and response types. */
record Route(String method, Message request, Message response) {
    /**
     * The pattern of a gateway path. Clients written for etcd 3.3 and earlier use the {@code v3beta} and
     * {@code v3alpha} prefixes.
     */
    private static final Pattern PATH = Pattern.compile("/v3(?:beta|alpha)?/(.*)");

    private static final Map<String, Route> BY_PATH = new HashMap<>();

    static {
        add("etcdserverpb.KV/Range", Messages.RANGE, Messages.RANGE_RESPONSE, "kv/range");
        add("etcdserverpb.KV/Put", Messages.PUT, Messages.PUT_RESPONSE, "kv/put");
        add("etcdserverpb.KV/DeleteRange", Messages.DELETE, Messages.DELETE_RESPONSE, "kv/deleterange");
        add("etcdserverpb.KV/Txn", Messages.TXN, Messages.TXN_RESPONSE, "kv/txn");
        add("etcdserverpb.KV/Compact", Messages.COMPACT, Messages.HEADER_ONLY, "kv/compaction");
        add("etcdserverpb.Watch/Watch", Messages.WATCH, Messages.WATCH_RESPONSE, "watch");
        add("etcdserverpb.Lease/LeaseGrant", Messages.GRANT, Messages.LEASE_RESPONSE, "lease/grant");
        add("etcdserverpb.Lease/LeaseKeepAlive", Messages.LEASE, Messages.LEASE_RESPONSE, "lease/keepalive");
        add("etcdserverpb.Lease/LeaseRevoke", Messages.LEASE, Messages.HEADER_ONLY, "lease/revoke", "kv/lease/revoke");
        add(
                "etcdserverpb.Lease/LeaseTimeToLive",
                Messages.TIME_TO_LIVE,
                Messages.LEASE_RESPONSE,
                "lease/timetolive",
                "kv/lease/timetolive");
        add(
                "etcdserverpb.Lease/LeaseLeases",
                Messages.EMPTY,
                Messages.LEASES_RESPONSE,
                "lease/leases",
                "kv/lease/leases");
        add("v3lockpb.Lock/Lock", Messages.LOCK, Messages.LOCK_RESPONSE, "lock/lock");
        add("v3lockpb.Lock/Unlock", Messages.UNLOCK, Messages.HEADER_ONLY, "lock/unlock");
        add("v3electionpb.Election/Campaign", Messages.CAMPAIGN, Messages.CAMPAIGN_RESPONSE, "election/campaign");
        add("v3electionpb.Election/Proclaim", Messages.PROCLAIM, Messages.HEADER_ONLY, "election/proclaim");
        add("v3electionpb.Election/Leader", Messages.LEADER, Messages.LEADER_RESPONSE, "election/leader");
        add("v3electionpb.Election/Observe", Messages.LEADER, Messages.LEADER_RESPONSE, "election/observe");
        add("v3electionpb.Election/Resign", Messages.RESIGN, Messages.HEADER_ONLY, "election/resign");
        add("etcdserverpb.Cluster/MemberList", Messages.MEMBERS, Messages.MEMBERS_RESPONSE, "cluster/member/list");
        add("etcdserverpb.Maintenance/Status", Messages.EMPTY, Messages.STATUS_RESPONSE, "maintenance/status");
        add("etcdserverpb.Maintenance/Alarm", Messages.ALARM, Messages.ALARM_RESPONSE, "maintenance/alarm");
        add("etcdserverpb.Maintenance/Defragment", Messages.EMPTY, Messages.HEADER_ONLY, "maintenance/defragment");
        add(
                "etcdserverpb.Maintenance/MoveLeader",
                Messages.MOVE_LEADER,
                Messages.HEADER_ONLY,
                "maintenance/transfer-leadership");
        add("etcdserverpb.Auth/Authenticate", Messages.EMPTY, Messages.HEADER_ONLY, "auth/authenticate");
        add("etcdserverpb.Auth/AuthStatus", Messages.EMPTY, Messages.AUTH_STATUS_RESPONSE, "auth/status");
        BY_PATH.put("cluster/member/add", unserved("etcdserverpb.Cluster/MemberAdd"));
        BY_PATH.put("cluster/member/remove", unserved("etcdserverpb.Cluster/MemberRemove"));
        BY_PATH.put("cluster/member/update", unserved("etcdserverpb.Cluster/MemberUpdate"));
        BY_PATH.put("cluster/member/promote", unserved("etcdserverpb.Cluster/MemberPromote"));
        BY_PATH.put("maintenance/hash", unserved("etcdserverpb.Maintenance/Hash"));
        BY_PATH.put("maintenance/hashkv", unserved("etcdserverpb.Maintenance/HashKV"));
        BY_PATH.put("maintenance/snapshot", unserved("etcdserverpb.Maintenance/Snapshot"));
        BY_PATH.put("maintenance/downgrade", unserved("etcdserverpb.Maintenance/Downgrade"));
    }

    private static void add(String method, Message request, Message response, String... paths) {
        for (String path : paths) {
            BY_PATH.put(path, new Route(method, request, response));
        }
    }

    /**
     * Returns a route to an unimplemented method. Such routes exist only so that the error response can suggest an
     * alternative.
     */
    private static Route unserved(String method) {
        return new Route(method, Messages.EMPTY, Messages.EMPTY);
    }

    static @Nullable Route find(String path) {
        Matcher matcher = PATH.matcher(path);
        if (!matcher.matches()) {
            return null;
        }
        String rest = matcher.group(1);
        return BY_PATH.getOrDefault(
                rest,
                rest.startsWith("auth/") ? unserved("etcdserverpb.Auth/" + rest.substring("auth/".length())) : null);
    }
}
