package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.requests.local.GroupAddressBook;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** Resolves the members of a hosted group to the addresses of their hosts. */
record ReplicaAddressBook(GroupAddressBook hosts, GroupMetadata metadata) implements GroupAddressBook {
    @Override
    public String ownAddress() {
        return hosts.ownAddress();
    }

    @Override
    public @Nullable String addressOf(long id) {
        return hosts.addressOf(MemberIds.hostOf(id));
    }

    @Override
    public SortedMap<Long, String> recorded() {
        SortedMap<Long, String> addresses = MemberIds.byId();
        for (ReplicaMetadata replica : metadata.replicas()) {
            addresses.put(replica.memberId(), addressOrEmpty(replica.memberId()));
        }
        return addresses;
    }

    /**
     * Does nothing, because a hosted group uses the connections that the root group has already opened between the
     * hosts.
     */
    @Override
    public void connectRecorded() {}

    @Override
    public boolean isReachableElsewhere(long id, String address) {
        return hosts.isReachableElsewhere(MemberIds.hostOf(id), address);
    }

    @Override
    public long silentNanos(long id) {
        return hosts.silentNanos(MemberIds.hostOf(id));
    }
}
