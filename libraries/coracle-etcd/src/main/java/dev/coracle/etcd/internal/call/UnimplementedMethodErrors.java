package dev.coracle.etcd.internal.call;

import io.grpc.Status;

/** Creates the errors for etcd methods that Coracle does not implement. */
public final class UnimplementedMethodErrors {
    private UnimplementedMethodErrors() {}

    /** Returns the UNIMPLEMENTED status for a method's full name. The message names an alternative. */
    public static Status status(String method) {
        return Status.UNIMPLEMENTED.withDescription("Coracle does not serve " + method + ": " + alternative(method));
    }

    private static String alternative(String method) {
        if (method.startsWith("coracle.")) {
            return "this is the port for etcd's clients; give the member's Raft address";
        } else if (method.startsWith("etcdserverpb.Auth/")) {
            return "it has no users or roles; admit clients by their TLS certificates";
        }
        return switch (method) {
            case "etcdserverpb.Cluster/MemberAdd" -> "see 'coracle cluster add'";
            case "etcdserverpb.Cluster/MemberRemove" -> "use 'coracle cluster remove'";
            case "etcdserverpb.Cluster/MemberPromote" -> "use 'coracle cluster promote'";
            case "etcdserverpb.Cluster/MemberUpdate" -> "see 'coracle cluster replace'";
            case "etcdserverpb.Maintenance/Snapshot" -> "use 'coracle cluster backup'";
            case "etcdserverpb.Maintenance/MoveLeader" ->
                "use 'coracle cluster transfer', or start the members with --allow-move-leader";
            case "etcdserverpb.Maintenance/Hash", "etcdserverpb.Maintenance/HashKV" -> "use 'coracle cluster verify'";
            case "etcdserverpb.Maintenance/Downgrade" -> "restart the members one by one with the other version";
            case "etcdserverpb.Maintenance/Alarm" ->
                "alarms cannot be raised; NOSPACE is listed automatically while the store is full";
            default -> "it serves KV, Watch, Lease, Lock, Election, MemberList and Status";
        };
    }
}
