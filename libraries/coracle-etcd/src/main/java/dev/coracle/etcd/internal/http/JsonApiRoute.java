package dev.coracle.etcd.internal.http;

import dev.coracle.etcd.internal.json.EtcdMessageSchemas;
import dev.coracle.etcd.internal.json.ProtobufMessageSchema;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The target of a path in the JSON gateway: a gRPC method's full name, and its request and response types. */
record JsonApiRoute(String method, ProtobufMessageSchema request, ProtobufMessageSchema response) {
    /**
     * The pattern of a gateway path. Clients written for etcd 3.3 and earlier use the {@code v3beta} and
     * {@code v3alpha} prefixes.
     */
    private static final Pattern PATH = Pattern.compile("/v3(?:beta|alpha)?/(.*)");

    private static final Map<String, JsonApiRoute> BY_PATH = new HashMap<>();

    static {
        add("etcdserverpb.KV/Range", EtcdMessageSchemas.RANGE, EtcdMessageSchemas.RANGE_RESPONSE, "kv/range");
        add("etcdserverpb.KV/Put", EtcdMessageSchemas.PUT, EtcdMessageSchemas.PUT_RESPONSE, "kv/put");
        add(
                "etcdserverpb.KV/DeleteRange",
                EtcdMessageSchemas.DELETE,
                EtcdMessageSchemas.DELETE_RESPONSE,
                "kv/deleterange");
        add("etcdserverpb.KV/Txn", EtcdMessageSchemas.TXN, EtcdMessageSchemas.TXN_RESPONSE, "kv/txn");
        add("etcdserverpb.KV/Compact", EtcdMessageSchemas.COMPACT, EtcdMessageSchemas.HEADER_ONLY, "kv/compaction");
        add("etcdserverpb.Watch/Watch", EtcdMessageSchemas.WATCH, EtcdMessageSchemas.WATCH_RESPONSE, "watch");
        add(
                "etcdserverpb.Lease/LeaseGrant",
                EtcdMessageSchemas.GRANT,
                EtcdMessageSchemas.LEASE_RESPONSE,
                "lease/grant");
        add(
                "etcdserverpb.Lease/LeaseKeepAlive",
                EtcdMessageSchemas.LEASE,
                EtcdMessageSchemas.LEASE_RESPONSE,
                "lease/keepalive");
        add(
                "etcdserverpb.Lease/LeaseRevoke",
                EtcdMessageSchemas.LEASE,
                EtcdMessageSchemas.HEADER_ONLY,
                "lease/revoke",
                "kv/lease/revoke");
        add(
                "etcdserverpb.Lease/LeaseTimeToLive",
                EtcdMessageSchemas.TIME_TO_LIVE,
                EtcdMessageSchemas.LEASE_RESPONSE,
                "lease/timetolive",
                "kv/lease/timetolive");
        add(
                "etcdserverpb.Lease/LeaseLeases",
                EtcdMessageSchemas.EMPTY,
                EtcdMessageSchemas.LEASES_RESPONSE,
                "lease/leases",
                "kv/lease/leases");
        add("v3lockpb.Lock/Lock", EtcdMessageSchemas.LOCK, EtcdMessageSchemas.LOCK_RESPONSE, "lock/lock");
        add("v3lockpb.Lock/Unlock", EtcdMessageSchemas.UNLOCK, EtcdMessageSchemas.HEADER_ONLY, "lock/unlock");
        add(
                "v3electionpb.Election/Campaign",
                EtcdMessageSchemas.CAMPAIGN,
                EtcdMessageSchemas.CAMPAIGN_RESPONSE,
                "election/campaign");
        add(
                "v3electionpb.Election/Proclaim",
                EtcdMessageSchemas.PROCLAIM,
                EtcdMessageSchemas.HEADER_ONLY,
                "election/proclaim");
        add(
                "v3electionpb.Election/Leader",
                EtcdMessageSchemas.LEADER,
                EtcdMessageSchemas.LEADER_RESPONSE,
                "election/leader");
        add(
                "v3electionpb.Election/Observe",
                EtcdMessageSchemas.LEADER,
                EtcdMessageSchemas.LEADER_RESPONSE,
                "election/observe");
        add(
                "v3electionpb.Election/Resign",
                EtcdMessageSchemas.RESIGN,
                EtcdMessageSchemas.HEADER_ONLY,
                "election/resign");
        add(
                "etcdserverpb.Cluster/MemberList",
                EtcdMessageSchemas.MEMBERS,
                EtcdMessageSchemas.MEMBERS_RESPONSE,
                "cluster/member/list");
        add(
                "etcdserverpb.Maintenance/Status",
                EtcdMessageSchemas.EMPTY,
                EtcdMessageSchemas.STATUS_RESPONSE,
                "maintenance/status");
        add(
                "etcdserverpb.Maintenance/Alarm",
                EtcdMessageSchemas.ALARM,
                EtcdMessageSchemas.ALARM_RESPONSE,
                "maintenance/alarm");
        add(
                "etcdserverpb.Maintenance/Defragment",
                EtcdMessageSchemas.EMPTY,
                EtcdMessageSchemas.HEADER_ONLY,
                "maintenance/defragment");
        add(
                "etcdserverpb.Maintenance/MoveLeader",
                EtcdMessageSchemas.MOVE_LEADER,
                EtcdMessageSchemas.HEADER_ONLY,
                "maintenance/transfer-leadership");
        add(
                "etcdserverpb.Auth/Authenticate",
                EtcdMessageSchemas.EMPTY,
                EtcdMessageSchemas.HEADER_ONLY,
                "auth/authenticate");
        add(
                "etcdserverpb.Auth/AuthStatus",
                EtcdMessageSchemas.EMPTY,
                EtcdMessageSchemas.AUTH_STATUS_RESPONSE,
                "auth/status");
        BY_PATH.put("cluster/member/add", unserved("etcdserverpb.Cluster/MemberAdd"));
        BY_PATH.put("cluster/member/remove", unserved("etcdserverpb.Cluster/MemberRemove"));
        BY_PATH.put("cluster/member/update", unserved("etcdserverpb.Cluster/MemberUpdate"));
        BY_PATH.put("cluster/member/promote", unserved("etcdserverpb.Cluster/MemberPromote"));
        BY_PATH.put("maintenance/hash", unserved("etcdserverpb.Maintenance/Hash"));
        BY_PATH.put("maintenance/hashkv", unserved("etcdserverpb.Maintenance/HashKV"));
        BY_PATH.put("maintenance/snapshot", unserved("etcdserverpb.Maintenance/Snapshot"));
        BY_PATH.put("maintenance/downgrade", unserved("etcdserverpb.Maintenance/Downgrade"));
    }

    private static void add(
            String method, ProtobufMessageSchema request, ProtobufMessageSchema response, String... paths) {
        for (String path : paths) {
            BY_PATH.put(path, new JsonApiRoute(method, request, response));
        }
    }

    /**
     * Returns a route to an unimplemented method. Such routes exist only so that the error response can suggest an
     * alternative.
     */
    private static JsonApiRoute unserved(String method) {
        return new JsonApiRoute(method, EtcdMessageSchemas.EMPTY, EtcdMessageSchemas.EMPTY);
    }

    static @Nullable JsonApiRoute find(String path) {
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
